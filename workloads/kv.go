package workloads

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"strconv"
	"sync/atomic"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
	"github.com/sunder-dev/sunder/workloads/internal/kvgen"
)

// Store is what a client must implement for the workload kv. An error that is a [harness.Refusal] is an answer of the
// store: it has changed nothing, and says why.
type Store interface {
	// Do does one operation. A watch lasts until ctx ends, and what it was sent by then is its answer.
	Do(ctx context.Context, op mvcc.Op) (mvcc.Result, history.Stamp, error)
}

// storeMix mixes all requests that clients make to a store that counts revisions, on a few keys: those of typical
// clients such as Kubernetes, and those that package kvgen generates. One client in three watches.
type storeMix struct {
	keys  int
	moods [tides]mood
	// avoiding says that the trigger revisionBesideWrites is left out.
	avoiding bool
	// newest is the newest revision that any client was answered from.
	newest atomic.Int64
}

// Operations of kv.
const (
	put        = "put"
	remove     = "delete"
	list       = "range"
	txn        = "txn"
	compact    = "compact"
	watch      = "watch"
	timeToLive = "ttl"
)

func kvEntry() harness.WorkloadEntry {
	return harness.WorkloadEntry{
		About: "etcd's key-value API on a few keys: transactions, ranges, past revisions, leases, compaction, watches",
		New: func(flags *flag.FlagSet) func(seed uint64) (harness.Workload, error) {
			keys := flags.Int("keys", 10, "keys in use at a time")
			return func(seed uint64) (harness.Workload, error) { return NewKV(*keys, seed) }
		},
	}
}

// NewKV returns the workload kv, with so many keys. What clients are after, and when, is drawn from the seed.
func NewKV(keys int, seed uint64) (harness.Workload, error) {
	if err := checkKeys(keys, "keys"); err != nil {
		return nil, err
	}
	w, r := &storeMix{keys: keys}, rand.New(rand.NewPCG(seed, 0x300d))
	for i := range w.moods {
		w.moods[i] = drawMood(r)
	}
	return w, nil
}

// Operations implements [harness.Operator].
func (*storeMix) Operations() []harness.Operation {
	return []harness.Operation{
		{F: put}, {F: remove}, {F: list, ReadOnly: true}, {F: txn}, {F: grant}, {F: keepAlive}, {F: revoke}, {F: compact},
		{F: timeToLive, ReadOnly: true}, {F: watch, ReadOnly: true, Lasting: true},
	}
}

// Needs implements [harness.Workload].
func (*storeMix) Needs() []harness.Capability {
	return []harness.Capability{harness.MVCC, harness.Lease}
}

// Checkers implements [harness.Judged].
func (*storeMix) Checkers() []string { return []string{"kv", "watch"} }

// LeastRate implements [harness.Paced]: an operation is larger than one on a register, and many are refused.
func (*storeMix) LeastRate() float64 { return 10 }

// revisionBesideWrites is the trigger of transactions that both write and read at a given revision.
const revisionBesideWrites = "revision-in-writing-txn"

// Avoid implements [harness.Avoider].
func (w *storeMix) Avoid(trigger string) bool {
	w.avoiding = w.avoiding || trigger == revisionBesideWrites
	return trigger == revisionBesideWrites
}

// callOf makes a call of an operation.
func callOf(op mvcc.Op) harness.Call {
	value, err := json.Marshal(op)
	if err != nil {
		panic(err) // a struct of texts and numbers
	}
	return harness.Call{F: nameOf(op), Value: value, ReadOnly: op.ReadOnly()}
}

