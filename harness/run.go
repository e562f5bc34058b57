package harness

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/clients"
	"github.com/sunder-dev/sunder/harness/internal/control"
	"github.com/sunder-dev/sunder/harness/internal/features"
	"github.com/sunder-dev/sunder/harness/internal/machine"
	"github.com/sunder-dev/sunder/harness/internal/nodelog"
	"github.com/sunder-dev/sunder/harness/internal/observe"
	"github.com/sunder-dev/sunder/harness/internal/panics"
	"github.com/sunder-dev/sunder/harness/internal/streams"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/wait"
)

const (
	// minSettleTime is the least time that members get, once all calls have ended, to apply the same index.
	minSettleTime = 10 * time.Second
	// inspectTimeout limits the check for outside interference.
	inspectTimeout = 5 * time.Second
	// firstRestartDelay precedes the restart of a node that exits during recovery. It doubles each time.
	firstRestartDelay = 250 * time.Millisecond
	// restartProbation is how long such a node must then keep running.
	restartProbation = time.Second
)

// ErrNotBegun says that a run did not start, and recorded nothing.
var ErrNotBegun = errors.New("the run did not start")

// Run runs the test and writes its history to the run directory. Once the run has started, the history is worth
// checking even if Run returns an error: if ctx ends, Run still heals all faults and completes the history. Run does
// not check the history itself.
func Run(ctx context.Context, t *Test) (err error) {
	if err := t.Validate(); err != nil {
		return err
	}
	if t.Fleet == nil || t.Dir == "" {
		return errors.New("a test needs a fleet and a directory to run")
	}
	file, err := createHistory(t.Dir, t.Judge)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	ctx, abort := context.WithCancelCause(ctx)
	defer abort(nil)
	r := newRunner(t, file, panics.NewGuard(abort))
	t.accelerate(r.started)
	if err := r.describePlan(); err != nil {
		return err
	}
	if f, ok := t.Fleet.(dataKeeper); ok {
		f.KeepData(filepath.Join(t.Dir, history.DataDir))
	}
	names := slices.Concat(r.cluster.Nodes(), control.CompanionNames(r.cluster.Companions))
	if r.logs, err = nodelog.Create(filepath.Join(t.Dir, history.LogDir), names); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.cluster.Close(), r.logs.Close(), r.record.Log.Err()) }()
	stopWatching := r.guard.Background("the watch on the fleet", func(ctx context.Context) { r.watchFleet(ctx, abort) })
	err = r.phases(ctx)
	stopWatching()
	// A crash or a lost fleet is returned instead of the cancellation that it caused, which would pass for an interrupt.
	if crash := r.guard.Err(); crash != nil && !errors.Is(err, crash) {
		return crash
	}
	if errors.Is(context.Cause(ctx), errFleetLost) {
		return context.Cause(ctx)
	}
	return err
}

// dataKeeper is a fleet whose nodes' data is outside the run directory, and would be lost when it is closed.
type dataKeeper interface {
	KeepData(dir string)
}

// runner connects the parts of a test that is under way, and takes them through its phases.
type runner struct {
	test      *Test
	started   time.Time
	monotonic int64 // [node.Monotonic] at the start
	guard     *panics.Guard
	file      *historyFile
	memory    *memoryGauge
	record    observe.Recorder
	logs      nodelog.Files
	status    *runStatus
	events    *observe.Events
	cluster   *control.Cluster
	observer  *observe.Observer
	comparer  *observe.Comparer
	clients   *clients.Pool
	ledger    streams.Ledger
	known     []history.KnownBug // the upstream bugs of the target
	backup    *clients.Backup    // nil unless the test has a restore
	// interfered records the first interference.
	interfered sync.Once
}

