package harness

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"time"
)

const (
	// enoughCalls is how many calls should succeed before the first fault, and after the last. Without them, the
	// checkers could not tell whether the cluster worked.
	enoughCalls = 20
	// maxRateWait limits the wait for the minimum rate, before the first fault and after the last.
	maxRateWait = 5 * time.Second
)

// loadPhase runs the clients and the fault streams of a test.
type loadPhase struct {
	test    *Test
	status  *runStatus
	clients *clientEnv
	faults  faultEnv
	pacer   *pacer // may be nil
	// tolerant says that some known bug does not make the run invalid.
	tolerant bool
	// overtime is how long faults went on beyond their time.
	overtime time.Duration
}

// startClients lets the clients call until ctx ends or stop is called. The function stop waits for their last calls.
func (p *loadPhase) startClients(ctx context.Context) (stop func()) {
	loading, end := context.WithCancel(ctx)
	var wait sync.WaitGroup
	if p.pacer = newPacer(p.clients, p.faults.record); p.pacer != nil {
		p.faults.guard.spawn(&wait, "the pacer", func() { p.pacer.run(loading) })
	}
	for _, g := range p.clients.groups {
		for i := range g.clients {
			w := newWorker(p.clients, g, i, i)
			w.pacer = p.pacer
			p.faults.guard.spawn(&wait, "a worker", func() { w.work(loading, ctx) })
		}
	}
	for _, c := range newCanaries(p.clients) {
		p.faults.guard.spawn(&wait, "a canary", func() { c.work(loading, ctx) })
	}
	return func() { end(); wait.Wait() }
}

// injectFaults runs all fault streams until shortly before the time limit, or until loading ends. When it returns,
// every fault is healed, or the error says which is not.
func (p *loadPhase) injectFaults(loading, whole context.Context) error {
	t, env := p.test, &p.faults
	ctx, cancel := context.WithCancel(loading)
	defer cancel()
	var series sync.WaitGroup
	env.stopFaults, env.warmUp = cancel, p.warmUp
	var wait sync.WaitGroup
	var streams []*faultStream
	start := func(random uint64, drive func(*faultStream)) {
		s := &faultStream{env: env, faults: env.ledger.newAccount(), rand: rand.New(rand.NewPCG(t.Seed, random))}
		streams = append(streams, s)
		env.guard.spawn(&wait, "the nemesis", func() {
			defer s.healRemaining()
			drive(s)
		})
	}
	for i, l := range t.Lanes {
		if l.Series != nil {
			series.Add(1)
		}
		start(randomLanes+uint64(i), func(s *faultStream) {
			switch {
			case l.Series != nil:
				defer series.Done()
				seriesDriver{stream: s, lane: l}.run(ctx)
			case l.Direct != nil:
				(&directedDriver{stream: s, lane: l, test: t}).run(ctx, whole)
			default:
				periodicDriver{stream: s, lane: l, index: i}.run(ctx, whole)
			}
		})
	}
	env.guard.spawn(&wait, "the time limit", func() {
		defer cancel()
		sleep(ctx, t.faultTime())
		due := time.Now()
		series.Wait()
		p.awaitUpgrade(ctx)
		p.overtime = time.Since(due)
	})
	for i, f := range t.scheduled() {
		start(randomSchedule+uint64(i), func(s *faultStream) {
			scheduledDriver{stream: s, fault: f, kinds: t.Deeds, failedFast: p.status.failedFast}.run(ctx, whole)
		})
	}
	if t.Hands != nil {
		start(randomHands, func(s *faultStream) { t.Hands.serve(ctx, s) })
	}
	errs := []error{p.restartExited(ctx)}
	cancel()
	wait.Wait()
	for _, s := range streams {
		errs = append(errs, s.faults.healErrs)
	}
	return errors.Join(errs...)
}

// awaitUpgrade waits until the streams have upgraded every member. It gives up if a step takes far longer than their
// timing explains, for example because the cluster refuses it.
func (p *loadPhase) awaitUpgrade(ctx context.Context) {
	const turns = 10 // a stream may choose other faults in between
	var patience time.Duration
	for _, l := range p.test.Lanes {
		if slices.Contains(l.Needs(), RollVersions) {
			patience = max(patience, turns*(l.Hold+l.Rest)+recoveryWait+healTimeout)
		}
	}
	left := func() int { return len(p.faults.cluster.nodes.ofLaunchedVersion()) }
	for before, since := left(), time.Now(); before > 0 && time.Since(since) < patience && sleep(ctx, retryInterval); {
		if now := left(); now < before {
			before, since = now, time.Now()
		}
	}
}

// restartInterval is how often nodes that have exited are restarted under load.
const restartInterval = time.Second

// restartExited returns when ctx ends, or a restart fails. If the run tolerates known bugs, it restarts exited nodes
// meanwhile, as a process supervisor would. A tolerated panic would otherwise leave the rest of the run without that
// node, and with little to test.
func (p *loadPhase) restartExited(ctx context.Context) error {
	nodes := &p.faults.cluster.nodes
	for sleep(ctx, restartInterval) {
		if !p.tolerant {
			continue
		}
		restarting, cancel := context.WithTimeout(context.WithoutCancel(ctx), healTimeout)
		err := nodes.each(without(nodes.exited(), nodes.replaced()...), func(s *supervisor) error {
			return s.revive(restarting)
		})
		if cancel(); err != nil {
			return err
		}
	}
	return nil
}

// warmUp holds back the first fault of a run until enough calls have succeeded, at the minimum rate. Otherwise, a
// cluster that is slow in its first second would make the whole run unknown. It waits for a small part of the run only.
func (p *loadPhase) warmUp(ctx context.Context) {
	began := p.clients.began
	deadline := began.Add(min(maxRateWait, p.test.TimeLimit/4))
	if p.pacer != nil { // faults would distort its measurement, and the load is light
		select {
		case <-p.pacer.measured:
		case <-ctx.Done():
		}
		deadline = began.Add(p.test.TimeLimit / 3)
	}
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	const margin = 1.2 // choosing the fault takes time, too
	cold := func() bool {
		return float64(p.clients.ok.Load()) < max(enoughCalls, margin*p.test.MinRate*time.Since(began).Seconds())
	}
	for p.faults.ledger.untouched() && cold() && sleep(ctx, pollInterval) {
	}
}

// coolDown continues the load on the healed cluster until the time limit. It then waits until enough calls have
// succeeded, including a write, but no longer than the cluster may take to recover. If healing and elections took most
// of the time, it also waits for the minimum rate.
func (p *loadPhase) coolDown(ctx, loading context.Context) {
	began, before, seen := time.Now(), p.clients.ok.Load(), p.faults.events.snapshot()
	succeeded := func() float64 { return float64(p.clients.ok.Load() - before) }
	if !sleep(loading, time.Until(p.clients.began.Add(p.test.TimeLimit+p.overtime))) && ctx.Err() != nil {
		return
	}
	recovering, cancel := context.WithTimeout(ctx, p.status.patience())
	defer cancel()
	for succeeded() < enoughCalls && sleep(recovering, pollInterval) {
	}
	if loading.Err() == nil {
		p.faults.events.await(recovering, seen, Trigger{Event: WriteAcknowledged})
	}
	catchingUp, cancel := context.WithTimeout(loading, maxRateWait)
	defer cancel()
	for succeeded() < p.test.MinRate*time.Since(began).Seconds() && sleep(catchingUp, pollInterval) {
	}
}
