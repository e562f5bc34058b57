package harness

import (
	"context"
	"slices"
	"sync"
	"time"
)

// directedDriver drives a [Lane] that has a [Director]. It injects and heals in the background, because some faults
// take long to confirm.
type directedDriver struct {
	stream *faultStream
	lane   Lane
	test   *Test
	acting sync.WaitGroup
}

// run carries out the director's moves until ctx ends. It holds a fault that has just taken effect for a moment longer,
// unless the whole run ends.
func (d *directedDriver) run(ctx, whole context.Context) {
	s := d.stream
	s.randomized = true
	director := d.lane.Direct()
	ctx, cancel := context.WithCancel(ctx)
	defer func() {
		cancel()
		d.acting.Wait()
		for _, f := range s.faults.remaining() {
			s.holdAtLeast(whole, f, minHold)
		}
	}()
	if !sleep(ctx, firstPause) {
		return
	}
	s.env.warmUp(ctx)
	for ctx.Err() == nil {
		seen := s.env.events.snapshot()
		move := director.Next(s.rand, d.view(seen))
		if ctx.Err() != nil {
			return
		}
		d.start(ctx, move)
		d.wait(ctx, move, seen)
	}
}

// start carries out a move in the background: it injects the new fault, and then heals the faults that the move names.
// It ignores faults that do not exist, or are being injected or healed already.
func (d *directedDriver) start(ctx context.Context, m Move) {
	s := d.stream
	ending := s.faults.claim(func(id int) bool { return slices.Contains(m.Heal, id) })
	var starting *activeFault
	if m.Start != nil {
		starting = s.faults.open(d.lane.Name, *m.Start)
	}
	s.env.guard.spawn(&d.acting, "the nemesis", func() {
		if starting != nil {
			if s.inject(ctx, starting, d.lane.Deeds); m.Rush != "" {
				s.env.rush.begin(m.Rush)
			}
		}
		for _, f := range ending {
			_ = s.heal(f) // a failure ends ctx, and the account keeps the error
		}
	})
}

// wait returns after the move's time or at one of its events, or when a fault has taken effect or was healed.
func (d *directedDriver) wait(ctx context.Context, m Move, seen eventCounts) {
	waiting, cancel := context.WithTimeout(ctx, m.Wait)
	defer cancel()
	if len(m.Until) > 0 {
		d.acting.Go(func() {
			d.stream.env.events.await(waiting, seen, m.Until...)
			cancel()
		})
	}
	select {
	case <-waiting.Done():
	case <-d.stream.faults.changed:
	}
}

// view returns the director's view. It lists the faults before it looks at the nodes, so that the list includes every
// fault that may have changed a node by then.
func (d *directedDriver) view(seen eventCounts) View {
	env, t, standing := d.stream.env, d.test, d.stream.faults.standing()
	v := env.cluster.view(env.observer.recent)
	v.Can, v.Standing, v.Events, v.Timing = env.capabilities(), standing, seen, timingOf(t.Target)
	v.Speed, v.Avoid, v.Adapt = t.Speed, env.avoid, Adapts(t.Target)
	v.Elapsed = time.Since(env.ledger.began)
	v.Left = max(0, t.faultTime()-v.Elapsed)
	if needs := t.workloadNeeds(); slices.Contains(needs, Lease) || slices.Contains(needs, Lock) {
		// Leases and locks are safe only if clocks agree, so clock faults must be asked for explicitly.
		v.Can = Missing(v.Can, []Capability{NodeClock})
	}
	if trimmed, ok := t.Target.(Trimmed); ok {
		v.LogKept = trimmed.LogKept()
	}
	if h, ok := findWorkload[interface{ Lease() time.Duration }](t); ok {
		v.Lease = h.Lease()
	}
	return v
}
