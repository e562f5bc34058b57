package workloads

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// Store is what a client must implement for the workload kv. An error that is a [harness.Refusal] is an answer of the
// store: it has changed nothing, and says why.
type Store interface {
	// Do does one operation. A watch lasts until ctx ends, and what it was sent by then is its answer.
	Do(ctx context.Context, op mvcc.Op) (mvcc.Result, history.Stamp, error)
}

// storeMix mixes all requests that clients make to a store that counts revisions, on a few keys, as etcd's own
// clients and Kubernetes do. One client in three watches.
type storeMix struct {
	keys  int
	moods [tides]mood
	// newest is the newest revision that any client was answered from.
	newest atomic.Int64
}

// mood is the mix of requests for a while, as long as a tide lasts. A bug may need many deletions, or revisions that
// are compacted as soon as they have passed. No single mix exposes all bugs, just as no single load does.
type mood struct {
	sums []int // of the shares of what clients ask for, each with those before it
	kept int   // how many revisions, at the most, are left when the past is forgotten
}

// mostKept is the most of them that any mood leaves.
const mostKept = 500

// asks are what a client that does not watch may ask for, and how often on the whole, in a thousand.
func asks() []ask {
	return []ask{
		{300, func(d draw) harness.Call { return callOf(list, mvcc.Op{Range: d.read()}) }},
		{60, func(d draw) harness.Call { return callOf(list, mvcc.Op{Range: d.past()}) }},
		{280, func(d draw) harness.Call { return callOf(put, mvcc.Op{Put: d.put(d.key())}) }},
		{60, func(d draw) harness.Call { return callOf(remove, mvcc.Op{Delete: d.remove(d.key())}) }},
		{230, func(d draw) harness.Call { return callOf(txn, mvcc.Op{Txn: d.txn()}) }},
		{25, func(d draw) harness.Call { return d.grant(d.lease()) }},
		{20, func(d draw) harness.Call { return callOf(keepAlive, mvcc.Op{KeepAlive: &mvcc.Lease{ID: d.lease()}}) }},
		{15, func(d draw) harness.Call { return callOf(revoke, mvcc.Op{Revoke: &mvcc.Lease{ID: d.lease()}}) }},
		{10, func(d draw) harness.Call { return callOf(compact, mvcc.Op{Compact: d.oldest()}) }},
	}
}

type ask struct {
	share int
	call  func(draw) harness.Call
}

func drawMood(r *rand.Rand) mood {
	m, sum := mood{kept: int(between(r, 1, mostKept))}, 0
	for _, a := range asks() {
		sum += int(float64(a.share) * between(r, 0.25, 4))
		m.sums = append(m.sums, sum)
	}
	return m
}

// Operations of kv.
const (
	put     = "put"
	remove  = "delete"
	list    = "range"
	txn     = "txn"
	compact = "compact"
	watch   = "watch"
)

func kvEntry() harness.WorkloadEntry {
	return harness.WorkloadEntry{
		About: "transactions, ranges, the past, leases, compaction and watches of a few keys, in one mix",
		New: func(flags *flag.FlagSet) func(seed uint64) (harness.Workload, error) {
			keys := flags.Int("keys", 10, "keys in use at a time")
			return func(seed uint64) (harness.Workload, error) { return NewKV(*keys, seed) }
		},
	}
}

