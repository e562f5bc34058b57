package harness

import (
	"context"
	"errors"
	"time"
)

// revive starts the nodes that have exited by themselves.
func (r *run) revive(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), max(healTimeout, r.RecoverTimeout))
	defer cancel()
	return r.cluster.Revive(ctx)
}

// firstRestart is the delay before a node that has exited during recovery is started again. It doubles each time.
const firstRestart = 250 * time.Millisecond

// recovered waits until the healed cluster serves, and otherwise says why it does not. Like a process supervisor, it
// restarts nodes that exit meanwhile, so that the history shows whether they can start at all.
func (r *run) recovered(ctx context.Context) error {
	for delay := firstRestart; ; delay *= 2 {
		err := r.cluster.Serving(ctx)
		if err == nil || len(r.cluster.exited()) == 0 || !sleep(ctx, delay) {
			return err
		}
		if failed := r.revive(ctx); failed != nil {
			return errors.Join(err, failed)
		}
	}
}
