package workloads

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
	"github.com/sunder-dev/sunder/workloads/internal/kvgen"
)

// Store is the client interface of the workload kv. A [target.Refusal] error is a definite answer: the store changed
// nothing, and gave a reason.
type Store interface {
	// Do executes one operation. A watch lasts until ctx ends, and returns the events received by then.
	Do(ctx context.Context, op mvcc.Op) (mvcc.Result, history.Stamp, error)
}

// storeMix is the workload kv. It sends all kinds of requests to a few keys of a store with revisions: those of typical
// clients such as Kubernetes, and those that package kvgen generates. One client in three watches.
type storeMix struct {
	keys  int
	mixes [periods]opMix
	// avoided has the triggers that it leaves out, unless a turn provokes them.
	avoided []string
	// newest is the highest revision that any client has seen, and edge the highest of those that any has tried to
	// compact to.
	newest, edge atomic.Int64
}

var _ interface {
	workload.Avoider
	workload.CanaryReader
	workload.Finalizer
	workload.MinRateReporter
	workload.OperationLister
	target.CheckerSelector
	workload.NoOpWriter
	workload.ProbeCaller
	workload.WaitCaller
} = (*storeMix)(nil)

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

func kvEntry() workload.Entry {
	return workload.Entry{
		About: "etcd's key-value API on a few keys: transactions, ranges, past revisions, leases, compaction, watches",
		New: func(flags *flag.FlagSet) func(seed uint64) (workload.Workload, error) {
			keys := flags.Int("keys", 10, "keys in use at a time")
			return func(seed uint64) (workload.Workload, error) { return NewKV(*keys, seed) }
		},
	}
}

// NewKV returns the workload kv on the given number of keys. The seed determines how the operation mix varies.
func NewKV(keys int, seed uint64) (workload.Workload, error) {
	if err := checkKeys(keys, "keys"); err != nil {
		return nil, err
	}
	w, r := &storeMix{keys: keys}, rand.New(rand.NewPCG(seed, 0x300d))
	for i := range w.mixes {
		w.mixes[i] = randomMix(r)
	}
	// A compaction destroys the evidence of bugs in old revisions, and ends the watches that would read them. So there
	// is none in the second or the last third of every six periods.
	spared := 1 + r.IntN(2)
	for i := range w.mixes {
		w.mixes[i].keepsAll = i/2%3 == spared
	}
	return w, nil
}

// Operations implements [workload.OperationLister].
func (*storeMix) Operations() []workload.Operation {
	return []workload.Operation{
		{F: put}, {F: remove}, {F: list, ReadOnly: true}, {F: txn}, {F: grant}, {F: keepAlive}, {F: revoke}, {F: compact},
		{F: timeToLive, ReadOnly: true}, {F: watch, ReadOnly: true, Lasting: true},
	}
}

func (*storeMix) Needs() []capability.Name {
	return []capability.Name{capability.MVCC, capability.Lease}
}

// Checkers implements [target.CheckerSelector].
func (*storeMix) Checkers() []string { return []string{"kv", "watch"} }

// LeastRate implements [workload.MinRateReporter]. It is low because operations are large, and many are refused.
func (*storeMix) LeastRate() float64 { return 10 }

// Avoid implements [workload.Avoider].
func (w *storeMix) Avoid(trigger string) bool {
	has := slices.Contains(kvgen.Triggers, trigger)
	if has {
		w.avoided = append(w.avoided, trigger)
	}
	return has
}

func callOf(op mvcc.Op) workload.Call {
	return workload.Call{F: nameOf(op), Value: mustJSON(op), ReadOnly: op.ReadOnly()}
}

// nameOf returns the name of an operation. A transaction that needs no quorum counts as a range, because checkers take
// a successful txn as proof that the cluster serves.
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

func readAll() workload.Call { return callOf(mvcc.Op{Range: &mvcc.Range{Span: kvgen.All()}}) }

// watchers is the number of clients per watching client.
const watchers = 3

// kvGenerator holds the inputs for generating one call.
type kvGenerator struct {
	*storeMix
	opMix
	*kvgen.Source
	last   *workload.Outcome // outcome of this client's last call, or nil
	lastOp mvcc.Op
	// provoked has the triggers that the run now aims at.
	provoked []string
	// nearRewrite says that a key may be modified twice in one revision before a watch that begins now has ended.
	nearRewrite bool
}

var _ interface {
	workload.Avoider
	workload.CanaryReader
	workload.Finalizer
	workload.MinRateReporter
	workload.OperationLister
	target.CheckerSelector
} = kvGenerator{}

