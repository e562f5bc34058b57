package harness

import (
	"context"
	"errors"
	"io"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/clients"
	"github.com/sunder-dev/sunder/harness/internal/control"
	"github.com/sunder-dev/sunder/harness/internal/nodelog"
	"github.com/sunder-dev/sunder/harness/internal/observe"
	"github.com/sunder-dev/sunder/harness/internal/panics"
	"github.com/sunder-dev/sunder/harness/internal/streams"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/secret"
	"github.com/sunder-dev/sunder/harness/target"
)

// ErrNotBegun says that a run did not start, and recorded nothing.
var ErrNotBegun = errors.New("the run did not start")

// Run runs the test and writes its history to the run directory. Once the run has started, the history is worth
// checking even if Run returns an error: if ctx ends, Run still heals all faults and completes the history. Run does
// not check the history itself. It goes through these phases:
//
//  1. Launch. The [node.Fleet] starts one process for each node, as the [target.Target] specifies. The run waits until
//     all members are ready and agree on a leader.
//  2. Load. Each client asks the [workload.Workload] for a call, records its invocation, makes it, and records the
//     outcome. Meanwhile each [fault.Stream], a [fault.Schedule] or an [Interactive] stream injects faults, confirms
//     their effect, and heals them. An observer records what the nodes report and log, and a [LiveChecker] may end the
//     load at the first violation.
//  3. Heal. The remaining faults are healed, and the load continues for a moment.
//  4. Recover. The run waits until the cluster serves again, and restarts nodes that have exited.
//  5. Final. Clients make their last reads, and the states of the members are recorded for comparison.
//
// Faults are healed and nodes are stopped even if the run is cancelled or one of its goroutines panics.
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
	if err := r.prepare(); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.cluster.Close(), r.logs.Close(), r.record.Log.Err()) }()

	stopWatching := r.guard.Background("the watch on the fleet", func(ctx context.Context) { r.watchFleet(ctx, abort) })
	err = r.phases(ctx)
	stopWatching()
	return secret.MaskError(r.rootCause(ctx, err))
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
	disks     observe.DiskReaders
	// These run in the background: callbacks throughout, polls from the launch until the final reads have ended, and
	// the tap until the disks have been read.
	callbacks, polls, tap tasks
	// interfered records the first interference.
	interfered sync.Once
	// slowNewMember says that a new member was still catching up when the last wait for its vote ended.
	slowNewMember bool
}

// tasks are the functions that stop some goroutines. Each may be called more than once.
type tasks []func()

func (t *tasks) add(stop func()) { *t = append(*t, stop) }

// stop stops the goroutines, the newest first.
func (t *tasks) stop() {
	for _, stop := range slices.Backward(*t) {
		stop()
	}
}

func newRunner(t *Test, file *historyFile, guard *panics.Guard) *runner {
	r := &runner{
		test: t, started: time.Now(), monotonic: node.Monotonic(), guard: guard, file: file, events: observe.NewEvents(),
		memory: newMemoryGauge(t.MemoryLimit),
	}

	log := history.NewLog(file, func() time.Duration { return time.Since(r.started) })
	if t.Judge != nil {
		log.Subscribe(file.notifyJudge)
	}
	log.Subscribe(r.memory.count)
	r.record = observe.Recorder{Log: log}
	r.status = &runStatus{test: t, record: r.record}

	r.cluster = r.newCluster()
	r.observer = observe.NewObserver(t.Target, r.record, r.events, guard)
	r.comparer = observe.NewComparer(r.cluster, r.record)
	r.clients = clients.NewPool(clients.Config{
		Workloads: t.fittedWorkloads(), Companions: t.companionsOf, Clients: t.Clients, Rate: t.Rate, Load: t.Load,
		Roam: t.Roam, Canaries: t.Canaries, Waiters: t.Canaries && t.majorityServes(),
		TimeLimit: t.TimeLimit, OpTimeout: t.OpTimeout, Seed: t.Seed,
		Cluster: r.cluster, Record: r.record, Events: r.events, Leader: r.observer.Leader, Guard: guard,
	})
	if t.Restore {
		r.backup = clients.NewBackup(r.clients, filepath.Join(t.Dir, history.DataDir, "snapshot"), r.started)
	}
	return r
}

