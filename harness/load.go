package harness

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/clients"
	"github.com/sunder-dev/sunder/harness/internal/control"
	"github.com/sunder-dev/sunder/harness/internal/features"
	"github.com/sunder-dev/sunder/harness/internal/machine"
	"github.com/sunder-dev/sunder/harness/internal/observe"
	"github.com/sunder-dev/sunder/harness/internal/streams"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/wait"
	"github.com/sunder-dev/sunder/harness/workload"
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
	test      *Test
	status    *runStatus
	clients   *clients.Pool
	faults    streams.Env
	functions map[string][]string   // see [fault.View].Functions
	failovers []history.FailureKind // see [fault.View].Failovers
	// tolerant says that some known bug does not make the run invalid.
	tolerant bool
	// overtime is how long faults went on beyond their time. It is negative if the load was shortened.
	overtime time.Duration
	// full is closed once the history has reached the memory limit. shortened says that the faults ended for that.
	full      <-chan struct{}
	shortened bool

	// These are set when the load starts. background has the goroutines that end with it.
	processes     []machine.Process
	stopMeasuring func() history.Machine
	stopClients   func()
	background    tasks
}

func (r *runner) newLoadPhase(endLoad func()) *loadPhase {
	t := r.test
	p := &loadPhase{test: t, status: r.status, clients: r.clients, full: r.memory.full}
	p.faults = streams.Env{
		Cluster: r.cluster, Ledger: &r.ledger, Record: r.record, Events: r.events, Observer: r.observer,
		Comparer: r.comparer, Guard: r.guard, EndLoad: endLoad, Seed: t.Seed, Rush: r.clients.RushTo,
		Upgrading: t.Upgrades(), Slow: t.About.Attached || t.Upgrades() || t.demands(capability.NodeStop),
		Avoid: avoidedTriggers(r.known), Provoke: t.provocations(r.known),
	}
	r.clients.Provoke = p.faults.Provoke

	p.tolerant = slices.ContainsFunc(r.known, func(k history.KnownBug) bool { return k.Tolerated })
	if locator, ok := t.Target.(target.OperationLocator); ok {
		p.functions = locator.OperationFunctions()
	}
	for _, planned := range t.plannedFailovers() {
		if planned.Obstacle == "" {
			p.failovers = append(p.failovers, planned.Kind)
		}
	}
	return p
}

// recordProvocations notes in the history when each deferred trigger is allowed, until ctx ends.
func (p *loadPhase) recordProvocations(ctx context.Context, known []history.KnownBug) {
	const lead = 50 * time.Millisecond // the note must precede the trigger
	from := p.faults.Provoke
	var deferred []string
	for _, b := range known {
		if b.Deferred != "" && !slices.Contains(deferred, b.Deferred) {
			deferred = append(deferred, b.Deferred)
		}
	}
	slices.SortStableFunc(deferred, func(a, b string) int { return cmp.Compare(from[a], from[b]) })

	for _, trigger := range deferred {
		if !wait.Sleep(ctx, time.Until(p.faults.Ledger.Began.Add(from[trigger]-lead))) {
			return
		}
		p.faults.Record.Note(history.FProvocation, observe.Encode(history.Provocation{Trigger: trigger}))
	}
}

// injectFaults runs all fault streams until shortly before the time limit, until the history is full, or until loading
// ends. When it returns, every fault is healed, or the error says which is not.
func (p *loadPhase) injectFaults(loading, whole context.Context) error {
	t, env := p.test, &p.faults
	ctx, cancel := context.WithCancel(loading)
	defer cancel()

	env.StopFaults = cancel
	env.WarmUp = p.warmUp
	env.FailedFast = p.status.failedFast
	env.CompleteView = p.completeView
	// A probe may outlast the time for faults, or a cluster that gets stuck shortly before would never be judged.
	env.Probe = func(members []string, undisturbed func() bool) { p.probe(loading, members, undisturbed) }

	running := env.Start(ctx, whole, t.Lanes, t.Schedule, t.rounds(), t.Deeds)
	if t.Interactive != nil {
		running.Serve(ctx, t.Interactive.driver)
	}

	var limits sync.WaitGroup
	env.Guard.Spawn(&limits, "the time limit", func() {
		defer cancel()
		wait.Sleep(ctx, t.faultTime())
		due := time.Now()
		running.AwaitUnfinished()
		p.awaitUpgrade(ctx)
		p.overtime = time.Since(due)
	})
	env.Guard.Spawn(&limits, "the memory limit", func() {
		select {
		case <-ctx.Done():
		case <-p.full:
			p.shortened = true
			cancel()
		}
	})

	// A tolerated panic would leave the rest of the run without its node, and with little to test.
	err := restartExited(ctx, p.faults.Cluster, p.tolerant) // until one of the limits ends ctx
	cancel()
	limits.Wait()
	if p.shortened { // the healed cluster still gets its usual load
		p.overtime = time.Since(env.Ledger.Began) - t.faultTime()
	}
	return errors.Join(err, running.Wait())
}

