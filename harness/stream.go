package harness

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// Each part of a run has its own stream of random numbers, so that one part does not change the choices of another.
const (
	randomLanes    = 1 << 32
	randomWorkers  = 2 << 32
	randomSchedule = 3 << 32
	randomHands    = 4 << 32
)

const (
	// healTimeout limits the heal of one fault.
	healTimeout = 30 * time.Second
	// firstPause is the time before the first fault of a stream that has no pauses of its own.
	firstPause = time.Second
	// retryInterval is the wait before a nemesis that found no fault is asked again, or a final call is repeated.
	retryInterval = 50 * time.Millisecond
	// minHold is the least time that a fault lasts if it is healed by hand, or because the load ends.
	minHold = 50 * time.Millisecond
)

// faultEnv is what the fault streams of a run share.
type faultEnv struct {
	cluster  *Cluster
	ledger   *faultLedger
	record   recorder
	events   *events
	observer *observer
	comparer *comparer
	guard    *panicGuard
	avoid    []string // see [View].Avoid
	// stopFaults ends all streams, and endLoad also ends the load.
	stopFaults, endLoad context.CancelFunc
	rush                *rush
	upgrading           bool // see [Test.Upgrades]
	slow                bool // faults are the user's commands, or stop nodes gracefully
	// warmUp waits until the cluster is ready for its first fault.
	warmUp func(context.Context)
}

func (e *faultEnv) capabilities() []Capability {
	can := CanOn(e.cluster.nodes.fleet.Can(), e.cluster.nodes.target)
	if e.upgrading {
		can = without(can, MixVersions) // its heal would undo the upgrade
	}
	if !e.events.tapped.Load() {
		return without(can, LinkTap)
	}
	return can
}

// view asks the nodes for their status, and returns the view of a [Nemesis].
func (e *faultEnv) view(ctx context.Context) View {
	v := e.cluster.View(ctx)
	v.Can = e.capabilities()
	return v
}

// faultStream injects, heals and records the faults of one source. A driver decides which faults, and when: see
// periodic.go, directed.go, scheduled.go and hands.go. After the driver has returned, the run calls healRemaining.
type faultStream struct {
	env        *faultEnv
	faults     *ledgerAccount
	rand       *rand.Rand
	randomized bool // a director chooses the faults
}

// inject applies a fault and records the outcome. The checkers take an unconfirmed fault into account.
func (s *faultStream) inject(ctx context.Context, f *activeFault, kinds Deeds) Asked {
	c, in, name := s.env.cluster, s.env.cluster.NewInjection(), f.Fault.Name()
	ctx = context.WithoutCancel(ctx) // a fault that is only partly applied proves nothing
	impact, err := kinds.impact(f.Fault, slices.Concat(c.Nodes(), exposedNames(c.Companions)))
	s.env.record.fault(history.Invoke, name, history.FaultEvent{
		ID: f.ID, Lane: f.lane, Fault: encode(f.Fault), Takes: &impact, Randomized: s.randomized,
	}, nil)
	if err == nil {
		timeout := injectTimeout
		if s.env.slow { // a command or a clean shutdown can be slow, and others wait for it
			timeout = healTimeout
		}
		injecting, cancel := context.WithTimeout(ctx, timeout)
		err = kinds.apply(injecting, in, f.Fault)
		cancel()
	}
	outcome, evidenceErr := in.evidence.summary()
	outcome.ID = f.ID
	if err = errors.Join(err, evidenceErr); err != nil {
		inspecting, cancel := context.WithTimeout(ctx, injectTimeout)
		err = errors.Join(err, c.Inspect(inspecting))
		cancel()
		s.env.record.fault(history.Info, name, outcome, err)
	} else {
		outcome.Nothing = false
		s.env.record.fault(history.OK, name, outcome, nil)
		s.env.events.fault(f.lane, f.Fault, +1)
	}
	return Asked{Standing: s.faults.injected(f, in, err), Unseen: err}
}

// heal undoes a fault, even if the run was cancelled. A failure stops all streams, because the state of the cluster is
// then unknown.
func (s *faultStream) heal(f *activeFault) (err error) {
	ctx, cancel := context.WithTimeout(context.Background(), healTimeout)
	defer cancel()
	defer func() { s.faults.close(f, err) }()
	s.env.comparer.request() // the states with the fault, and later without it
	defer s.env.comparer.request()
	id := history.FaultEvent{ID: f.ID}
	s.env.record.fault(history.Invoke, history.FHeal, id, nil)
	if err := f.injection.Heal(ctx); err != nil {
		err = fmt.Errorf("heal %s: %w", f.Fault.Name(), errors.Join(err, s.env.cluster.Inspect(ctx)))
		s.env.record.fault(history.Info, history.FHeal, id, err)
		s.env.stopFaults()
		return err
	}
	if f.confirmed() {
		s.env.events.fault(f.lane, f.Fault, -1)
	}
	s.env.record.fault(history.OK, history.FHeal, id, nil)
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
	sleep(ctx, time.Until(s.env.ledger.began.Add(f.Since+d)))
}

// skip records that a requested fault was never injected, so that the run does not pass as a test of it.
func (s *faultStream) skip(lane string, f Fault, why string) {
	record, id := s.env.record, history.FaultEvent{ID: s.env.ledger.newID()}
	record.fault(history.Invoke, f.Name(),
		history.FaultEvent{ID: id.ID, Lane: lane, Fault: encode(f), Takes: &history.Takes{}}, nil)
	record.fault(history.Info, f.Name(), id, fmt.Errorf("it was never injected: %s", why))
	record.fault(history.Invoke, history.FHeal, id, nil)
	record.fault(history.OK, history.FHeal, id, nil)
}