// newCluster returns the cluster of the test, which records its exits and its changes of members.
func (r *runner) newCluster() *control.Cluster {
	t := r.test
	lastLines := func(node string) []string { return masked(r.cluster.WithRejection(node, r.logs[node].Last())) }
	c := control.NewCluster(t.Target, t.Fleet, node.Names(t.Nodes), func(node string) {
		r.observer.Exited(node)
		r.record.Exited(node, lastLines(node))
	})

	c.OtherVersions = t.OtherVersions
	c.Sites = t.Sites
	c.Companions = t.companions()
	c.LastWords = lastLines
	c.OnEarlyExit = func(node string) {
		r.record.Observed(node, history.FEarlyExit, observe.Encode(history.Exit{Log: lastLines(node)}))
	}
	c.OnMembers = func(nodes []string) { r.record.Note(history.FMembers, observe.Encode(history.Members{Nodes: nodes})) }
	return c
}

// prepare does what must precede the start of any node.
func (r *runner) prepare() (err error) {
	t := r.test
	t.accelerate(r.started) // first, because the description has the target's timeouts in real time
	if err := r.describePlan(); err != nil {
		return err
	}
	if f, ok := t.Fleet.(node.DataKeeper); ok {
		f.KeepData(filepath.Join(t.Dir, history.DataDir))
	}

	names := slices.Concat(r.cluster.Nodes(), control.CompanionNames(r.cluster.Companions))
	r.logs, err = nodelog.Create(filepath.Join(t.Dir, history.LogDir), names)
	return err
}

// rootCause returns a crash, the loss of the fleet or a mistake in the input instead of the cancellation that it
// caused, which would pass for an interrupt.
func (r *runner) rootCause(ctx context.Context, err error) error {
	if crash := r.guard.Err(); crash != nil && !errors.Is(err, crash) {
		return crash
	}
	if cause := context.Cause(ctx); errors.Is(cause, errFleetLost) || errors.Is(cause, target.ErrRejected) {
		return cause
	}
	return err
}

var errFleetLost = errors.New("the run has lost control of its nodes")

// watchFleet aborts the run if, before ctx ends, a [node.Remote] fleet is lost or the target finds a mistake in its
// file.
func (r *runner) watchFleet(ctx context.Context, abort context.CancelCauseFunc) {
	var lost <-chan struct{}
	if remote, ok := r.test.Fleet.(node.Remote); ok {
		lost = remote.Lost()
	}
	var mistakes <-chan error
	if t, ok := r.test.Target.(target.MistakeReporter); ok {
		mistakes = t.Mistakes()
	}

	select {
	case <-ctx.Done():
	case <-lost:
		abort(errors.Join(errFleetLost, r.inspect(ctx)))
	case err := <-mistakes:
		abort(err)
	}
}

// inspectTimeout limits the check for outside interference.
const inspectTimeout = 5 * time.Second

// inspect returns an error if something other than the run has acted on the nodes, and records the first such error.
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

// output returns the writer for a node's output, which also extracts notes for the history.
func (r *runner) output(name string) io.Writer {
	if slices.Contains(r.cluster.Nodes(), name) {
		return r.observer.Tap(name, r.logs[name])
	}
	if slices.Contains(r.cluster.OfRoles, name) {
		return r.logs[name]
	}
	workload, _ := findWorkload[CompanionStarter](r.test) // it has started the companion
	at := func(monotonic int64) time.Duration {
		if n, ok := r.cluster.Node(name).(node.RemoteClock); ok {
			monotonic = n.LocalMonotonic(monotonic)
		}
		return time.Duration(monotonic - r.monotonic)
	}
	return &nodelog.Tap{Writer: r.logs[name], OnLine: func(line []byte) {
		defer r.guard.Catch("the log parser of " + name)
		if f, note, ok := workload.ParseOutput(line, at); ok {
			r.record.Observed(name, f, note)
		}
	}}
}