func (w *storeMix) newGenerator(r *rand.Rand, t workload.Turn) kvGenerator {
	d := kvGenerator{storeMix: w, opMix: w.mixes[int(t.Elapsed/periodLength)%periods], last: t.Last}
	d.Source = &kvgen.Source{Fields: kvgen.Fields{
		Rand: r, Keys: w.keys, Alone: t.Alone, Unique: strconv.Itoa(uniqueValue(t)), Kept: d.kept,
		Elapsed: t.Elapsed, Avoid: slices.DeleteFunc(slices.Clone(w.avoided), t.Provokes),
	}}
	for _, trigger := range kvgen.Triggers {
		if t.Provokes(trigger) {
			d.provoked = append(d.provoked, trigger)
		}
	}
	if from, ok := t.Provoke[kvgen.KeyModifiedTwice]; ok {
		const margin = 2 * time.Second // only brief watches are open-ended
		d.nearRewrite = t.Elapsed >= from-margin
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
		d.Seen = slices.DeleteFunc(answer.KVs, isWaiterKey)
	}
	return d
}

func (w *storeMix) Next(r *rand.Rand, t workload.Turn) workload.Call {
	d := w.newGenerator(r, t)
	// A failed watch is usually retried, so that it reaches a member just as that member comes back.
	if d.lastOp.Watch != nil && t.Last.Kind != history.OK && len(d.lastOp.Flaws()) == 0 {
		switch n := d.IntN(4); {
		case n > 1: // repeat the watch, from the same revision
			return d.watchFor(*d.lastOp.Watch, t.Last.Call.Timeout)
		case n == 1: // start a new watch, whose revision may be newer
			return d.watch()
		}
	}
	if t.Rank%watchers == watchers-1 { // never the first client, so that a single client writes
		return d.watch()
	}
	op := d.request()
	if op.Watch != nil {
		return d.lasting(*op.Watch, 0.05, 0.5)
	}
	d.LeaveOutTriggers(op)
	return callOf(op)
}

// ProbeCall returns a well-formed call of one kind, of the sort that typical clients make. A member cannot answer it
// from its own state, except where it renews a lease or tells its TTL as the leader.
func (w *storeMix) ProbeCall(r *rand.Rand, t workload.Turn, f string) workload.Call {
	d := w.newGenerator(r, t)
	lease := &mvcc.Lease{ID: d.LeaseInUse()}
	switch f {
	case put:
		op := d.write()
		d.LeaveOutTriggers(op)
		return callOf(op)
	case remove:
		return callOf(d.remove())
	case txn:
		return callOf(d.update())
	case grant:
		lease.TTL = probeTTL
		return callOf(mvcc.Op{Grant: lease})
	case keepAlive:
		return callOf(mvcc.Op{KeepAlive: lease})
	case revoke:
		return callOf(mvcc.Op{Revoke: lease})
	case timeToLive:
		return callOf(mvcc.Op{TimeToLive: lease})
	case compact: // to where the store has been compacted already, which destroys no evidence
		return callOf(mvcc.Op{Compact: max(1, w.edge.Load())})
	}
	return callOf(d.list())
}

// probeTTL is the TTL in seconds of a lease that a probe grants.
const probeTTL = 5

// CanaryRead implements [workload.CanaryReader].
func (*storeMix) CanaryRead(*rand.Rand, workload.Turn) workload.Call { return readAll() }

// NoOpWrite returns a call for a canary: the deletion of a key that no call puts, or an update whose comparison must
// fail. The answer has a revision, which may be stale.
func (w *storeMix) NoOpWrite(r *rand.Rand, t workload.Turn) workload.Call {
	d := w.newGenerator(r, t)
	op := mvcc.Op{Delete: &mvcc.Delete{Key: d.Key() + "-missing"}}
	if r.IntN(2) == 0 {
		op = d.update()
		op.Txn.If[0].Number = math.MaxInt64 // no key gets this revision
	}
	call := callOf(op)
	call.ReadOnly = true
	return call
}

// Final implements [workload.Finalizer].
func (*storeMix) Final(int) []workload.Call { return []workload.Call{readAll()} }

func (w *storeMix) Invoke(
	ctx context.Context, c target.Client, call workload.Call,
) (answer workload.Answer, err error) {
	store, ok := c.(Store)
	if !ok {
		return answer, fmt.Errorf("a %T is not a store with revisions: %w", c, target.ErrNotApplied) // nothing was sent
	}
	var op mvcc.Op
	if err := json.Unmarshal(call.Value, &op); err != nil {
		return answer, fmt.Errorf("%w: %w", err, target.ErrNotApplied) // nothing was sent
	}
	if op.Compact <= w.newest.Load() {
		raise(&w.edge, int(op.Compact))
	}
	r, at, err := store.Do(ctx, op)
	answer.Stamp = at
	raise(&w.newest, int(at.Revision))
	if err != nil {
		return answer, err
	}
	mvcc.Bound(&r, bounded)
	answer.Value, err = json.Marshal(r)
	return answer, err
}
