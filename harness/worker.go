package harness

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// worker is a client: it makes one call at a time, at one node. After a call in doubt, which may still take effect,
// it continues as a new process, because the old process must never call again.
type worker struct {
	*run
	group    *clientGroup
	index    int // in its group
	rank     int
	node     string // that it calls
	home     string // that it calls if nothing leads it elsewhere
	rand     *rand.Rand
	seq      int
	process  int
	client   Client
	last     *Outcome
	failures int // calls in a row that did not succeed
	habit    habit
}

func newWorker(r *run, g *clientGroup, index, node int) *worker {
	home := g.places[node%len(g.places)]
	rank, slot := rankOf(index, len(g.places)), g.first+index
	return &worker{
		run: r, group: g, index: index, rank: rank, node: home, home: home, process: slot,
		rand: rand.New(rand.NewPCG(r.Seed, streamWorkers+uint64(slot))), habit: r.habitOf(rank),
	}
}

// rankOf returns the rank of a worker, of whom one after the other is at one place after the other. It counts along the
// diagonal: if roles went by the index, all workers of a role could be at the same place.
func rankOf(index, places int) int { return index/places + index%places }

// stride is the distance between the processes of one worker: no two workers share a process.
func (r *run) stride() int { return r.Clients + len(r.groups)*r.Nodes }

// work makes calls until loading ends. A call that is under way then goes on to its end, unless
// running ends too.
func (w *worker) work(loading, running context.Context) {
	defer w.hangUp()
	var load Load
	var due time.Time
	for loading.Err() == nil {
		if now := w.group.share(w.loadNow(), w.Clients); now != load {
			load, due = now, w.pace(time.Now(), now)
		}
		wait := time.Until(due)
		if w.index >= load.Clients {
			wait = lookAgain
		}
		if wait > 0 { // the load may be another one by then
			if !sleep(loading, min(wait, lookAgain)) {
				return
			}
			if w.index >= load.Clients || wait > lookAgain {
				continue
			}
		}
		if node := w.wander(w.rand, load.Crowd, load.Node); node != w.node {
			w.hangUp()
			w.node = node
		}
		call := w.group.Next(w.rand, w.turn())
		during := running
		if call.Lasting {
			during = loading
		}
		succeeded := w.call(during, call)
		if due = w.pace(due, load); succeeded {
			w.failures = 0
			continue
		}
		if !sleep(loading, backOff(w.failures, timingOf(w.Target))) {
			return
		}
		w.failures++
	}
}

// turn begins the worker's next turn.
func (w *worker) turn() Turn {
	w.seq++
	return Turn{
		Worker: w.index, Rank: w.rank, Seq: w.seq - 1, Calls: int(w.group.calls.Load()),
		Elapsed: time.Since(w.loadBegan), Last: w.last, Seen: w.lastSeen, Alone: len(w.groups) == 1,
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

// pace returns when the next call is due. On average, all workers together keep the rate; the intervals are random,
// so that the workers do not call at the same moments. Lost time is not made up for.
func (w *worker) pace(last time.Time, load Load) time.Time {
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

func (w *worker) lastSeen(key string) (json.RawMessage, bool) {
	v, ok := w.group.seen.Load(key)
	if !ok {
		return nil, false
	}
	return v.(json.RawMessage), true
}

// call makes one call, and counts it toward the progress of the run. It reports false if the call did not succeed.
func (w *worker) call(ctx context.Context, call Call) bool {
	outcome := w.attempt(ctx, call)
	refusal, refused := errors.AsType[Refusal](outcome.Err)
	if outcome.Kind != history.Fail || refused {
		w.group.calls.Add(1) // failed calls do not count, so that they do not retire keys
	}
	switch outcome.Kind {
	case history.OK:
		w.ok.Add(1)
		if !call.ReadOnly {
			w.events.wrote(call.F)
		}
	case history.Fail:
		w.fail.Add(1)
		if refusal.Reason == history.Mismatch {
			w.mismatch.Add(1)
		}
	default:
		w.info.Add(1)
	}
	return outcome.Err == nil || refused
}

// attempt makes one call and records it. A call for which no connection can be made has failed.
func (w *worker) attempt(ctx context.Context, call Call) *Outcome {
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(call.Timeout, w.OpTimeout))
	defer cancel()
	err := w.connect(ctx)
	call.Process = w.process
	e := history.Event{Process: w.process, Kind: history.Invoke, F: call.F, Node: w.node, Key: call.Key, Value: call.Value}
	w.log.Append(e)
	var answer Answer
	if err == nil {
		answer, err = w.group.Invoke(ctx, w.client, call)
	}
	e.Kind, e.Value, e.Err, e.Stamp = outcomeOf(call, err), answer.Value, "", answer.Stamp
	var refusal Refusal
	refused := errors.As(err, &refusal)
	switch {
	case refused:
		e.Err = refusal.Reason
	case e.Kind == history.Fail:
		e.Err, e.Value = err.Error(), nil // it has not happened
	case err != nil:
		e.Err = err.Error()
	case answer.Value != nil && !call.Lasting: // whose answer is not what the key holds
		w.group.seen.Store(call.Key, answer.Value)
	}
	w.log.Append(e)
	w.last = &Outcome{Call: call, Kind: e.Kind, Answer: answer, Err: err}
	w.held(*w.last)
	if e.Kind == history.Info {
		w.process += w.stride()
	}
	if err != nil && !refused {
		w.hangUp() // whatever is wrong with the connection, the next call has a new one
	}
	return w.last
}

// connect dials the member or the companion that the worker calls, unless it is connected.
func (w *worker) connect(ctx context.Context) error {
	if w.client != nil {
		return nil
	}
	dial := w.Target.Dial
	for _, c := range w.cluster.Companions {
		if c.Name == w.node {
			dial = c.Dial
		}
	}
	client, err := dial(ctx, w.cluster.Node(w.node))
	if err != nil {
		return fmt.Errorf("%w: connect: %s", ErrNotApplied, err.Error()) // not wrapped: it is no refusal of the call
	}
	w.client = client
	return nil
}

// outcomeOf distinguishes calls that failed from calls that are in doubt. A call that ended with an error is in
// doubt, unless the error proves that nothing happened, or the call could not change anything.
func outcomeOf(call Call, err error) history.Kind {
	switch {
	case err == nil:
		return history.OK
	case call.ReadOnly || errors.Is(err, ErrNotApplied):
		return history.Fail
	default:
		return history.Info
	}
}

func (w *worker) hangUp() {
	if w.client != nil {
		_ = w.client.Close() // nothing of the client is used again
		w.client = nil
	}
}
