package harness

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/clients"
	"github.com/sunder-dev/sunder/harness/internal/features"
	"github.com/sunder-dev/sunder/harness/internal/machine"
	"github.com/sunder-dev/sunder/harness/internal/observe"
	"github.com/sunder-dev/sunder/harness/internal/panics"
	"github.com/sunder-dev/sunder/harness/internal/streams"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/wait"
)

const (
	// minPlanTime is the least time that a fleet gets to create its network and containers. A container engine can stall
	// for many seconds, which says nothing about the cluster, so this time is not a part of [Test.LaunchTimeout].
	minPlanTime = 2 * time.Minute
	// minSettleTime is the least time that members get, once all calls have ended, to apply the same index.
	minSettleTime = 10 * time.Second
	// firstRestartDelay precedes the restart of a node that exits during recovery. It doubles each time.
	firstRestartDelay = 250 * time.Millisecond
	// restartProbation is how long such a node must then keep running.
	restartProbation = time.Second
)

// phases takes the run from the launch to the last read. The context loading ends before ctx if a finding or a failed
// probe cuts the load short.
func (r *runner) phases(ctx context.Context) (err error) {
	defer panics.AsError("the run", &err)
	loading, endLoad := context.WithCancel(ctx)
	defer endLoad()
	defer r.stopBackground()

	if err := r.launch(ctx, endLoad); err != nil {
		return err
	}

	load := r.startLoad(ctx, endLoad)
	defer load.background.stop()
	err = load.injectFaults(loading, ctx)

	cpuWait, err := r.heal(ctx, loading, load, err) // even after an error, so that the clients stop
	if err != nil {
		return errors.Join(err, context.Cause(ctx))
	}

	served, err := r.awaitRecovery(ctx, cpuWait)
	if err != nil {
		return err
	}

	r.finalReads(ctx, served)
	err = r.examine(ctx, served, cpuWait)
	return r.conclude(ctx, err)
}

func (r *runner) stopBackground() {
	r.polls.stop()
	r.tap.stop()
	r.observer.EndAlarms()
	r.callbacks.stop()
}

// launch starts the nodes and what observes them, and waits until the cluster serves.
func (r *runner) launch(ctx context.Context, endLoad func()) error {
	r.status.enter(history.PhaseLaunch)
	r.callbacks.add(r.guard.Background("the progress callback", func(ctx context.Context) {
		r.status.reportProgress(ctx, r.started, r.clients, &r.ledger)
	}))
	r.callbacks.add(r.guard.Background("the judge", func(ctx context.Context) { r.status.recordFindings(ctx, endLoad) }))

	planning, cancel := context.WithTimeout(ctx, max(minPlanTime, r.test.LaunchTimeout))
	defer cancel()
	if err := r.cluster.Plan(planning, r.test.Seed); err != nil {
		return errors.Join(err, r.inspect(ctx))
	}

	// The tap starts before any node, or it would miss the first election.
	r.tap.add(observe.StartTap(r.cluster, r.started, r.record, r.events, r.guard))
	launching, cancel := context.WithTimeout(ctx, r.test.LaunchTimeout)
	defer cancel()
	err := r.cluster.Launch(launching, r.output)
	if err == nil {
		r.startPolls()
		if err = r.cluster.Serving(launching); err != nil && ctx.Err() == nil {
			err = NeverServedError{err}
		}
	}
	if err == nil {
		return r.describeLaunched(ctx)
	}
	if t, ok := r.test.Target.(target.StatusQuoter); ok {
		err = fmt.Errorf("%w%s", err, t.StatusAnswers(r.cluster.Members()))
	}
	return errors.Join(err, r.inspect(ctx))
}

// NeverServedError is the error of a launch whose nodes started, but did not form a cluster. A bug of the target can
// cause it, unlike the harness's other errors.
type NeverServedError struct{ Err error }

func (e NeverServedError) Error() string { return e.Err.Error() }
func (e NeverServedError) Unwrap() error { return e.Err }

// startPolls begins to record the members' disks, statuses, states and waits for a CPU.
func (r *runner) startPolls() {
	r.disks = r.observer.WatchDisks(r.cluster, r.started)
	r.polls.add(r.guard.Background("the observer", func(ctx context.Context) { r.observer.Poll(ctx, r.cluster) }))
	r.polls.add(r.guard.Background("the comparison of members", r.comparer.Loop))
	r.polls.add(r.guard.Background("the CPU sampler", func(ctx context.Context) {
		r.observer.RecordCPUWaits(ctx, r.cluster)
	}))
}

