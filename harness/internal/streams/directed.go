package streams

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/internal/observe"
	"github.com/sunder-dev/sunder/harness/wait"
)

// directedDriver drives a [fault.Stream] that has a [fault.Director]. It injects and heals in the background, because
// some faults take long to confirm.
type directedDriver struct {
	stream *faultStream
	spec   fault.Stream
	acting sync.WaitGroup
	// withdrawals has a context.CancelFunc by the ID of each fault that is being injected. Only one that waits obeys it.
	withdrawals sync.Map
}

// run carries out the director's moves until ctx ends, or until a [fault.Finisher] has finished. For any other
// director, it calls mayEnd at once. It holds a fault that has just taken effect for a moment longer, unless the whole
// run ends.
func (d *directedDriver) run(ctx, whole context.Context, mayEnd func()) {
	s := d.stream
	s.randomized = true
	director := d.spec.Direct()
	f, finishes := director.(fault.Finisher)
	if !finishes {
		mayEnd()
	}

	ctx, cancel := context.WithCancel(ctx)
	defer func() {
		cancel()
		d.acting.Wait()
		for _, f := range s.faults.remaining() {
			s.holdAtLeast(whole, f, minHold)
		}
	}()
	if !wait.Sleep(ctx, firstPause) {
		return
	}
	s.env.WarmUp(ctx)
	for ctx.Err() == nil {
		seen := s.env.Events.Snapshot()
		view := d.view(seen)
		if finishes && f.Finished(view) {
			return
		}
		move := director.Next(s.rand, view)
		if ctx.Err() != nil {
			return
		}
		d.start(ctx, move, view)
		if len(move.Probe) > 0 && move.Start == nil && len(move.Heal) == 0 {
			s.env.Probe(move.Probe, s.faults.undisturbed())
		}
		d.wait(ctx, move, seen)
	}
}

// start carries out a move in the background: it injects the new fault, and then heals the faults that the move names.
// It ignores faults that do not exist, or were being injected or healed in the director's view. A withdrawal that comes
// too late thus leaves its fault in effect. To heal it at once would record a fault that is too short to count.
func (d *directedDriver) start(ctx context.Context, m fault.Move, v fault.View) {
	s := d.stream
	ending := s.faults.claim(func(id int) bool {
		wasChanging := slices.ContainsFunc(v.Active, func(f fault.Active) bool { return f.ID == id && f.Changing })
		return slices.Contains(m.Heal, id) && !wasChanging
	})
	for _, id := range m.Heal {
		if withdraw, ok := d.withdrawals.Load(id); ok {
			withdraw.(context.CancelFunc)()
		}
	}

	ctx, withdraw := context.WithCancel(ctx)
	var starting *activeFault
	if m.Start != nil {
		starting = s.faults.open(d.spec.Name, *m.Start)
		d.withdrawals.Store(starting.ID, withdraw)
	}
	s.env.Guard.Spawn(&d.acting, "the nemesis", func() {
		defer withdraw()
		if starting != nil {
			s.inject(ctx, starting, d.spec.Deeds)
			d.withdrawals.Delete(starting.ID)
		}
		if m.Rush != "" {
			s.env.Rush(m.Rush)
		}
		for _, f := range ending {
			_ = s.heal(f) // a failure ends ctx, and the account keeps the error
		}
	})
}

// wait returns after the move's time or at one of its events, or when a fault has taken effect or was healed.
func (d *directedDriver) wait(ctx context.Context, m fault.Move, seen observe.EventCounts) {
	waiting, cancel := context.WithTimeout(ctx, m.Wait)
	defer cancel()
	if len(m.Until) > 0 {
		d.acting.Go(func() {
			d.stream.env.Events.Await(waiting, seen, m.Until...)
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
func (d *directedDriver) view(seen observe.EventCounts) fault.View {
	env, active := d.stream.env, d.stream.faults.active()
	v := env.Observer.View(env.Cluster)
	v.Can, v.Active, v.Events = env.capabilities(), active, seen
	v.Elapsed = time.Since(env.Ledger.Began)
	v.Seed = env.Seed
	v.Avoid, v.Provoke = env.triggers()
	v.Defers = slices.ContainsFunc(env.Avoid, func(trigger string) bool { return env.Provoke[trigger] > 0 })
	env.CompleteView(&v)
	return v
}
