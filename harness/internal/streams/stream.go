package streams

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/control"
	"github.com/sunder-dev/sunder/harness/internal/observe"
	"github.com/sunder-dev/sunder/harness/wait"
)

const (
	// HealTimeout limits the heal of one fault.
	HealTimeout = 30 * time.Second
	// firstPause is the time before the first fault of a stream that has no pauses of its own.
	firstPause = time.Second
	// RetryInterval is the wait before a nemesis that found no fault is asked again.
	RetryInterval = 50 * time.Millisecond
	// minHold is the least time that a fault lasts if it is healed by hand, or because the load ends.
	minHold = 50 * time.Millisecond
)

// faultStream injects, heals and records the faults of one source. A driver decides which faults, and when: see
// the package comment. After the driver has returned, the group calls healRemaining.
type faultStream struct {
	env        *Env
	faults     *ledgerAccount
	rand       *rand.Rand
	randomized bool // see [history.FaultEvent].Randomized; true for streams with a director
	step       int  // see [history.FaultEvent].Step
}

// Result is the result of injecting a fault.
type Result struct {
	Active       fault.Active
	Unconfirmed  error // why the fault is not confirmed; it may be in effect all the same
	Acknowledged bool  // see [history.FaultEvent].Acknowledged
}

// inject applies a fault and records the outcome. The checkers take an unconfirmed fault into account.
func (s *faultStream) inject(ctx context.Context, f *activeFault, kinds fault.ActionKinds) Result {
	c, in, name := s.env.Cluster, s.env.Cluster.NewInjection(), f.Fault.Name()
	waits := onlyWaits(kinds, f.Fault)
	if !waits {
		ctx = context.WithoutCancel(ctx) // a fault that is only partly applied proves nothing
	}
	impact, err := kinds.Impact(f.Fault, slices.Concat(c.Nodes(), control.ExposedNames(c.Target, c.Companions)))
	recordStart := sync.OnceFunc(func() {
		s.env.Record.Fault(history.Invoke, name, history.FaultEvent{
			ID: f.ID, Stream: f.stream, Fault: observe.Encode(f.Fault), DeclaredImpact: &impact, Randomized: s.randomized,
			Orderly: new(orderly(kinds, f.Fault, impact)), Step: s.step,
		}, nil)
	})
	if !waits {
		recordStart()
	}
	if err == nil {
		timeout := control.InjectTimeout
		// A command or a clean shutdown can be slow, and others wait for it.
		if s.env.Slow || slices.Contains(kinds.Needs(f.Fault), capability.NodeStop) {
			timeout = HealTimeout
		}
		injecting, cancel := context.WithTimeout(ctx, timeout)
		err = apply(injecting, kinds, in, f.Fault)
		cancel()
	}
	ctx = context.WithoutCancel(ctx)
	if waits && err != nil && s.randomized {
		s.faults.close(f, in.Heal(ctx))
		return Result{Unconfirmed: err}
	}
	recordStart()

	outcome, evidenceErr := in.Summary()
	outcome.ID = f.ID
	if err = errors.Join(err, evidenceErr); err != nil {
		inspecting, cancel := context.WithTimeout(ctx, control.InjectTimeout)
		err = errors.Join(err, c.Inspect(inspecting))
		cancel()
		s.env.Record.Fault(history.Info, name, outcome, err)
	} else {
		outcome.Nothing = false
		s.env.Record.Fault(history.OK, name, outcome, nil)
		s.env.Events.Fault(f.stream, f.Fault, +1)
	}
	return Result{s.faults.injected(f, in, err), err, outcome.Acknowledged}
}

// heal undoes a fault, even if the run was cancelled. A failure stops all streams, because the state of the cluster is
// then unknown.
func (s *faultStream) heal(f *activeFault) (err error) {
	ctx, cancel := context.WithTimeout(context.Background(), HealTimeout)
	defer cancel()
	defer func() { s.faults.close(f, err) }()
	s.env.Comparer.Request() // the states with the fault, and later without it
	defer s.env.Comparer.Request()
	id := history.FaultEvent{ID: f.ID}
	start := id
	if len(f.Fault.Deeds) == 1 {
		start.Early = f.injection.SinceEnded()
	}
	s.env.Record.Fault(history.Invoke, history.FHeal, start, nil)
	if err := f.injection.Heal(ctx); err != nil {
		err = fmt.Errorf("heal %s: %w", f.Fault.Name(), errors.Join(err, s.env.Cluster.Inspect(ctx)))
		s.env.Record.Fault(history.Info, history.FHeal, id, err)
		s.env.StopFaults()
		return err
	}
	if f.confirmed() {
		s.env.Events.Fault(f.stream, f.Fault, -1)
	}
	s.env.Record.Fault(history.OK, history.FHeal, id, nil)
	return nil
}

// healRemaining heals the stream's faults one after the other.
func (s *faultStream) healRemaining() {
	for _, f := range s.faults.remaining() {
		_ = s.heal(f) // the account keeps the error
	}
}

// holdAtLeast waits until a fault has been in effect for d.
func (s *faultStream) holdAtLeast(ctx context.Context, f *activeFault, d time.Duration) {
	wait.Sleep(ctx, time.Until(s.env.Ledger.Began.Add(f.Since+d)))
}

// skip records that a requested fault was never injected, so that the run does not pass as a test of it.
func (s *faultStream) skip(stream string, f fault.Fault, why string) {
	record, id := s.env.Record, history.FaultEvent{ID: s.env.Ledger.newID()}
	record.Fault(history.Invoke, f.Name(),
		history.FaultEvent{
			ID: id.ID, Stream: stream, Fault: observe.Encode(f), DeclaredImpact: &history.Impact{}, Step: s.step,
		}, nil)
	outcome := history.FaultEvent{ID: id.ID, Nothing: s.step > 0} // the other rounds decide whether that matters
	record.Fault(history.Info, f.Name(), outcome, fmt.Errorf("it was never injected: %s", why))
	record.Fault(history.Invoke, history.FHeal, id, nil)
	record.Fault(history.OK, history.FHeal, id, nil)
}

// apply carries out the actions of a fault in order.
func apply(ctx context.Context, k fault.ActionKinds, in *control.Injection, f fault.Fault) error {
	for i, d := range f.Deeds {
		in.BeginAction(i)
		if err := k[d.Kind].Do(ctx, (*fault.Injection)(in), d); err != nil {
			return fmt.Errorf("%s: %w", d.Kind, err)
		}
	}
	return nil
}

// orderly reports whether all actions of a fault are maintenance. A stall is an operation, but no maintenance.
func orderly(k fault.ActionKinds, f fault.Fault, impact fault.Impact) bool {
	return !impact.Held && !slices.ContainsFunc(f.Deeds, func(d fault.Action) bool {
		return !k[d.Kind].Maintenance && !k[d.Kind].Operation
	})
}

// onlyWaits reports whether a fault is one action that waits for its chance; see [fault.ActionKind].Waits.
func onlyWaits(k fault.ActionKinds, f fault.Fault) bool {
	return len(f.Deeds) == 1 && k[f.Deeds[0].Kind].Waits
}
