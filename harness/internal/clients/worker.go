package clients

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/control"
	"github.com/sunder-dev/sunder/harness/internal/features"
	"github.com/sunder-dev/sunder/harness/secret"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/wait"
	"github.com/sunder-dev/sunder/harness/workload"
)

// loadCheckInterval is the longest time that a waiting client goes without checking whether the load has changed.
const loadCheckInterval = 100 * time.Millisecond

// randomWorkers is the first of the clients' streams of random numbers. Package streams uses others.
const randomWorkers = 2 << 32

// worker is a client. It makes one call at a time. After an indeterminate call, which may still take effect, it
// continues as a new process, because the old process must never call again.
type worker struct {
	pool     *Pool
	group    *clientGroup
	index    int // in its group
	rank     int
	routing  routing
	home     string // the node of a sticky client
	node     string // the node that it calls now
	rand     *rand.Rand
	seq      int
	process  int
	client   target.Client
	last     *workload.Outcome
	failures int // calls in a row that did not succeed
	// dialing is how long the last call took to connect.
	dialing time.Duration
}

func newWorker(pool *Pool, g *clientGroup, index, node int) *worker {
	home, slot := g.nodes[node%len(g.nodes)], g.first+index
	w := &worker{
		pool: pool, group: g, index: index, rank: rankOf(index, len(g.nodes)), home: home, node: home, process: slot,
		rand: rand.New(rand.NewPCG(pool.Seed, randomWorkers+uint64(slot))),
	}
	if pool.Roam {
		w.routing = [...]routing{sticky, followLeader, sticky, hopping, sticky}[w.rank%5]
	}
	return w
}

// rankOf returns [workload.Turn].Rank. Clients are assigned to nodes round robin. If roles were assigned by index too,
// all clients of one role could end up on the same node. The rank therefore counts along the diagonal.
func rankOf(index, nodes int) int { return index/nodes + index%nodes }

// work makes calls until the context loading ends. A call in flight is cancelled only if the context running ends too.
func (w *worker) work(loading, running context.Context) {
	defer w.disconnect()
	var load workload.Load
	var due time.Time
	var rushed *rushAt
	for loading.Err() == nil {
		if at := w.pool.rush.joins(w.rank, rushed); at != nil && !w.group.accompanied {
			rushed = at
			w.writeAt(running, at.node)
		}
		if w.joinProbe(running) {
			continue
		}
		if now := w.group.share(w.pool.pacer.pace(w.pool.load()), w.pool.Clients); now != load {
			load, due = now, w.nextDue(time.Now(), now)
		}
		idle := time.Until(due)
		if w.index >= load.Clients {
			idle = loadCheckInterval
		}
		if idle > 0 {
			if !wait.Sleep(loading, min(idle, loadCheckInterval)) {
				return
			}
			if w.index >= load.Clients || idle > loadCheckInterval {
				continue
			}
		}
		if w.pool.rush.joins(w.rank, rushed) != nil && !w.group.accompanied {
			continue // a rush began during the sleep, and an ordinary call could block until it is over
		}
		call, entered := w.enter(load)
		if !entered {
			wait.Sleep(loading, control.PollInterval)
			due = w.nextDue(time.Now(), load)
			continue
		}
		began := time.Now()
		answered := w.callAndLeave(loading, running, call)
		_, redirected := w.redirect()
		w.pool.pacer.observe(answered || redirected, time.Since(began)-w.dialing, w.dialing)
		due = w.nextDue(due, load)
		if answered {
			w.failures = 0
			continue
		}
		if redirected {
			continue
		}
		if !wait.Sleep(loading, backOff(w.failures, features.Timing(w.pool.Cluster.Target))) {
			return
		}
		w.failures++
	}
}

// callAndLeave makes a call that has entered the gate. A pause of the clients does not wait for one that lasts, such as
// a watch.
func (w *worker) callAndLeave(loading, running context.Context, call workload.Call) (answered bool) {
	if call.Lasting {
		w.pool.Cluster.Calls.Leave()
		return w.call(loading, call)
	}
	defer w.pool.Cluster.Calls.Leave()
	return w.call(running, call)
}

// moveTo chooses the node of the next call.
func (w *worker) moveTo(node string) {
	if node != w.node {
		w.disconnect()
		w.node = node
	}
	if w.client == nil && w.seq > 0 && features.WeakPromise(w.pool.Cluster.Target) {
		w.process += w.pool.stride() // a new connection is a new session
	}
}

// writeAt makes the workload's next write at a node, unless the workload has few writes.
func (w *worker) writeAt(ctx context.Context, node string) {
	const tries = 20
	w.moveTo(node)
	for range tries {
		if call := w.group.Next(w.rand, w.turn()); !call.ReadOnly && !call.Lasting {
			w.call(ctx, call)
			return
		}
	}
}

// turn begins the worker's next turn.
func (w *worker) turn() workload.Turn {
	w.seq++
	return workload.Turn{
		Worker: w.index, Rank: w.rank, Seq: w.seq - 1, Calls: int(w.group.calls.Load()),
		Elapsed: time.Since(w.pool.began), Last: w.last, Seen: w.group.lastSeen, Alone: len(w.pool.groups) == 1,
		Provoke: w.pool.Provoke,
	}
}