// completeView adds to the view of a director what follows from the test.
func (p *loadPhase) completeView(v *fault.View) {
	t := p.test
	v.Timing = features.Timing(t.Target)
	v.Speed = t.Speed
	v.Adapt = target.Adapts(t.Target)
	v.Failovers = p.failovers
	v.MajorityServes = t.majorityServes()
	v.Left = max(0, t.faultTime()-v.Elapsed)
	if needs := t.workloadNeeds(); slices.Contains(needs, capability.Lease) || slices.Contains(needs, capability.Lock) {
		// Leases and locks are safe only if clocks agree, so clock faults must be asked for explicitly.
		v.Can = capability.Missing(v.Can, []capability.Name{capability.NodeClock})
	}
	if trimmed, ok := t.Target.(target.LogCompactor); ok {
		v.LogKept = trimmed.LogKept()
	}
	v.Functions = p.functions
	if h, ok := findWorkload[workload.LeaseReporter](t); ok {
		v.Lease = h.Lease()
	}
}

// awaitUpgrade waits until the streams have upgraded every member. It gives up if a step takes far longer than their
// timing explains, for example because the cluster refuses it.
func (p *loadPhase) awaitUpgrade(ctx context.Context) {
	const turns = 10 // a stream may choose other faults in between
	var patience time.Duration
	for _, l := range p.test.Lanes {
		if slices.Contains(l.Needs(), capability.RollVersions) {
			patience = max(patience, turns*(l.Hold+l.Rest)+streams.RecoveryWait+streams.HealTimeout)
		}
	}
	left := func() int { return len(p.faults.Cluster.OfLaunchedVersion()) }
	for before, since := left(), time.Now(); before > 0 && time.Since(since) < patience &&
		wait.Sleep(ctx, streams.RetryInterval); {
		if now := left(); now < before {
			before, since = now, time.Now()
		}
	}
}

// restartInterval is how often nodes that have exited are restarted under load.
const restartInterval = time.Second

// restartExited restarts the nodes that exit, as a process supervisor would, until ctx ends or a restart fails. If all
// is false, it restarts only those that a fault gave a reason to exit.
func restartExited(ctx context.Context, c *control.Cluster, all bool) error {
	for wait.Sleep(ctx, restartInterval) {
		restarting, cancel := context.WithTimeout(context.WithoutCancel(ctx), streams.HealTimeout)
		err := c.RestartExited(restarting, all)
		cancel()
		if err != nil {
			return err
		}
	}
	return nil
}

// warmUp holds back the first fault of a run until enough calls have succeeded, at the minimum rate. Otherwise, a
// cluster that is slow in its first second would make the whole run unknown. It waits for a small part of the run only.
func (p *loadPhase) warmUp(ctx context.Context) {
	began := p.faults.Ledger.Began
	deadline := began.Add(min(maxRateWait, p.test.TimeLimit/4))
	if p.clients.AwaitMeasurement(ctx) { // faults would distort it, and the load is light
		deadline = began.Add(p.test.TimeLimit / 3)
	}
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	const margin = 1.2 // choosing the fault takes time, too
	cold := func() bool {
		return float64(p.clients.OK.Load()) < max(enoughCalls, margin*p.test.MinRate*time.Since(began).Seconds())
	}
	for p.faults.Ledger.Untouched() && cold() && wait.Sleep(ctx, control.PollInterval) {
	}
}

// coolDown continues the load on the healed cluster until the time limit. It then waits until enough calls have
// succeeded, including a write, but no longer than the cluster may take to recover. If healing and elections took most
// of the time, it also waits for the minimum rate. At last, it probes the members of a cluster that has recovered.
func (p *loadPhase) coolDown(ctx, loading context.Context) {
	began, before, seen := time.Now(), p.clients.OK.Load(), p.faults.Events.Snapshot()
	succeeded := func() float64 { return float64(p.clients.OK.Load() - before) }
	if !wait.Sleep(loading, time.Until(p.faults.Ledger.Began.Add(p.test.TimeLimit+p.overtime))) && ctx.Err() != nil {
		return
	}

	recovering, cancel := context.WithTimeout(ctx, p.status.patience())
	defer cancel()
	for succeeded() < enoughCalls && wait.Sleep(recovering, control.PollInterval) {
	}
	if loading.Err() == nil {
		p.faults.Events.Await(recovering, seen, fault.Trigger{Event: fault.WriteAcknowledged})
	}
	recovered := recovering.Err() == nil

	catchingUp, cancel := context.WithTimeout(loading, maxRateWait)
	defer cancel()
	for succeeded() < p.test.MinRate*time.Since(began).Seconds() && wait.Sleep(catchingUp, control.PollInterval) {
	}
	if recovered {
		p.probe(loading, p.faults.Cluster.Members(), func() bool { return true })
	}
}
