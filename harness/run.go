package harness

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// healTimeout bounds the undoing of all faults.
const healTimeout = 30 * time.Second

// run is a test under way.
type run struct {
	*Test
	cluster *Cluster
	log     *history.Log
	observe *observer
	compare comparer
	start   time.Time

	groups         []*clientGroup
	ok, fail, info atomic.Int64
	mismatch       atomic.Int64 // a part of fail
	faults         faultBoard
	events         events
	phase          atomic.Value // history.Phase
	found          atomic.Pointer[history.Finding]
	crash          atomic.Pointer[error] // the first panic of a goroutine
	abort          context.CancelCauseFunc
	endLoad        context.CancelFunc // before its time
	loadBegan      time.Time
	monotonic      int64 // the machine's clock at the start
}

// crashed is deferred in every goroutine of the run. It makes a panic the end of the run, which is healed
// and leaves nothing behind as always.
func (r *run) crashed(who string) {
	if p := recover(); p != nil {
		err := fmt.Errorf("%s crashed: %v\n%s", who, p, debug.Stack())
		r.crash.CompareAndSwap(nil, &err)
		r.abort(err)
	}
}

// Run runs the test and writes its history to the run directory. Once the run has begun, the history is worth
// checking even if Run returns an error: if ctx ends, Run still heals all faults and completes the history. Run does
// not check the history itself.
func Run(ctx context.Context, t *Test) (err error) {
	if err := t.Validate(); err != nil {
		return err
	}
	if t.Fleet == nil || t.Dir == "" {
		return errors.New("a test needs a fleet and a directory to run")
	}
	file, err := newHistory(t.Dir)
	if err != nil {
		return err
	}
	r := &run{Test: t, groups: newClientGroups(t), start: time.Now(), monotonic: Monotonic()}
	ctx, r.abort = context.WithCancelCause(ctx)
	defer r.abort(nil)
	r.log = history.NewLog(file, func() time.Duration { return time.Since(r.start) })
	loading := r.loading(ctx)
	defer r.endLoad()
	if r.Judge != nil {
		r.log.Tell(r.Judge.See)
	}
	if err := r.describe(); err != nil {
		return errors.Join(err, file.Close())
	}
	r.observe = newObserver(t.Target, r.log, &r.events, r.crashed)
	companions := t.companions()
	logs, err := openLogs(filepath.Join(t.Dir, history.LogDir), append(NodeNames(t.Nodes), companionNames(companions)...))
	if err != nil {
		return errors.Join(err, file.Close())
	}
	r.cluster = NewCluster(t.Target, t.Fleet, NodeNames(t.Nodes), func(node string) {
		value, _ := json.Marshal(history.Exit{Log: logs[node].last()}) // strings
		r.log.Append(
			history.Event{
				Process: history.Observer,
				Kind:    history.Note,
				F:       history.FExit,
				Node:    node,
				Value:   value,
				Err:     "the process ended by itself",
			},
		)
	})
	r.cluster.OtherVersions, r.cluster.Sites, r.cluster.Companions = t.OtherVersions, t.Sites, companions
	r.cluster.OnMembers = func(nodes []string) { r.note(history.FMembers, history.Members{Nodes: nodes}) }
	r.cluster.LastWords = func(node string) []string { return logs[node].last() }
	defer func() { // also if something panics: nothing may be left behind
		err = errors.Join(err, r.cluster.Close(), logs.close(), r.log.Err(), file.Close())
	}()
	err = r.phases(ctx, loading, logs)
	if crash := r.crash.Load(); crash != nil && !errors.Is(err, *crash) {
		return *crash // not the cancellation that it caused, which would pass for an interrupt
	}
	return err
}

// ErrNotBegun says that a run was not begun, and recorded nothing.
var ErrNotBegun = errors.New("the run was not begun")

