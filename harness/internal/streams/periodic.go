package streams

import (
	"context"
	"fmt"
	"time"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/internal/lists"
	"github.com/sunder-dev/sunder/harness/internal/observe"
	"github.com/sunder-dev/sunder/harness/wait"
)

const (
	// maxIdleHold applies to a stream without rests. If its nemesis finds no next fault, the stream keeps the current
	// one for at least this long.
	maxIdleHold = 2 * time.Second
	// RecoveryWait limits the wait for a successful write after the rest between two faults. The stream waits because a
	// new fault reveals nothing while the cluster is still recovering from the previous one.
	RecoveryWait = 10 * time.Second
	// stagger separates streams that have waited for the same write. If they chose at the same moment, none would see
	// the fault of another, and the second fault on a node would do nothing.
	stagger = 100 * time.Millisecond
	// minSpread is the shortest random duration, as a fraction of the mean.
	minSpread = 0.5
)

// periodicDriver drives a [fault.Stream] that has a [fault.Nemesis]: it pauses, chooses a fault, injects it, holds it,
// and heals it.
type periodicDriver struct {
	stream *faultStream
	spec   fault.Stream
	index  int // among the streams
}

// run injects faults until ctx ends. It holds the last fault for at least half of the mean time, unless the whole run
// ends.
func (d periodicDriver) run(ctx, whole context.Context) {
	s, l, events := d.stream, d.spec, d.stream.env.Events
	if l.Rest == 0 && !wait.Sleep(ctx, firstPause) {
		return
	}
	var lastInjected time.Time
	var seen observe.EventCounts // when the last fault was chosen
	for l.Rest == 0 || d.pause(ctx) {
		s.env.WarmUp(ctx)
		if l.When != nil && !events.Await(ctx, seen, *l.When) {
			if lastInjected.IsZero() { // report it, or the faults of other streams would hide that this one had none
				s.skip(l.Name, fault.Fault{Family: l.Name}, fmt.Sprintf("%s never fired", l.When))
			}
			return
		}
		view := s.env.view(ctx)
		view.Active = s.faults.active()
		fault := l.Nemesis.Next(s.rand, view)
		if ctx.Err() != nil {
			return
		}
		if fault == nil {
			// The current fault may be the reason why no other is possible.
			stuck := time.Since(lastInjected) > max(2*l.Hold, maxIdleHold)
			if stuck && !d.healAllBut(nil) || !wait.Sleep(ctx, RetryInterval) {
				return
			}
			continue
		}
		seen = events.Snapshot()
		f := s.faults.open(l.Name, *fault)
		s.inject(ctx, f, l.Deeds)
		lastInjected = time.Now()
		if !d.healAllBut(f) { // only a stream without pauses has an earlier fault
			return
		}
		if !wait.Sleep(ctx, d.spread(l.Hold)) {
			s.holdAtLeast(whole, f, time.Duration(minSpread*float64(l.Hold)))
			return
		}
		if (l.Rest > 0 || l.When != nil) && !d.healAllBut(nil) { // a trigger may take any time to fire
			return
		}
	}
}

// healAllBut heals the stream's faults except for keep, which may be nil. It reports whether that succeeded.
func (d periodicDriver) healAllBut(keep *activeFault) bool {
	for _, f := range lists.Without(d.stream.faults.remaining(), keep) {
		if d.stream.heal(f) != nil {
			return false
		}
	}
	return true
}

// pause leaves the cluster alone for a while, and then waits until a write succeeds again. It does not wait for that
// if another stream has a fault in effect, because faults are meant to overlap. It reports false if ctx ended.
func (d periodicDriver) pause(ctx context.Context) bool {
	env := d.stream.env
	healed := env.Events.Snapshot()
	if !wait.Sleep(ctx, d.spread(d.spec.Rest)) {
		return false
	}
	if env.Ledger.anyConfirmed() {
		return true
	}
	waiting, cancel := context.WithTimeout(ctx, RecoveryWait)
	defer cancel()
	began := time.Now()
	env.Events.Await(waiting, healed, fault.Trigger{Event: fault.WriteAcknowledged})
	wait.Sleep(ctx, min(time.Duration(d.index)*stagger, time.Since(began)))
	return ctx.Err() == nil
}

// spread returns a random time between half and one and a half times the mean.
func (d periodicDriver) spread(mean time.Duration) time.Duration {
	return time.Duration(float64(mean) * (minSpread + d.stream.rand.Float64()))
}