// nameOf returns the name of an operation. A transaction that needs no quorum counts as a range, because checkers take
// the success of a txn for a sign that the cluster serves.
func nameOf(op mvcc.Op) string {
	switch {
	case op.Put != nil:
		return put
	case op.Delete != nil:
		return remove
	case op.Range != nil || op.Serializable():
		return list
	case op.Txn != nil:
		return txn
	case op.Grant != nil:
		return grant
	case op.KeepAlive != nil:
		return keepAlive
	case op.Revoke != nil:
		return revoke
	case op.TimeToLive != nil:
		return timeToLive
	case op.Watch != nil:
		return watch
	}
	return compact
}

// readAll is a call that reads all keys.
func readAll() harness.Call { return callOf(mvcc.Op{Range: &mvcc.Range{Span: kvgen.All()}}) }

// watchers is how many clients there are for each that watches.
const watchers = 3

// draw is the choice of one call.
type draw struct {
	*storeMix
	mood
	*kvgen.Source
	last   *harness.Outcome // of this client's last call; nil before the first
	lastOp mvcc.Op
}

func (w *storeMix) newDraw(r *rand.Rand, t harness.Turn) draw {
	d := draw{storeMix: w, mood: w.moods[int(t.Elapsed/tideLength)%tides], last: t.Last}
	d.Source = &kvgen.Source{
		Rand: r, Keys: w.keys, Alone: t.Alone, Unique: strconv.Itoa(t.Seq*maxWorkers + t.Worker + 1), Kept: d.kept,
		Elapsed: t.Elapsed, NoRevisionBesideWrites: w.avoiding,
	}
	if t.Last != nil {
		d.Revision = int64(t.Last.Answer.Stamp.Revision)
		_ = json.Unmarshal(t.Last.Call.Value, &d.lastOp) // callOf has encoded it
	}
	if seen, ok := t.Seen(""); ok {
		var answer mvcc.Result
		_ = json.Unmarshal(seen, &answer) // Invoke has encoded it
		for _, kv := range answer.KVs {
			d.Revision = max(d.Revision, kv.Mod)
		}
		d.Seen = answer.KVs
	}
	return d
}

// Next implements [harness.Workload].
func (w *storeMix) Next(r *rand.Rand, t harness.Turn) harness.Call {
	d := w.newDraw(r, t)
	// A client that waits for changes asks until a member answers, such as one that comes back.
	if d.lastOp.Watch != nil && t.Last.Kind != history.OK && len(d.lastOp.Flaws()) == 0 {
		switch n := d.IntN(4); {
		case n > 1: // for what it has missed
			return t.Last.Call
		case n == 1: // by what others were told meanwhile
			return d.watch()
		}
	}
	if t.Rank%watchers == watchers-1 { // a single client writes, too
		return d.watch()
	}
	op := d.request()
	if op.Watch != nil {
		return d.lasting(*op.Watch, 0.05, 0.5)
	}
	return callOf(op)
}

// CanaryRead implements [harness.CanaryReader].
func (*storeMix) CanaryRead(*rand.Rand, harness.Turn) harness.Call { return readAll() }

// Final implements [harness.Finalizer].
func (*storeMix) Final(int) []harness.Call { return []harness.Call{readAll()} }

// Invoke implements [harness.Workload].
func (w *storeMix) Invoke(ctx context.Context, c harness.Client, call harness.Call) (answer harness.Answer, err error) {
	store, ok := c.(Store)
	if !ok {
		return answer, fmt.Errorf("a %T is no store with revisions: %w", c, harness.ErrNotApplied) // nothing was sent
	}
	var op mvcc.Op
	if err := json.Unmarshal(call.Value, &op); err != nil {
		return answer, fmt.Errorf("%w: %w", err, harness.ErrNotApplied) // nothing was sent
	}
	r, at, err := store.Do(ctx, op)
	answer.Stamp = at
	for now := int64(at.Revision); ; {
		if known := w.newest.Load(); now <= known || w.newest.CompareAndSwap(known, now) {
			break
		}
	}
	if err != nil {
		return answer, err
	}
	mvcc.Bound(&r, bounded)
	answer.Value, err = json.Marshal(r)
	return answer, err
}
