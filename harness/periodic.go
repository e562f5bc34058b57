package harness

import (
	"context"
	"fmt"
	"time"
)

const (
	// maxIdleHold applies to a stream without rests. If its nemesis finds no next fault, the stream keeps the current
	// one for at least this long.
	maxIdleHold = 2 * time.Second
	// recoveryWait limits the wait for a successful write after the rest between two faults. The stream waits because a
	// new fault reveals nothing while the cluster is still recovering from the previous one.
	recoveryWait = 10 * time.Second
	// stagger separates streams that have waited for the same write. If they chose at the same moment, none would see
	// the fault of another, and the second fault on a node would do nothing.
	stagger = 100 * time.Millisecond
	// minSpread is the shortest random duration, as a fraction of the mean.
	minSpread = 0.5
)

// periodicDriver drives a [Lane] that has a [Nemesis]: it pauses, chooses a fault, injects it, holds it, and heals it.
type periodicDriver struct {
	stream *faultStream
	lane   Lane
	index  int // among the lanes
}

// run injects faults until ctx ends. It holds the last fault for at least half of the mean time, unless the whole run
// ends.
func (d periodicDriver) run(ctx, whole context.Context) {
	s, l, events := d.stream, d.lane, d.stream.env.events
	if l.Rest == 0 && !sleep(ctx, firstPause) {
		return
	}
	var lastInjected time.Time
	var seen eventCounts // when the last fault was chosen
	for l.Rest == 0 || d.pause(ctx) {
		s.env.warmUp(ctx)
		if l.When != nil && !events.await(ctx, seen, *l.When) {
			if lastInjected.IsZero() { // report it, or the faults of other streams would hide that this one had none
				s.skip(l.Name, Fault{Family: l.Name}, fmt.Sprintf("%s never fired", l.When))
			}
			return
		}
		view := s.env.view(ctx)
		view.Standing = s.faults.standing()
		fault := l.Nemesis.Next(s.rand, view)
		if ctx.Err() != nil {
			return
		}
		if fault == nil {
			// The current fault may be the reason why no other is possible.
			stuck := time.Since(lastInjected) > max(2*l.Hold, maxIdleHold)
			if stuck && !d.healAllBut(nil) || !sleep(ctx, retryInterval) {
				return
			}
			continue
		}
		seen = events.snapshot()
		f := s.faults.open(l.Name, *fault)
		s.inject(ctx, f, l.Deeds)
		lastInjected = time.Now()
		if !d.healAllBut(f) { // only a stream without pauses has an earlier fault
			return
		}
		if !sleep(ctx, d.spread(l.Hold)) {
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
	for _, f := range without(d.stream.faults.remaining(), keep) {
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
	healed := env.events.snapshot()
	if !sleep(ctx, d.spread(d.lane.Rest)) {
		return false
	}
	if env.ledger.anyConfirmed() {
		return true
	}
	waiting, cancel := context.WithTimeout(ctx, recoveryWait)
	defer cancel()
	began := time.Now()
	env.events.await(waiting, healed, Trigger{Event: WriteAcknowledged})
	sleep(ctx, min(time.Duration(d.index)*stagger, time.Since(began)))
	return ctx.Err() == nil
}

// spread returns a random time between half and one and a half times the mean.
func (d periodicDriver) spread(mean time.Duration) time.Duration {
	return time.Duration(float64(mean) * (minSpread + d.stream.rand.Float64()))
}