// backOff returns how long a client waits after a failed call, given how many calls in a row had failed before it. A
// node that is down refuses at once, and would otherwise be called a thousand times a second. The wait ends within an
// election timeout, if that is known, so that a new leader does not begin without a load.
func backOff(before int, timing *history.Timing) time.Duration {
	shortest, longest := 20*time.Millisecond, 320*time.Millisecond
	if timing != nil && timing.Election > 0 {
		longest = max(shortest, min(longest, timing.Election))
	}
	return min(shortest<<min(before, 10), longest)
}

// nextDue returns when the next call is due. On average, all workers together keep the rate; the intervals are random,
// so that the workers do not call at the same moments. Lost time is not made up for.
func (w *worker) nextDue(last time.Time, load workload.Load) time.Time {
	now := time.Now()
	if load.Rate == 0 {
		return now
	}
	interval := float64(load.Clients) / load.Rate * float64(time.Second) * 2 * w.rand.Float64()
	if next := last.Add(time.Duration(interval)); next.After(now) {
		return next
	}
	return now
}

// call makes one call, and counts it toward the progress of the run. It reports whether the call succeeded or was
// refused.
func (w *worker) call(ctx context.Context, call workload.Call) (answered bool) {
	began := time.Now()
	outcome := w.attempt(ctx, call)
	refusal, refused := errors.AsType[target.Refusal](outcome.Err)
	if outcome.Kind != history.Fail || refused {
		w.group.calls.Add(1) // failed calls do not count, so that they do not retire keys
	}
	switch outcome.Kind {
	case history.OK:
		w.pool.OK.Add(1)
		if !call.ReadOnly {
			if !w.group.accompanied {
				w.pool.acknowledged(w.node, began)
			}
			w.pool.Events.Wrote(call.F)
		}
	case history.Fail:
		w.pool.Fail.Add(1)
		if refusal.Reason == history.Mismatch {
			w.pool.Mismatch.Add(1)
		}
	default:
		w.pool.Info.Add(1)
	}
	answered = outcome.Err == nil || refused
	if w.sharded() {
		w.learnOwner(answered)
	}
	return answered
}

// attempt makes one call and records it. A call for which no connection can be made has failed.
func (w *worker) attempt(ctx context.Context, call workload.Call) *workload.Outcome {
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(call.Timeout, w.pool.OpTimeout))
	defer cancel()
	call.Process = w.process
	e := history.Event{Process: w.process, Kind: history.Invoke, F: call.F, Node: w.node, Key: call.Key, Value: call.Value}
	// A call's interval is tighter without the time to connect. After the last heal that time is recorded too, so that a
	// node that completes no handshake is seen to hang, and not to refuse.
	var err error
	if w.pool.healing.Load() {
		w.pool.Record.Log.Append(e)
		err = w.connect(ctx)
	} else {
		err = w.connect(ctx)
		w.pool.Record.Log.Append(e)
	}
	var answer workload.Answer
	if err == nil {
		answer, err = w.group.Invoke(ctx, w.client, call)
	}
	e.Kind, e.Value, e.Err, e.Stamp = outcomeOf(call, err), answer.Value, "", answer.Stamp
	refusal, refused := errors.AsType[target.Refusal](err)
	switch {
	case refused:
		e.Err = refusal.Reason
	case e.Kind == history.Fail:
		e.Err, e.Value = secret.Mask(err.Error()), nil
	case err != nil:
		e.Err = secret.Mask(err.Error())
	case answer.Value != nil && !call.Lasting: // the answer of a watch is not the key's value
		w.group.seen.Store(call.Key, answer.Value)
	}
	e.Value = secret.MaskProse(e.Value) // a wrong answer may be a message of the server
	w.pool.Record.Log.Append(e)
	w.last = &workload.Outcome{Call: call, Kind: e.Kind, Answer: answer, Err: err}
	if h, ok := w.group.Workload.(workload.HolderReporter); ok {
		w.pool.Cluster.Holders.Set(w.group.first+w.index, w.node, h.Holds(*w.last))
	}
	if e.Kind == history.Info {
		w.process += w.pool.stride()
	}
	if err != nil && !refused {
		w.disconnect() // the connection may be broken
	}
	return w.last
}

// outcomeOf classifies a call. One that ended with an error is indeterminate, unless the error proves that nothing
// happened, or the call could not change anything.
func outcomeOf(call workload.Call, err error) history.Kind {
	switch {
	case err == nil:
		return history.OK
	case call.ReadOnly || errors.Is(err, target.ErrNotApplied):
		return history.Fail
	default:
		return history.Info
	}
}

// connect dials the member or the companion that the worker calls, unless it is connected.
func (w *worker) connect(ctx context.Context) error {
	w.dialing = 0
	if w.client != nil {
		return nil
	}
	dial := w.pool.Cluster.Target.Dial
	for _, c := range w.pool.Cluster.Companions {
		if c.Name == w.node {
			dial = c.Dial
		}
	}
	began := time.Now()
	client, err := dial(ctx, w.pool.Cluster.Node(w.node))
	w.dialing = time.Since(began)
	if err != nil {
		// not wrapped, so it is never taken for a [target.Refusal]
		return fmt.Errorf("%w: connect: %s", target.ErrNotApplied, err.Error())
	}
	w.client = client
	return nil
}

func (w *worker) disconnect() {
	if w.client != nil {
		_ = w.client.Close() // the client is never used again
		w.client = nil
	}
}
