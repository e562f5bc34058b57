package harnesstest

import (
	"context"
	"errors"

	"github.com/sunder-dev/sunder/harness/node"
)

// SetQuotaAlarm raises or clears an alarm; see [capability.QuotaAlarm]. The fake only keeps track of it.
func (f *Fake) SetQuotaAlarm(ctx context.Context, n node.Node, id uint64, raised bool) error {
	if f.Mistakes.Inert && raised {
		return errors.New("the fake ignores faults")
	}
	if err := n.(*fakeNode).wait(ctx); err != nil {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.alarms, id)
	if raised {
		f.alarms[id] = true
	}
	return nil
}

// ReadOnly reports whether a quota alarm is raised.
func (f *Fake) ReadOnly() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.alarms) > 0
}