// startLoad starts the clients. They call until [runner.heal] stops them.
func (r *runner) startLoad(ctx context.Context, endLoad func()) *loadPhase {
	load := r.newLoadPhase(endLoad)
	r.status.enter(history.PhaseLoad)
	r.ledger.Began = time.Now()
	load.processes = r.cluster.Processes()
	load.stopMeasuring = machine.Watch(load.processes, func(s history.Stall) {
		r.record.Note(history.FStall, observe.Encode(s))
	})
	load.background.add(r.guard.Background("the deferred triggers", func(ctx context.Context) {
		load.recordProvocations(ctx, r.known)
	}))
	load.stopClients = r.clients.Start(ctx, r.ledger.Began)

	if r.backup != nil {
		load.background.add(r.guard.Background("the snapshot", func(ctx context.Context) {
			r.backup.Save(ctx, r.memory.late)
		}))
	}
	return load
}

// heal restarts the nodes that are still down, lets the load go on for a moment, and ends it. faultErr is the error of
// the fault streams. The function cpuWait reports the nodes' wait for a CPU since the restarts.
func (r *runner) heal(
	ctx, loading context.Context, load *loadPhase, faultErr error,
) (cpuWait func() *float64, err error) {
	r.clients.FaultsEnded()
	r.status.enter(history.PhaseHeal)
	err = errors.Join(faultErr, r.revive(ctx))

	cpuWait = machine.WatchCPUWait(load.processes)
	if err == nil {
		load.coolDown(ctx, loading)
	}
	load.stopClients()

	used := load.stopMeasuring()
	if load.shortened {
		used.MemoryLimit = r.test.MemoryLimit
	}
	r.record.Note(history.FMachine, observe.Encode(used))
	load.background.stop()
	return cpuWait, err
}

// awaitRecovery waits for the healed cluster to serve, and records whether it did.
func (r *runner) awaitRecovery(ctx context.Context, cpuWait func() *float64) (served bool, err error) {
	r.status.enter(history.PhaseRecover)
	hurried := r.status.failedFast()
	recovering, cancel := context.WithTimeout(ctx, r.status.patience())
	defer cancel()

	notServing := r.superviseUntilServing(recovering)
	if err := r.inspect(ctx); err != nil {
		return false, errors.Join(err, notServing) // the recovery then says nothing about the target
	}

	switch {
	case notServing == nil:
		r.record.Note(history.FRecovery, observe.Encode(history.Recovery{Served: true, CPUWait: cpuWait()}))
	case !hurried && ctx.Err() == nil: // otherwise the cluster did not get its full time
		failed := history.Recovery{Why: notServing.Error(), Advancing: r.slowNewMember, CPUWait: cpuWait()}
		r.record.Note(history.FRecovery, observe.Encode(failed))
	}
	return notServing == nil, nil
}

// superviseUntilServing is [control.Cluster.Serving], but restarts nodes that exit meanwhile, like a process
// supervisor. The history then shows whether they can start at all.
func (r *runner) superviseUntilServing(ctx context.Context) error {
	for delay := firstRestartDelay; ; delay *= 2 {
		err := r.cluster.Serving(ctx)
		if err == nil && delay > firstRestartDelay { // a server may listen before it finds that it cannot start
			wait.Sleep(ctx, restartProbation)
			if exited := r.cluster.Exited(); len(exited) > 0 {
				err = fmt.Errorf("the cluster does not serve: %s exited again", exited[0])
			}
		}
		if err == nil || len(r.cluster.Exited()) == 0 || !wait.Sleep(ctx, delay) {
			return err
		}
		if failed := r.revive(ctx); failed != nil {
			return errors.Join(err, failed)
		}
	}
}

// revive restarts the nodes that are down, and completes the replacement of a member.
func (r *runner) revive(ctx context.Context) error {
	patience := max(streams.HealTimeout, r.test.RecoverTimeout)
	limit := patience
	if len(r.cluster.Replaced()) > 0 {
		limit += target.PromotionDelay(r.test.Target)
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), limit)
	defer cancel()

	applied := r.observer.HighestApplied()
	var restartErr error
	stopRestarts := r.guard.Background("the restarts", func(ctx context.Context) {
		restartErr = restartExited(ctx, r.cluster, true) // the replacement may need the vote of a node that exits again
	})
	err := r.cluster.Revive(ctx)
	stopRestarts()

	r.slowNewMember = slices.ContainsFunc(r.cluster.Replaced(), func(node string) bool {
		return r.observer.CatchingUp(node, applied, patience)
	})
	return errors.Join(err, restartErr)
}

