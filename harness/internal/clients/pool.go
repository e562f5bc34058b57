package clients

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/control"
	"github.com/sunder-dev/sunder/harness/internal/observe"
	"github.com/sunder-dev/sunder/harness/internal/panics"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
)

// Config says which clients a run has, and connects them to its other parts.
type Config struct {
	// These are as in harness.Test.
	Workloads            []workload.Named
	Clients              int
	Rate                 float64
	Load                 workload.VariableLoad
	Roam, Canaries       bool
	TimeLimit, OpTimeout time.Duration
	Seed                 uint64
	// Provoke is as in [workload.Turn]. It may be set until the clients start.
	Provoke map[string]time.Duration
	// Waiters asks for a standing [waiter] at each member.
	Waiters bool
	// Companions returns the companions of a workload, and false if it is of a kind that has none.
	Companions func(workload.Workload) ([]workload.Companion, bool)

	Cluster *control.Cluster
	Record  observe.Recorder
	Events  *observe.Events
	Guard   *panics.Guard
	Leader  func() (node string, term uint64)
}

// Pool has all clients of a run.
type Pool struct {
	Config
	// These count the calls by their outcome. Mismatch is a part of Fail.
	OK, Fail, Info, Mismatch atomic.Int64

	missedFinal atomic.Bool

	groups   []*clientGroup
	waiters  []*waiter
	pacer    *pacer // may be nil
	rush     rush
	probe    atomic.Pointer[probe] // nil between probes
	easing   atomic.Pointer[easing]
	inferred inferredLeader
	began    time.Time   // the start of the load
	healing  atomic.Bool // the faults have ended
}

// NewPool returns clients that do not call yet.
func NewPool(c Config) *Pool {
	p := &Pool{Config: c, groups: newClientGroups(c)}
	p.waiters = newWaiters(p)
	return p
}

// Start lets the clients call until ctx ends or stop is called. The function stop waits for their last calls.
func (p *Pool) Start(ctx context.Context, began time.Time) (stop func()) {
	loading, end := context.WithCancel(ctx)
	var wg sync.WaitGroup
	p.began, p.pacer = began, newPacer(p)
	if p.pacer != nil {
		p.Guard.Spawn(&wg, "the pacer", func() { p.pacer.run(loading) })
	}
	for _, g := range p.groups {
		for i := range g.clients {
			w := newWorker(p, g, i, i)
			p.Guard.Spawn(&wg, "a worker", func() {
				p.pacer.connect(loading, w)
				p.pacer.findLeader(loading, ctx, w)
				w.work(loading, ctx)
			})
		}
	}
	for _, c := range newCanaries(p) {
		p.Guard.Spawn(&wg, "a canary", func() { c.work(loading, ctx) })
	}
	for _, w := range p.waiters {
		p.Guard.Spawn(&wg, "a waiter", func() { w.work(loading, ctx) })
	}
	return func() { end(); wg.Wait() }
}

// AwaitMeasurement waits until the throughput of a [target.Adaptive] target is known. It reports false if none is
// measured.
func (p *Pool) AwaitMeasurement(ctx context.Context) bool {
	if p.pacer == nil {
		return false
	}
	select {
	case <-p.pacer.measured:
	case <-ctx.Done():
	}
	return true
}

// FaultsEnded tells the clients that all faults are healed.
func (p *Pool) FaultsEnded() { p.healing.Store(true) }

func (p *Pool) nodeCount() int { return len(p.Cluster.Nodes()) }

// load returns the current load. After the faults all clients call, because a few calls would say little about whether
// the cluster has recovered.
func (p *Pool) load() workload.Load {
	l := workload.Load{Rate: p.Rate, Clients: p.Clients}
	if p.Load == nil {
		return l
	}
	if !p.healing.Load() {
		l = p.Load(time.Since(p.began))
	}
	return p.easing.Load().limit(l)
}

// stride is the distance between the process numbers of one client, so that no two clients share a number.
func (p *Pool) stride() int {
	last := p.groups[len(p.groups)-1]
	return last.first + last.slots
}

// Describe adds the workloads and the canaries to the description of a run.
func (p *Pool) Describe(about *history.Test) {
	about.Canaries = nil
	for _, c := range newCanaries(p) {
		about.Canaries = append(about.Canaries, c.process)
	}
	for _, w := range p.waiters { // their calls must not make up for a load that is too low either
		about.Canaries = append(about.Canaries, w.process, w.waker.process)
	}
	add := func(list *[]string, name string) {
		if !slices.Contains(*list, name) {
			*list = append(*list, name)
		}
	}
	for _, g := range p.groups {
		own := history.Workload{Name: g.Name, Slots: g.slots}
		if judged, ok := g.Workload.(target.CheckerSelector); ok {
			own.Checkers = judged.Checkers()
		}
		if w, ok := g.Workload.(workload.OperationLister); ok {
			for _, o := range w.Operations() {
				add(&own.Operations, o.F)
				add(&about.Operations, o.F)
				if o.ReadOnly {
					add(&about.Reads, o.F)
				}
				if o.Lasting {
					add(&about.Lasting, o.F)
				}
			}
		}
		if len(p.groups) > 1 {
			about.Workloads = append(about.Workloads, own)
		}
	}
}