// newHistory creates the history file. It refuses a directory that already has a history, because nobody could tell
// which run the files in it belong to.
func newHistory(dir string) (*os.File, error) {
	for _, name := range history.Files() {
		if _, err := os.Stat(filepath.Join(dir, name)); !errors.Is(err, fs.ErrNotExist) {
			err = errors.Join(fmt.Errorf("%s has the history of a run already: each run needs a directory of its own", dir), err)
			return nil, fmt.Errorf("%w: %w", ErrNotBegun, err)
		}
	}
	return os.OpenFile(filepath.Join(dir, history.File), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
}

// phases takes the run from launch to the last read. The load ends with loading, if that ends before its time.
func (r *run) phases(ctx, loading context.Context, logs nodeLogs) (err error) {
	defer panicAsError("the run", &err)
	stopReports := r.report()
	defer stopReports()
	stopHeeding := r.heedJudge()
	defer stopHeeding()
	r.enter(history.PhaseLaunch)
	launch, cancel := context.WithTimeout(ctx, r.LaunchTimeout)
	defer cancel()
	heeded := func(node string) io.Writer {
		if slices.Contains(r.cluster.Nodes(), node) {
			return r.observe.tap(node, logs[node])
		}
		return r.heedCompanion(node, logs[node])
	}
	if err := r.cluster.Launch(launch, r.Seed, heeded); err != nil {
		return errors.Join(err, r.inspect(ctx))
	}
	stopObserving := r.observe.poll(r.cluster)
	defer stopObserving()
	stopComparing := r.compare.start(r.observe, r.cluster)
	defer stopComparing()
	if err := r.cluster.Serving(launch); err != nil {
		return errors.Join(err, r.inspect(ctx))
	}

	r.enter(history.PhaseLoad)
	r.loadBegan = time.Now()
	deadline := time.Now().Add(r.TimeLimit)
	machine := watchMachine(r.cluster.launched())
	stopLoad := r.load(ctx)
	faultsErr := r.lanes(loading, ctx)
	r.enter(history.PhaseHeal)
	err = errors.Join(faultsErr, r.revive(ctx))
	cpuWait := watchCPUWait(r.cluster.launched())
	if err == nil {
		r.calmDown(ctx, loading, deadline)
	}
	stopLoad()
	r.note(history.FMachine, machine())
	if err != nil {
		return errors.Join(err, context.Cause(ctx))
	}

	r.enter(history.PhaseRecover)
	hurried := r.cutShort()
	recovery, cancel := context.WithTimeout(ctx, r.patience())
	defer cancel()
	served := r.recovered(recovery)
	if err := r.inspect(ctx); err != nil {
		return errors.Join(err, served) // whether it recovers says nothing of it then
	}
	switch {
	case served == nil:
		r.note(history.FRecovery, history.Recovery{Served: true, CPUWait: cpuWait()})
		r.enter(history.PhaseFinal)
		r.finalCalls(ctx)
	case !hurried && ctx.Err() == nil: // otherwise it was not given the time that it may take
		r.note(history.FRecovery, history.Recovery{Why: served.Error(), CPUWait: cpuWait()})
	}
	stopComparing()
	stopObserving()
	settle := settleTimeout
	if served == nil { // a member that passes calls on can serve long before it has caught up
		settle = max(settle, r.patience())
	}
	r.observe.last(ctx, r.cluster, settle)
	r.observe.hashes(ctx, r.cluster, settle)
	r.observe.parts(ctx, r.cluster)
	r.enter(history.PhaseEnd)
	return context.Cause(ctx)
}

// settleTimeout is the least time that nodes get, once all calls have ended, to apply the same index.
const settleTimeout = 10 * time.Second

// inspectTimeout bounds the look for what others did.
const inspectTimeout = 5 * time.Second

func (r *run) inspect(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), inspectTimeout)
	defer cancel()
	return r.cluster.Inspect(ctx)
}

// describe writes what the run is to test.json and as the first event.
func (r *run) describe() error {
	about := r.About
	about.Version, about.Started = 1, r.start.UTC()
	if c, ok := r.Target.(Caveater); ok {
		about.Caveat = c.Caveat()
	}
	if t, ok := r.Target.(Teller); ok {
		about.Tells = t.Tells()
	}
	if d, ok := r.Target.(Direct); ok {
		about.DirectCalls = d.DirectCalls()
	}
	about.Timing = timingOf(r.Target)
	r.describeWorkloads(&about)
	about.KnownBugs = slices.Concat(about.KnownBugs, r.knownBugs())
	about.Seed, about.Nodes, about.Clients = r.Seed, NodeNames(r.Nodes), r.Clients
	about.Canaries = nil
	for _, c := range newCanaries(r) {
		about.Canaries = append(about.Canaries, c.process)
	}
	about.Companions = companionNames(r.companions())
	if about.Sites = r.Sites.Of(about.Nodes); about.Sites != nil {
		about.SitesApart = r.Sites.Apart
	}
	about.MinRate, about.RecoverWithin, about.FailFast = r.MinRate, r.RecoverTimeout, r.FailFast
	value, err := json.Marshal(about)
	if err != nil {
		return err
	}
	r.log.Append(history.Event{Process: history.Controller, Kind: history.Note, F: history.FTest, Value: value})
	pretty, err := json.MarshalIndent(about, "", "  ")
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(r.Dir, history.TestFile), append(pretty, '\n'), 0o644)
}