func newRunner(t *Test, file *historyFile, guard *panics.Guard) *runner {
	r := &runner{test: t, started: time.Now(), monotonic: node.Monotonic(), guard: guard, events: observe.NewEvents()}
	r.file = file
	log := history.NewLog(file, func() time.Duration { return time.Since(r.started) })
	if t.Judge != nil {
		log.Tell(file.tellJudge)
	}
	r.memory = newMemoryGauge(t.MemoryLimit)
	log.Tell(r.memory.count)
	r.record = observe.Recorder{Log: log}
	r.status = &runStatus{test: t, record: r.record}

	lastLines := func(node string) []string { return r.cluster.WithRejection(node, r.logs[node].Last()) }
	c := control.NewCluster(t.Target, t.Fleet, node.Names(t.Nodes), func(node string) {
		r.observer.Exited(node)
		r.record.Exited(node, lastLines(node))
	})
	c.OnEarlyExit = func(node string) {
		r.record.Observed(node, history.FEarlyExit, observe.Encode(history.Exit{Log: lastLines(node)}))
	}
	c.OtherVersions, c.Sites, c.Companions, c.LastWords = t.OtherVersions, t.Sites, t.companions(), lastLines
	c.OnMembers = func(nodes []string) { r.record.Note(history.FMembers, observe.Encode(history.Members{Nodes: nodes})) }
	r.cluster = c

	r.observer = observe.NewObserver(t.Target, r.record, r.events, guard)
	r.comparer = observe.NewComparer(c, r.record)
	r.clients = clients.NewPool(clients.Config{
		Workloads: t.fittedWorkloads(), Companions: t.companionsOf, Clients: t.Clients, Rate: t.Rate, Load: t.Tide,
		Roam: t.Roam, Canaries: t.Canaries, TimeLimit: t.TimeLimit, OpTimeout: t.OpTimeout, Seed: t.Seed,
		Waiters: t.Canaries && t.majorityServes(),
		Cluster: c, Record: r.record, Events: r.events, Leader: r.observer.Leader, Guard: guard,
	})
	if t.Restore {
		r.backup = clients.NewBackup(r.clients, filepath.Join(t.Dir, history.DataDir, "snapshot"), r.started)
	}
	return r
}

var errFleetLost = errors.New("the run has lost control of its nodes")

// watchFleet aborts the run if a [node.Remote] fleet is lost before ctx ends.
func (r *runner) watchFleet(ctx context.Context, abort context.CancelCauseFunc) {
	if remote, ok := r.test.Fleet.(node.Remote); ok {
		select {
		case <-ctx.Done():
		case <-remote.Lost():
			abort(errors.Join(errFleetLost, r.inspect(ctx)))
		}
	}
}

// phases takes the run from the launch to the last read.
func (r *runner) phases(ctx context.Context) (err error) {
	defer panics.AsError("the run", &err)
	loading, endLoad := context.WithCancel(ctx)
	defer endLoad()
	r.status.enter(history.PhaseLaunch)
	defer r.guard.Background("the progress callback", func(ctx context.Context) {
		r.status.reportProgress(ctx, r.started, r.clients, &r.ledger)
	})()
	defer r.guard.Background("the judge", func(ctx context.Context) { r.status.recordFindings(ctx, endLoad) })()

	defer r.observer.EndAlarms()

	stopTap := func() {}
	defer func() { stopTap() }()
	r.cluster.OnPlanned = func() { stopTap = observe.StartTap(r.cluster, r.started, r.record, r.events, r.guard) }
	launch, cancel := context.WithTimeout(ctx, r.test.LaunchTimeout)
	defer cancel()
	if err := r.cluster.Launch(launch, r.test.Seed, r.output); err != nil {
		return errors.Join(err, r.inspect(ctx))
	}
	disks := r.observer.WatchDisks(r.cluster, r.started)
	stopObserving := r.guard.Background("the observer", func(ctx context.Context) { r.observer.Poll(ctx, r.cluster) })
	defer stopObserving()
	stopComparing := r.guard.Background("the comparison of members", r.comparer.Loop)
	defer stopComparing()
	stopSampling := r.guard.Background("the CPU sampler", func(ctx context.Context) {
		observe.RecordCPUWaits(ctx, r.record, r.cluster)
	})
	defer stopSampling()
	if err := r.cluster.Serving(launch); err != nil {
		return errors.Join(err, r.inspect(ctx))
	}
	if err := r.describeLaunched(ctx); err != nil {
		return err
	}

	stopSurvey := func() {}
	if r.test.RecordFailpoints {
		stopSurvey = r.guard.Background("the survey of failpoints", func(ctx context.Context) {
			observe.SurveyFailpoints(ctx, r.record, r.cluster)
		})
	}
	defer stopSurvey()
	cpuWait, err := r.load(ctx, loading, endLoad)
	stopSurvey()
	if err != nil {
		return errors.Join(err, context.Cause(ctx))
	}
	served, err := r.awaitRecovery(ctx, cpuWait)
	if err != nil {
		return err
	}
	if served || r.leaderServesAlone(ctx) {
		r.status.enter(history.PhaseFinal)
		if served && r.test.Upgrades() {
			observe.RecordUpgrade(ctx, r.record, r.cluster, r.test.OtherVersions[0], r.status.patience())
		}
		clients.FinalCalls{
			Pool: r.clients, Patience: r.status.patience(), Hurried: r.status.failedFast(), Recovered: served,
		}.Run(ctx)
	}
	settle := minSettleTime
	if served { // a member that forwards calls can serve long before it has caught up
		settle = max(settle, r.status.patience())
	}
	stopComparing()
	stopObserving()
	stopSampling()
	observe.RecordFinalState(ctx, r.record, r.cluster, settle)
	if served && !r.status.failedFast() && !r.status.stuck.Load() { // a new leader might cure it before the dump
		observe.RotateLeadership(ctx, r.record, r.cluster, r.status.patience())
	}
	if ctx.Err() == nil && !r.status.failedFast() {
		r.observer.RecordHang(ctx, r.cluster, r.test.Dir)
	}
	if ctx.Err() == nil {
		if err := disks.ReadAll(ctx); err != nil {
			return errors.Join(err, context.Cause(ctx))
		}
	}
	stopTap()
	if r.backup != nil && served && !r.status.failedFast() {
		r.observer.Retire()
		r.backup.Restore(ctx, r.test.LaunchTimeout+r.test.RecoverTimeout)
	}
	if ctx.Err() == nil { // an interrupted run has skipped some of the steps above
		r.status.enter(history.PhaseEnd)
	}
	return context.Cause(ctx)
}