// NewKV returns the workload kv, with so many keys. What clients are after, and when, is drawn from the seed.
func NewKV(keys int, seed uint64) (harness.Workload, error) {
	if keys < 1 {
		return nil, fmt.Errorf("%d keys: at least 1", keys)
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
		{F: watch, ReadOnly: true, Lasting: true},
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

// callOf makes a call of an operation.
func callOf(f string, op mvcc.Op) harness.Call {
	value, err := json.Marshal(op)
	if err != nil {
		panic(err) // a struct of texts and numbers
	}
	return harness.Call{F: f, Value: value, ReadOnly: op.ReadOnly()}
}

// prefix is what all keys of kv begin with.
const prefix = "k"

func (w *storeMix) all() mvcc.Span { return mvcc.Prefix(prefix) }

// watchers is how many clients there are for each that watches.
const watchers = 3

// draw is the choice of one call.
type draw struct {
	*storeMix
	mood
	*rand.Rand
	harness.Turn
	last mvcc.Result // what somebody was answered last, as far as it tells of keys
	at   int64       // the newest revision that this client knows
}

// Next implements [harness.Workload].
func (w *storeMix) Next(r *rand.Rand, t harness.Turn) harness.Call {
	d := draw{storeMix: w, mood: w.moods[int(t.Elapsed/tideLength)%tides], Rand: r, Turn: t}
	if t.Last != nil {
		d.at = int64(t.Last.Answer.Stamp.Revision)
	}
	if seen, ok := t.Seen(""); ok {
		_ = json.Unmarshal(seen, &d.last) // an answer that was recorded
		for _, kv := range d.last.KVs {
			d.at = max(d.at, kv.Mod)
		}
	}
	if d.failed(watch) { // whoever waits for changes asks until a member answers, as one that comes back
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
	if edge := d.edge(); edge > 0 {
		return d.atEdge(edge)
	}
	if lease := d.lost(); lease > 0 {
		return d.grant(lease)
	}
	n := d.IntN(d.sums[len(d.sums)-1])
	return asks()[slices.IndexFunc(d.sums, func(sum int) bool { return n < sum })].call(d)
}

// CanaryRead implements [harness.CanaryReader].
func (w *storeMix) CanaryRead(*rand.Rand, harness.Turn) harness.Call {
	return callOf(list, mvcc.Op{Range: &mvcc.Range{Span: w.all()}})
}

// failed reports whether this client's last call was such an operation, and was not answered.
func (d draw) failed(f string) bool {
	return d.Last != nil && d.Last.Call.F == f && d.Last.Kind != history.OK
}

// oldest is a revision up to which the past may be forgotten: that of this client's last answer, perhaps its own
// change, or one of a while ago.
func (d draw) oldest() int64 {
	if d.IntN(2) == 0 && d.Last != nil {
		return max(1, int64(d.Last.Answer.Stamp.Revision))
	}
	return max(1, d.at-int64(d.IntN(d.kept)))
}

// edge is the revision up to which this client has just asked to forget the past; 0 if it has not.
func (d draw) edge() int64 {
	var op mvcc.Op
	if d.Last == nil || d.Last.Call.F != compact || json.Unmarshal(d.Last.Call.Value, &op) != nil {
		return 0
	}
	return op.Compact
}

// atEdge asks for the oldest revision that is left, for the one before it, which is not, or the one after.
func (d draw) atEdge(edge int64) harness.Call {
	at := max(1, edge+int64(d.IntN(3))-1)
	if d.IntN(3) == 0 {
		return callOf(list, mvcc.Op{Range: &mvcc.Range{Span: d.all(), Revision: at}})
	}
	return d.lasting(mvcc.Watch{Span: d.all(), From: at}, 0.05, 0.5)
}

func (d draw) key() string { return d.name(d.IntN(d.keys)) }

func (*storeMix) name(i int) string { return fmt.Sprintf("%s%02d", prefix, i) }

// value is one that nobody else writes.
func (d draw) value() string { return strconv.Itoa(d.Seq*maxWorkers + d.Worker + 1) }

// lease returns the number of one of the few leases in use at this time; the first client to ask is granted it. Each
// second, one is left to expire and a new one comes into use, so that leases begin and end at all times.
func (d draw) lease() int64 {
	const inUse = 4
	return int64(d.Elapsed/time.Second) + int64(d.IntN(inUse)) + 1
}

func (d draw) grant(lease int64) harness.Call {
	return callOf(grant, mvcc.Op{Grant: &mvcc.Lease{ID: lease, TTL: int64(2 + d.IntN(8))}})
}

// lost returns the lease that this client has just tried to use and was told is not there; 0 if there is none. Real
// clients ask for a lease then. If ours did not, most calls with leases would be refused, and test little.
func (d draw) lost() int64 {
	var op mvcc.Op
	var refusal harness.Refusal
	switch {
	case d.Last == nil || !errors.As(d.Last.Err, &refusal) || json.Unmarshal(d.Last.Call.Value, &op) != nil:
	case op.Put != nil && refusal.Reason == history.NoLease:
		return op.Put.Lease
	case op.KeepAlive != nil:
		return op.KeepAlive.ID
	}
	return 0
}

// span is a key, a part of them, or all.
func (d draw) span() mvcc.Span {
	switch d.IntN(4) {
	case 0:
		return mvcc.Span{Key: d.key()}
	case 1:
		from := d.IntN(d.keys)
		return mvcc.Span{Key: d.name(from), End: d.name(from + 1 + d.IntN(d.keys))}
	}
	return d.all()
}

// read reads the newest state, in the ways that there are.
func (d draw) read() *mvcc.Range {
	q := &mvcc.Range{Span: d.span()}
	switch d.IntN(10) {
	case 0:
		q.KeysOnly = true
	case 1:
		q.CountOnly = true
	case 2: // a page, as Kubernetes lists
		q.Limit = int64(1 + d.IntN(d.keys))
	case 3:
		q.Sort = []mvcc.Field{mvcc.ByKey, mvcc.ByVersion, mvcc.ByCreate, mvcc.ByMod}[d.IntN(4)]
		q.Descending = d.IntN(2) == 0
		q.Limit = int64(d.IntN(d.keys + 1))
	case 4:
		if d.at > 0 {
			bound := []*int64{&q.MinMod, &q.MaxMod, &q.MinCreate, &q.MaxCreate}[d.IntN(4)]
			*bound = max(1, d.at-int64(d.IntN(50)))
		}
	}
	return q
}

// past reads the state of a revision: the newest that is known, one that has passed, perhaps one that is forgotten, or
// one that has not come.
func (d draw) past() *mvcc.Range {
	q := &mvcc.Range{Span: d.span(), Revision: d.at}
	switch d.IntN(8) {
	case 0:
		q.Revision += int64(d.IntN(1000))
	case 1:
		q.Revision -= int64(d.IntN(2 * d.kept))
	case 2, 3, 4, 5:
		q.Revision -= int64(d.IntN(50))
	}
	q.Revision = max(1, q.Revision)
	if d.IntN(4) == 0 {
		q.Limit = int64(1 + d.IntN(d.keys)) // the next page of a list
	}
	return q
}

func (d draw) put(key string) *mvcc.Put {
	p := &mvcc.Put{Key: key, Value: d.value(), Prev: d.IntN(3) == 0}
	switch d.IntN(12) {
	case 0, 1, 2:
		p.Lease = d.lease()
	case 3:
		p.KeepLease = true
	case 4:
		p.KeepValue, p.Value = true, ""
	}
	return p
}

func (d draw) remove(key string) *mvcc.Delete {
	del := &mvcc.Delete{Span: mvcc.Span{Key: key}, Prev: d.IntN(3) == 0}
	if d.IntN(4) == 0 {
		del.Span = d.span()
	}
	return del
}

// seen is a key that somebody saw a moment ago, or one that is not known to be there.
func (d draw) seen() mvcc.KV {
	if kvs := d.last.KVs; len(kvs) > 0 {
		return kvs[d.IntN(len(kvs))]
	}
	return mvcc.KV{Key: d.key()}
}

// txn is a transaction: two thirds of them are what Kubernetes does to create, update and delete an object.
func (d draw) txn() *mvcc.Txn {
	if d.IntN(3) > 0 {
		known := d.seen()
		key := mvcc.Span{Key: known.Key}
		change := mvcc.Op{Put: &mvcc.Put{Key: known.Key, Value: d.value()}}
		if known.Mod > 0 && d.IntN(4) == 0 {
			change = mvcc.Op{Delete: &mvcc.Delete{Span: key}}
		}
		return &mvcc.Txn{
			If:   []mvcc.Compare{{Span: key, Field: mvcc.ByMod, Is: "=", Number: known.Mod}},
			Then: []mvcc.Op{change}, Else: []mvcc.Op{{Range: &mvcc.Range{Span: key}}},
		}
	}
	t := &mvcc.Txn{}
	for range d.IntN(3) {
		t.If = append(t.If, d.compare())
	}
	order := d.Perm(d.keys) // no key is written twice in a transaction: etcd refuses that
	t.Then = d.several(order[:len(order)/2+1], "")
	if d.IntN(2) == 0 {
		t.Else = d.several(order[len(order)/2:], "e")
	}
	if d.IntN(6) == 0 && len(order) > 2 {
		inner := mvcc.Txn{If: []mvcc.Compare{d.compare()}, Then: d.several(order[len(order)/2+1:], "n")}
		t.Then = append(t.Then, mvcc.Op{Txn: &inner})
	}
	return t
}

func (d draw) compare() mvcc.Compare {
	known := d.seen()
	c := mvcc.Compare{Span: mvcc.Span{Key: known.Key}, Is: []string{"=", "!", "<", ">"}[d.IntN(4)]}
	switch d.IntN(6) {
	case 0:
		c.Field, c.Value = mvcc.ByValue, known.Value
	case 1:
		c.Field, c.Number = mvcc.ByVersion, known.Version
	case 2:
		c.Field, c.Number = mvcc.ByCreate, known.Create
	case 3:
		c.Field, c.Number = mvcc.ByLease, known.Lease
	case 4: // of several keys at once
		c.Span, c.Field, c.Number = d.all(), mvcc.ByMod, known.Mod
	default:
		c.Field, c.Number = mvcc.ByMod, known.Mod
	}
	return c
}

// several are up to three operations, each on keys of its own. The mark keeps their values apart.
func (d draw) several(keys []int, mark string) (ops []mvcc.Op) {
	for i, k := range keys[:min(len(keys), 1+d.IntN(3))] {
		name := d.name(k)
		switch d.IntN(5) {
		case 0:
			ops = append(ops, mvcc.Op{Delete: &mvcc.Delete{Span: mvcc.Span{Key: name}, Prev: d.IntN(2) == 0}})
		case 1:
			ops = append(ops, mvcc.Op{Range: &mvcc.Range{Span: d.span()}})
		default:
			value := d.value() + "." + mark + strconv.Itoa(i)
			ops = append(ops, mvcc.Op{Put: &mvcc.Put{Key: name, Value: value, Prev: d.IntN(2) == 0}})
		}
	}
	return ops
}

// watch goes on where this client's last watch ended, or begins now, in the past, or in the future.
func (d draw) watch() harness.Call {
	w := mvcc.Watch{
		Span: d.span(), Prev: d.IntN(2) == 0, Progress: d.IntN(2) == 0, Fragment: d.IntN(4) == 0,
		Beside: max(0, d.IntN(8)-4), Slow: d.IntN(8) == 0,
	}
	if d.IntN(2) == 0 {
		w.Span = d.all()
	}
	switch d.IntN(8) {
	case 0:
		w.NoPut = true
	case 1:
		w.NoDelete = true
	}
	resume, newest := d.resume(), d.newest.Load()
	switch how := d.IntN(6); {
	case resume > 0 && d.IntN(2) == 0:
		w.From = resume
	case newest == 0 || how == 0: // now
	case how < 3: // in the future, near or far: members behind the others take longer to come to it
		w.From = newest + int64(between(d.Rand, 2, 20_000))
	case how < 5: // after what somebody has just read, maybe at another member
		w.From = newest + 1
	default: // in the past
		w.From = max(1, newest+1-int64(d.IntN(300)))
	}
	// Many are short, so that watches begin at all times, some outlast most faults, and a few go on for minutes, as those
	// of Kubernetes do.
	if d.IntN(10) == 0 {
		return d.lasting(w, 20, 300)
	}
	return d.lasting(w, 0.2, 20)
}

// lasting is a watch that goes on for some seconds, from least to most.
func (d draw) lasting(w mvcc.Watch, least, most float64) harness.Call {
	call := callOf(watch, mvcc.Op{Watch: &w})
	call.Timeout, call.Lasting = time.Duration(between(d.Rand, least, most)*float64(time.Second)), true
	return call
}

// resume is the revision after the last that this client's last watch has seen.
func (d draw) resume() int64 {
	if d.Last == nil || d.Last.Call.F != watch {
		return 0
	}
	var r mvcc.Result
	if json.Unmarshal(d.Last.Answer.Value, &r) != nil || r.Watched == nil {
		return 0
	}
	if r.Watched.Compacted > 0 {
		return r.Watched.Compacted
	}
	for _, b := range slices.Backward(r.Watched.Batches) {
		switch n := len(b.Events); {
		case b.Fragment:
		case n > 0: // the message may be of a later revision than the events that it had room for
			return b.Events[n-1].Mod + 1
		default:
			return b.Revision + 1
		}
	}
	return 0
}

// Final implements [harness.Finalizer].
func (w *storeMix) Final(int) []harness.Call {
	return []harness.Call{callOf(list, mvcc.Op{Range: &mvcc.Range{Span: w.all()}})}
}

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