// view is the cluster as a nemesis sees it.
func (r *run) view(ctx context.Context) View {
	v := r.cluster.View(ctx)
	v.Can = CanOn(r.Fleet.Can(), r.Target)
	return v
}

func (r *run) enter(p history.Phase) {
	r.phase.Store(p)
	r.note(history.FPhase, p)
}

// note records something that the controller has to say.
func (r *run) note(f string, what any) {
	value, _ := json.Marshal(what) // strings and numbers
	r.log.Append(history.Event{Process: history.Controller, Kind: history.Note, F: f, Value: value})
}

// report calls Progress until stop is called.
func (r *run) report() (stop func()) {
	if r.Progress == nil {
		return func() {}
	}
	quit := make(chan struct{})
	var wait sync.WaitGroup
	wait.Go(func() {
		defer r.crashed("the progress callback")
		tick := time.NewTicker(200 * time.Millisecond)
		defer tick.Stop()
		for {
			select {
			case <-quit:
				return
			case <-tick.C:
			}
			leader, term := r.observe.leader()
			r.Progress(Progress{
				Phase: r.phase.Load().(history.Phase), Elapsed: time.Since(r.start),
				OK: r.ok.Load(), Fail: r.fail.Load(), Info: r.info.Load(), Mismatch: r.mismatch.Load(),
				Faults: r.faults.names(), Leader: leader, Term: term, Finding: r.found.Load(),
			})
		}
	})
	return func() { close(quit); wait.Wait() }
}

// load lets the workers call until the function that it returns is called, or ctx ends. That function
// waits for the last calls.
func (r *run) load(ctx context.Context) (stop func()) {
	loading, end := context.WithCancel(ctx)
	var wait sync.WaitGroup
	for _, g := range r.groups {
		for i := range g.clients {
			wait.Go(func() {
				defer r.crashed("a worker")
				newWorker(r, g, i, i).work(loading, ctx)
			})
		}
	}
	for _, c := range newCanaries(r) {
		wait.Go(func() {
			defer r.crashed("a canary")
			c.work(loading, ctx)
		})
	}
	return func() { end(); wait.Wait() }
}

// enoughCalm is how many calls should succeed on the healed cluster before the load ends: without
// them, nobody would know whether the cluster has recovered.
const enoughCalm = 20

// longestCalm is for how long the load goes on for the sake of its rate.
const longestCalm = 5 * time.Second

// calmDown continues the load on the healed cluster until the time limit. If fewer than enoughCalm calls have
// succeeded by then, or none that changes anything, it continues until they have, but no longer than the cluster may
// take to recover. If calls have succeeded at less than the minimum rate, for example because healing and elections
// took most of the time, it continues until they reach that rate, but no longer than longestCalm.
func (r *run) calmDown(ctx, loading context.Context, deadline time.Time) {
	began, healed, then := time.Now(), r.ok.Load(), r.events.until()
	if !sleep(loading, time.Until(deadline)) && ctx.Err() != nil {
		return
	}
	patient, cancel := context.WithTimeout(ctx, r.patience())
	defer cancel()
	for r.ok.Load() < healed+enoughCalm && sleep(patient, pollInterval) {
	}
	if loading.Err() == nil {
		r.events.await(patient, Trigger{Event: WriteAcknowledged}, then)
	}
	short, cancel := context.WithTimeout(loading, longestCalm)
	defer cancel()
	for float64(r.ok.Load()-healed) < r.MinRate*time.Since(began).Seconds() && sleep(short, pollInterval) {
	}
}
