package clients

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/features"
	"github.com/sunder-dev/sunder/harness/internal/observe"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/wait"
	"github.com/sunder-dev/sunder/harness/workload"
)

const (
	// minPace is the lowest limit, in calls per second. It is Maelstrom's default rate, which slow programs are made for.
	minPace = 5
	// The measurement begins at firstPace, and multiplies the rate by paceFactor after each paceStep, up to lastPace.
	firstPace, lastPace, paceFactor = 10, 20_000, 4
	paceStep                        = 600 * time.Millisecond
	// significantCalls is how many calls a step must ask for before its throughput means anything.
	significantCalls = 50
	// paceInterval is how often the limit is corrected after the measurement.
	paceInterval = time.Second
	// paceGrowth is the factor by which the limit moves in one interval while it is above the measured one.
	paceGrowth = 1.25
	// maxRepeats is how often a step of the measurement is repeated because clients were connecting.
	maxRepeats = 2
)

// A pacer limits a variable load to what a [target.Adaptive] target bears. Clients abandon calls that time out, but
// servers still work on them, so a slow system under too much load may never catch up. A nil pacer limits nothing.
type pacer struct {
	pool     *Pool
	serving  chan struct{} // closed at the start of the measurement
	measured chan struct{} // closed at its end
	// connecting counts the clients that are making their first connection.
	connecting sync.WaitGroup
	// baseline is the latency under the lightest load.
	baseline time.Duration

	mu     sync.Mutex
	limit  float64
	window callWindow
}

// callWindow sums up the calls that ended in a period.
type callWindow struct {
	answered, timedOut int
	waited             time.Duration // for the answers
	dialing            time.Duration // the longest time to connect
}

func (w callWindow) latency() time.Duration { return w.waited / time.Duration(max(1, w.answered)) }

// newPacer returns nil if the load is fixed, or if clients wait for each other, which makes latency meaningless.
func newPacer(pool *Pool) *pacer {
	waits := slices.ContainsFunc(pool.groups, func(g *clientGroup) bool { return g.waits })
	if waits || pool.Load == nil || !target.Adapts(pool.Cluster.Target) {
		return nil
	}
	p := &pacer{pool: pool, serving: make(chan struct{}), measured: make(chan struct{}), limit: firstPace}
	p.connecting.Add(pool.Clients)
	return p
}

// connect makes a client's first connection, which the measurement waits for. It may start a driver process, and so
// take much longer than a call.
func (p *pacer) connect(ctx context.Context, w *worker) {
	if p == nil {
		return
	}
	defer p.connecting.Done()
	ctx, cancel := context.WithTimeout(ctx, p.pool.TimeLimit/6)
	defer cancel()
	_ = w.connect(ctx) // its first call tries again, and records the error
}

