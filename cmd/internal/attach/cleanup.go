package attach

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/wait"
)

const (
	// undoTimeout limits the undo of one fault after the run.
	undoTimeout = 30 * time.Second
	// writeLifetime is how long a member may keep a write whose client has gone. A Consul server without a leader retries
	// with doubling pauses; with the default rpc_hold_timeout of 7 s, its last attempt comes after 13.6 s.
	writeLifetime = 15 * time.Second
)

// finish undoes the journal's faults, deletes the run's keys, and then removes the journal. It returns what it did.
func (f *fleet) finish(ctx context.Context, trustCheck bool) (done []string, err error) {
	j, sys := f.journal, f.tenant.system
	for _, e := range slices.Backward(slices.Clone(j.Open)) {
		e.MayBeGone = e.MayBeGone || trustCheck
		undoing, cancel := context.WithTimeout(ctx, undoTimeout)
		failed := f.undo(undoing, e)
		cancel()
		if failed == nil {
			done = append(done, fmt.Sprintf("undid %s at %s", e.Fault, e.Node))
		}
		err = errors.Join(err, failed)
	}
	if err != nil {
		return done, err
	}
	if err := f.awaitLateWrites(ctx); err != nil {
		return done, err
	}
	err = f.atAny(ctx, f.nodes, func(ctx context.Context, n *attachedNode) error {
		if err := sys.DeletePrefix(ctx, n, j.Prefix); err != nil {
			return err
		}
		return sys.Release(ctx, n, strings.TrimSuffix(j.Prefix, j.Owner+"/")+lockKey, j.Owner)
	})
	if err != nil {
		return done, fmt.Errorf("delete the keys below %s: %w", j.Prefix, err)
	}
	return append(done, "deleted the keys below "+j.Prefix), os.Remove(j.path)
}

// awaitLateWrites returns when no member can still apply an indeterminate write, which would bring a deleted key back.
// A member that was paused or cut off may get the request only when the fault ends, so the time also counts from there.
func (f *fleet) awaitLateWrites(ctx context.Context) error {
	since := f.tenant.lastIndeterminate.Load()
	if since == nil {
		return nil
	}
	f.mu.Lock()
	left := writeLifetime - min(time.Since(*since), time.Since(f.lastUndo))
	f.mu.Unlock()
	if left <= 0 {
		return nil
	}
	fmt.Fprintf(f.warnings, "waiting %.0f s before deleting the run's keys: members may still apply unanswered writes\n",
		math.Ceil(left.Seconds()))
	wait.Sleep(ctx, left)
	return ctx.Err()
}

// undo undoes a fault, and then takes it out of the journal.
func (f *fleet) undo(ctx context.Context, e entry) error {
	if err := f.tenant.shell.undo(ctx, e); err != nil {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.lastUndo = time.Now()
	f.journal.Open = slices.DeleteFunc(f.journal.Open, e.same)
	return f.journal.save()
}

// noteIfGone records that a confirmed kill has also ended a fault, if the fault's own check agrees. Its undo may then
// find nothing to undo.
func (f *fleet) noteIfGone(ctx context.Context, e entry) error {
	seenGone := func(open entry) bool {
		if !open.same(e) {
			return false
		}
		active, err := f.tenant.shell.isActive(ctx, open.Check)
		return err == nil && !active
	}
	if !slices.ContainsFunc(f.active(), seenGone) {
		return nil
	}

	f.mu.Lock()
	defer f.mu.Unlock()
	i := slices.IndexFunc(f.journal.Open, e.same)
	if i < 0 {
		return nil
	}
	f.journal.Open[i].MayBeGone = true
	return f.journal.save()
}