// finalReads lets the clients make their last calls, which look for lost data. served says that the cluster has
// recovered.
func (r *runner) finalReads(ctx context.Context, served bool) {
	if !served && !r.leaderServesAlone(ctx) {
		return
	}

	r.status.enter(history.PhaseFinal)
	if served && r.test.Upgrades() {
		observe.RecordUpgrade(ctx, r.record, r.cluster, r.test.OtherVersions[0], r.status.patience())
	}
	clients.FinalCalls{
		Pool: r.clients, Patience: r.status.patience(), Hurried: r.status.failedFast(), Recovered: served,
	}.Run(ctx)
}

// leaderServesAlone reports whether the final calls can be made although the cluster did not recover in full. Where
// only the leader serves, they need no other member, and a broken standby must not hide writes that the leader lost.
func (r *runner) leaderServesAlone(ctx context.Context) bool {
	switch t := r.test.Target; {
	case r.status.failedFast():
		return false
	case features.ServesByKey(t) || features.WritesShowLeader(t):
		return true // only the calls can tell
	case !features.OnlyLeaderServes(t):
		return false
	}
	statuses, _ := r.cluster.Statuses(ctx, r.cluster.Members()) // some members are expected not to answer
	return observe.LeaderAmong(statuses) != ""
}

// finalWrites records that the cluster has not recovered after all, if it refuses a write to some key.
func (r *runner) finalWrites(ctx context.Context, cpuWait func() *float64) {
	if err := r.clients.FinalWrites(ctx, r.status.patience()); err != nil && ctx.Err() == nil {
		r.record.Note(history.FRecovery, observe.Encode(history.Recovery{Why: err.Error(), CPUWait: cpuWait()}))
	}
}

// examine records what no client can see: the members' states, whether each can lead, their stacks, and their disks.
// The final writes follow the last read, because they would hide a lost write.
// Each step disturbs what the earlier ones look at, so the order matters.
func (r *runner) examine(ctx context.Context, served bool, cpuWait func() *float64) error {
	settle := minSettleTime
	if served { // a member that forwards calls can serve long before it has caught up
		settle = max(settle, r.status.patience())
	}
	r.polls.stop()
	observe.RecordFinalState(ctx, r.record, r.cluster, settle)

	if served && !r.status.failedFast() && !r.status.stuck.Load() { // a new leader might cure it before the dump
		failed := observe.RotateLeadership(ctx, r.record, r.cluster, r.status.patience(), r.clients.FinalReadsAt)
		if !failed && !r.clients.MissedFinalCall() { // either says more than a failed write would
			r.finalWrites(ctx, cpuWait)
		}
	}
	if ctx.Err() == nil && !r.status.failedFast() {
		r.observer.RecordHang(ctx, r.cluster, r.test.Dir)
	}
	if ctx.Err() == nil {
		if err := r.disks.ReadAll(ctx); err != nil {
			return err
		}
	}

	r.tap.stop() // a restored cluster uses its terms again
	if r.backup != nil && served && !r.status.failedFast() {
		r.observer.Retire()
		r.backup.Restore(ctx, r.test.LaunchTimeout+r.test.RecoverTimeout)
	}

	if r.test.RecordFailpoints && len(r.test.OtherVersions) == 0 && ctx.Err() == nil { // versions differ in their blocks
		if err := observe.SaveProfile(ctx, r.record, r.cluster, r.test.Dir); err != nil {
			return fmt.Errorf("save the counters of blocks: %w", err)
		}
	}
	return nil
}

// conclude records that the run is complete. It is not if an error or an interrupt has skipped steps, or if another
// program has interfered since the recovery: a member that it cut off would seem to hang, or to be unable to lead.
func (r *runner) conclude(ctx context.Context, examineErr error) error {
	interference := r.inspect(ctx)
	if err := errors.Join(examineErr, interference, context.Cause(ctx)); err != nil {
		return err
	}
	r.status.enter(history.PhaseEnd)
	return nil
}