// findLeader makes one client at each member write, until the measurement begins. Where only the leader serves, the few
// calls of the lightest load could all be reads, or go to followers.
func (p *pacer) findLeader(loading, running context.Context, w *worker) {
	nodes := w.group.nodes
	system := w.pool.Cluster.Target
	if p == nil || w.group.accompanied || w.index >= len(nodes) || !features.OnlyLeaderServes(system) {
		return
	}
	writers := min(w.group.clients, len(nodes))
	for try := 0; !isClosed(p.serving) && loading.Err() == nil; try++ {
		w.writeAt(running, nodes[(w.index+try*writers)%len(nodes)])
		wait.Sleep(loading, backOff(try, features.Timing(system)))
	}
	w.moveTo(cmp.Or(p.pool.leader(), w.node))
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// pace returns the load that clients apply in place of l.
func (p *pacer) pace(l workload.Load) workload.Load {
	if p == nil {
		return l
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if !isClosed(p.measured) {
		return workload.Load{Rate: p.limit, Clients: p.pool.Clients}
	}
	if l.Rate == 0 || l.Rate > p.limit {
		l.Rate = p.limit
	}
	return l
}

// observe counts a call that has ended. It first spent some time dialing, which is not the cluster's latency.
func (p *pacer) observe(answered bool, elapsed, dialing time.Duration) {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.window.dialing = max(p.window.dialing, dialing)
	switch {
	case answered:
		p.window.answered++
		p.window.waited += elapsed
	case elapsed >= p.pool.OpTimeout*3/4: // a driver gives up a little early
		p.window.timedOut++
	}
}

// try applies a limit for some time, and returns the calls that ended meanwhile.
func (p *pacer) try(ctx context.Context, limit float64, d time.Duration) callWindow {
	p.mu.Lock()
	p.limit, p.window = limit, callWindow{}
	p.mu.Unlock()
	wait.Sleep(ctx, d)
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.window
}

// overloaded reports whether calls queue up. A partition alone leaves the calls at some nodes fast.
func (p *pacer) overloaded(w callWindow) bool {
	return w.timedOut > 9*w.answered || w.latency() > 2*p.baseline+p.pool.OpTimeout/4
}

// run measures the throughput, and then limits the load to half of it. That leaves room for a cluster with fewer nodes,
// and for catching up. It corrects the limit until ctx ends.
func (p *pacer) run(ctx context.Context) {
	throughput := p.measure(ctx)
	most := max(minPace, throughput/2)
	p.pool.Record.Note(history.FCapacity, observe.Encode(history.Capacity{Throughput: throughput, Limit: most}))
	p.try(ctx, most, 0)
	close(p.measured)
	for limit := most; ctx.Err() == nil; {
		w := p.try(ctx, limit, paceInterval)
		if throughput == 0 && w.answered > 0 { // the cluster has begun to serve only now
			throughput = max(float64(w.answered)/paceInterval.Seconds(), p.ramp(ctx))
			most = max(minPace, throughput/2)
			p.baseline = cmp.Or(p.baseline, w.latency())
			limit = most
			continue
		}
		limit = p.correct(limit, most, w)
	}
}

// correct returns the next limit, given the measured one and the calls of the last interval.
//
// The measurement is too low if the cluster was cold or the machine busy. The limit therefore grows beyond it while
// clients use it up, and answers take at most twice as long as under the lightest load. In a simple queue, that is the
// latency at half of the throughput.
func (p *pacer) correct(limit, measured float64, w callWindow) float64 {
	switch {
	case p.overloaded(w):
		return max(minPace, limit/2)
	case w.answered == 0:
		return limit
	case limit < measured:
		return min(measured, limit*2)
	case w.latency() > min(2*p.baseline+time.Millisecond, p.pool.OpTimeout/10):
		return max(measured, limit/paceGrowth)
	case w.timedOut == 0 && float64(w.answered) >= limit*paceInterval.Seconds()*3/4:
		return min(lastPace, limit*paceGrowth)
	}
	return limit
}

// measure waits until the cluster serves, and returns its throughput. It takes a third of the run at most.
func (p *pacer) measure(ctx context.Context) float64 {
	ctx, cancel := context.WithTimeout(ctx, p.pool.TimeLimit/3)
	defer cancel()
	p.connecting.Wait()
	// the first election may still be under way
	p.pool.Events.Await(ctx, nil, fault.Trigger{Event: fault.WriteAcknowledged})
	close(p.serving)
	throughput := p.ramp(ctx)
	if ctx.Err() != nil && throughput <= firstPace { // that is only the limit of the first step, so run measures again
		return 0
	}
	return throughput
}

// ramp raises the rate until the cluster falls behind, and returns the highest number of answers per second.
func (p *pacer) ramp(ctx context.Context) (best float64) {
	for rate := float64(firstPace); rate <= lastPace && ctx.Err() == nil; rate *= paceFactor {
		w := p.try(ctx, rate, paceStep)
		for i := 0; i < maxRepeats && w.dialing > paceStep/4; i++ { // a client that moves may start another driver
			if again := p.try(ctx, rate, paceStep); ctx.Err() == nil {
				w = again
			}
		}
		if p.baseline == 0 {
			p.baseline = w.latency()
		}
		throughput := float64(w.answered) / paceStep.Seconds()
		saturated := rate*paceStep.Seconds() >= significantCalls && throughput < 1.5*best
		best = max(best, throughput)
		if saturated || p.overloaded(w) {
			break
		}
	}
	return best
}
