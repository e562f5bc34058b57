package attach

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/wait"
)

// defragment defragments the member's database. A member serves nothing meanwhile, so it counts as faulty.
func (n *attachedNode) defragment(ctx context.Context) error {
	f := n.fleet
	err := f.guard(ctx, n.name, func() error {
		f.blocked = append(f.blocked, n.name)
		return nil
	})
	if err != nil {
		return fmt.Errorf("%w: %w", err, target.ErrNotApplied)
	}
	unblock := func() {
		f.mu.Lock()
		defer f.mu.Unlock()
		i := slices.Index(f.blocked, n.name)
		f.blocked = slices.Delete(f.blocked, i, i+1)
	}
	err = f.tenant.system.Operate(ctx, n, capability.Defragment)
	if err == nil || errors.Is(err, target.ErrNotApplied) {
		unblock()
		return err
	}
	// A large database takes longer than the request's timeout, and the member carries on.
	f.background.Go(func() {
		if wait.Retry(f.ctx, retryInterval, n.read) == nil {
			unblock()
		}
	})
	return err
}

// read returns nil if the member serves a read.
func (n *attachedNode) read(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	c, err := n.fleet.tenant.Dial(ctx, n)
	if err != nil {
		return err
	}
	_, _, err = c.(*client).Read(ctx, "probe")
	return errors.Join(err, c.Close())
}