// remoteClock is a node that may run on another kernel, whose [node.Monotonic] differs from the controller's.
type remoteClock interface {
	LocalMonotonic(reading int64) int64
}

// output returns the writer for a node's output, which also extracts notes for the history.
func (r *runner) output(node string) io.Writer {
	if slices.Contains(r.cluster.Nodes(), node) {
		return r.observer.Tap(node, r.logs[node])
	}
	if slices.Contains(r.cluster.OfRoles, node) {
		return r.logs[node]
	}
	workload, _ := findWorkload[CompanionStarter](r.test) // it has started the companion
	at := func(monotonic int64) time.Duration {
		if n, ok := r.cluster.Node(node).(remoteClock); ok {
			monotonic = n.LocalMonotonic(monotonic)
		}
		return time.Duration(monotonic - r.monotonic)
	}
	return &nodelog.Tap{Writer: r.logs[node], OnLine: func(line []byte) {
		defer r.guard.Catch("the log parser of " + node)
		if f, note, ok := workload.Heed(line, at); ok {
			r.record.Observed(node, f, note)
		}
	}}
}

// load runs the load and heal phases. The function cpuWait reports the nodes' wait for a CPU since the last heal.
func (r *runner) load(ctx, loading context.Context, endLoad func()) (cpuWait func() *float64, err error) {
	r.status.enter(history.PhaseLoad)
	r.ledger.Began = time.Now()
	phase := loadPhase{test: r.test, status: r.status, clients: r.clients, faults: streams.Env{
		Cluster: r.cluster, Ledger: &r.ledger, Record: r.record, Events: r.events, Observer: r.observer,
		Comparer: r.comparer, Guard: r.guard, EndLoad: endLoad, Seed: r.test.Seed, Rush: r.clients.RushTo,
		Upgrading: r.test.Upgrades(), Slow: r.test.About.Attached || r.test.Upgrades() || r.test.demands(capability.NodeStop),
	}}
	phase.full = r.memory.full
	if locator, ok := r.test.Target.(target.OperationLocator); ok {
		phase.functions = locator.OperationFunctions()
	}
	phase.avoid = avoidedTriggers(r.known)
	for _, planned := range r.test.plannedFailovers() {
		if planned.Obstacle == "" {
			phase.failovers = append(phase.failovers, planned.Kind)
		}
	}
	phase.tolerant = slices.ContainsFunc(r.known, func(k history.KnownBug) bool { return k.Tolerated })
	processes := r.cluster.Processes()
	stopWatching := machine.Watch(processes, func(s history.Stall) { r.record.Note(history.FStall, observe.Encode(s)) })
	stopClients := r.clients.Start(ctx, r.ledger.Began)
	if r.backup != nil {
		defer r.guard.Background("the snapshot", func(ctx context.Context) { r.backup.Save(ctx, r.memory.late) })()
	}
	err = phase.injectFaults(loading, ctx)

	r.clients.FaultsEnded()
	r.status.enter(history.PhaseHeal)
	err = errors.Join(err, r.revive(ctx))
	cpuWait = machine.WatchCPUWait(processes)
	if err == nil {
		phase.coolDown(ctx, loading)
	}
	stopClients()
	used := stopWatching()
	if phase.shortened {
		used.MemoryLimit = r.test.MemoryLimit
	}
	r.record.Note(history.FMachine, observe.Encode(used))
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
		r.record.Note(history.FRecovery, observe.Encode(history.Recovery{Why: notServing.Error(), CPUWait: cpuWait()}))
	}
	return notServing == nil, nil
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

func (r *runner) revive(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), max(streams.HealTimeout, r.test.RecoverTimeout))
	defer cancel()
	return r.cluster.Revive(ctx)
}

func (r *runner) inspect(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), inspectTimeout)
	defer cancel()
	err := r.cluster.Inspect(ctx)
	if err != nil {
		r.interfered.Do(func() {
			r.record.Note(history.FInterference, observe.Encode(history.Interference{Why: err.Error()}))
		})
	}
	return err
}
