package replay

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// written builds a history from calls.
func written(t require.TestingT, calls []Call) *history.History {
	type event struct {
		at time.Duration
		history.Event
	}
	var events []event
	for p, c := range calls {
		asked, err := json.Marshal(c.Op)
		require.NoError(t, err)
		f := "change"
		if c.Op.ReadOnly() {
			f = "look"
		}
		e := history.Event{At: c.Begin, Process: p, Kind: history.Invoke, F: f, Node: c.Node, Value: asked}
		events = append(events, event{c.Begin, e})
		if c.Kind == history.Info {
			continue // the history ends before the call does
		}
		e.At, e.Kind, e.Err, e.Stamp.Revision = c.End, c.Kind, c.Err, uint64(c.Revision)
		e.Value, err = json.Marshal(c.Result)
		require.NoError(t, err)
		events = append(events, event{c.End, e})
	}
	slices.SortStableFunc(events, func(a, b event) int { return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.Kind, b.Kind)) })
	h := &history.History{}
	for _, e := range events {
		require.NoError(t, h.Append(e.Event))
	}
	return h
}

// Change is the effect of one revision.
type Change struct {
	Revision int64
	Events   mvcc.Events // sorted by key, each with the previous value
	// By is the call that made it; its Index is -1 if a lease ended, or if another workload made it.
	By Call
	// Unsure reports that the change has another possible explanation.
	Unsure bool
}

// listing is a replay with its calls and changes. Changes[i] made revision i+2.
type listing struct {
	*Replay
	Calls   []Call
	Changes []Change
}

func (r *Replay) expanded() *listing {
	l := &listing{Replay: r, Calls: proof(r.calls...)}
	for _, c := range r.changes {
		l.Changes = append(l.Changes, Change{Revision: c.Revision, Events: c.Events, By: c.By.expanded(), Unsure: c.Unsure})
	}
	return l
}

func replayOf(t require.TestingT, calls []Call) *listing {
	r, err := Check(context.Background(), written(t, calls), nil)
	require.NoError(t, err)
	return r.expanded()
}

// indexOf returns the input of a replay. It copies the requests and results, which tests go on to change.
func indexOf(calls []Call) *index {
	in := &index{}
	for _, c := range calls {
		in.own = append(in.own, c.compact())
	}
	return in
}

func (c Call) compact() call {
	return call{
		Index: c.Index, Process: int32(c.Process), Node: c.Node, Begin: c.Begin, End: c.End, Kind: c.Kind,
		Op: &c.Op, Result: &c.Result, Revision: c.Revision, Err: c.Err,
	}
}

func (c Call) ordered() bool       { return c.compact().ordered() }
func (c Call) readRevision() int64 { return c.compact().readRevision() }

func replay(ctx context.Context, calls []Call, run conditions) *listing {
	return decide(ctx, indexOf(calls), run).expanded()
}

func replayWith(ctx context.Context, calls []Call, run conditions, s strategy) *listing {
	return attempt(ctx, indexOf(calls), run, s).expanded()
}

// simulated is a correct store and the calls that its clients record.
type simulated struct {
	*rand.Rand
	store mvcc.Store
	past  []*mvcc.Store
	calls []Call
	keys  int
	now   time.Duration
	ended map[int64]time.Duration // expiry time of each existing lease
	// outlived plants a bug: keys survive the revocation of their lease.
	outlived bool
	// foreign is the probability that another workload creates a revision before a call, and of each further one.
	foreign float64
}

func simulate(seed uint64, keys, calls int, doubt float64) *simulated {
	s := &simulated{Rand: rand.New(rand.NewPCG(seed, 3)), keys: keys, ended: map[int64]time.Duration{}}
	s.run(calls, doubt)
	return s
}

func (s *simulated) run(calls int, doubt float64) {
	s.store.Revision = firstRevision
	s.past = []*mvcc.Store{s.store.Clone(), s.store.Clone()}
	type late struct {
		at time.Duration
		op mvcc.Op
	}
	var lost []late
	for i := range calls {
		s.now += time.Duration(s.IntN(10)) * time.Millisecond
		for len(lost) > 0 && lost[0].at <= s.now {
			s.apply(lost[0].op)
			lost = lost[1:]
		}
		for s.foreign > 0 && s.Float64() < s.foreign {
			s.store.Revision++
			s.remember()
		}
		if s.IntN(40) == 0 {
			s.endLease()
		}
		c := Call{Node: fmt.Sprint("n", 1+s.IntN(3)), Begin: s.now, Op: s.op(i), Kind: history.OK}
		if !c.Op.ReadOnly() && c.Op.Grant == nil && s.Float64() < doubt {
			c.Kind, c.End = history.Info, history.Never
			if s.IntN(2) == 0 {
				lost = append(lost, late{s.now + time.Duration(s.IntN(60))*time.Millisecond, c.Op})
				slices.SortStableFunc(lost, func(a, b late) int { return cmp.Compare(a.at, b.at) })
			}
			s.calls = append(s.calls, c)
			continue
		}
		s.now += time.Duration(s.IntN(3)) * time.Millisecond
		if q := c.Op.Range; q != nil && q.Revision > 0 {
			c.Result, _ = s.past[q.Revision].Apply(c.Op)
		} else {
			var err error
			if c.Result, err = s.apply(c.Op); err != nil {
				c.Kind, c.Err = history.Fail, err.Error()
			}
		}
		c.Revision = s.store.Revision
		c.End = s.now + time.Duration(s.IntN(20))*time.Millisecond
		s.calls = append(s.calls, c)
	}
}

func (s *simulated) apply(op mvcc.Op) (mvcc.Result, error) {
	switch {
	case op.Grant != nil:
		if _, taken := s.ended[op.Grant.ID]; taken {
			return mvcc.Result{}, errors.New(history.Taken)
		}
		s.ended[op.Grant.ID] = s.now + time.Duration(op.Grant.TTL)*time.Second
		return mvcc.Result{}, nil
	case op.Revoke != nil:
		if _, ok := s.ended[op.Revoke.ID]; !ok {
			return mvcc.Result{}, errors.New(history.NoLease)
		}
		delete(s.ended, op.Revoke.ID)
		if !s.outlived {
			s.store.End(op.Revoke.ID)
		}
		s.remember()
		return mvcc.Result{}, nil
	case !s.granted(op):
		return mvcc.Result{}, errors.New(history.NoLease)
	}
	r, err := s.store.Apply(op)
	s.remember()
	return r, err
}

func (s *simulated) remember() {
	if int64(len(s.past)) == s.store.Revision {
		s.past = append(s.past, s.store.Clone())
	}
}

// granted reports whether all leases to which op attaches keys exist.
func (s *simulated) granted(op mvcc.Op) bool {
	if op.Put != nil && op.Put.Lease > 0 {
		_, ok := s.ended[op.Put.Lease]
		return ok
	}
	if op.Txn == nil {
		return true
	}
	taken, _ := s.store.Apply(mvcc.Op{Txn: &mvcc.Txn{If: op.Txn.If}})
	return !slices.ContainsFunc(branch(op.Txn, taken), func(inner mvcc.Op) bool { return !s.granted(inner) })
}

// endLease expires a lease whose TTL has passed.
func (s *simulated) endLease() {
	for id := range int64(4) {
		if at, ok := s.ended[id]; ok && at < s.now {
			delete(s.ended, id)
			if !s.outlived {
				s.store.End(id)
			}
			s.remember()
			return
		}
	}
}

func (s *simulated) op(i int) mvcc.Op {
	key := mvcc.Span{Key: fmt.Sprint("k", s.IntN(s.keys))}
	all := mvcc.Prefix("k")
	put := func() mvcc.Op {
		p := &mvcc.Put{Key: key.Key, Value: fmt.Sprint(i), Prev: s.IntN(2) == 0}
		if s.IntN(4) == 0 {
			p.Lease = int64(1 + s.IntN(3))
		}
		return mvcc.Op{Put: p}
	}
	switch s.IntN(12) {
	case 0, 1, 2:
		return put()
	case 3:
		return mvcc.Op{Delete: &mvcc.Delete{Span: key}}
	case 4:
		return mvcc.Op{Delete: &mvcc.Delete{Span: all, Prev: true}}
	case 5, 6:
		now, _ := s.store.Get(key.Key)
		return mvcc.Op{Txn: &mvcc.Txn{
			If:   []mvcc.Compare{{Span: key, Field: mvcc.ByMod, Is: "=", Number: now.Mod - int64(s.IntN(2))}},
			Then: []mvcc.Op{put(), {Range: &mvcc.Range{Span: all}}}, Else: []mvcc.Op{{Range: &mvcc.Range{Span: key}}},
		}}
	case 7:
		return mvcc.Op{Grant: &mvcc.Lease{ID: int64(1 + s.IntN(3)), TTL: 1}}
	case 8:
		return mvcc.Op{Revoke: &mvcc.Lease{ID: int64(1 + s.IntN(3))}}
	case 9:
		return mvcc.Op{Range: &mvcc.Range{Span: all, Revision: int64(1 + s.IntN(int(s.store.Revision)))}}
	}
	return mvcc.Op{Range: &mvcc.Range{Span: all, Limit: int64(s.IntN(3)), Sort: []mvcc.Field{"", mvcc.ByVersion}[s.IntN(2)]}}
}

// The answers and watches of a correct store are accepted, whichever calls are indeterminate.
func TestCorrectStoresAreAccepted(t *testing.T) {
	indeterminate, worlds := 0, 0
	for seed := range uint64(600) {
		s := simulate(seed, 1+int(seed%4), 300, 0.15)
		r := replayOf(t, s.calls)
		if r.Found != nil {
			t.Fatalf("seed %d: %s", seed, r.Found.Why)
		}
		require.Empty(t, r.Undecided, "seed %d", seed)
		require.NotEmpty(t, r.Changes)
		indeterminate, worlds = indeterminate+r.Indeterminate, max(worlds, r.Worlds)
	}
	require.Greater(t, indeterminate, 1000)
	t.Logf("%d changes in doubt were made; %d worlds at the most", indeterminate, worlds)
}

// A key that outlives its lease is found once a client has revoked that lease.
func TestKeysOutliveALease(t *testing.T) {
	found := 0
	for seed := range uint64(50) {
		s := &simulated{Rand: rand.New(rand.NewPCG(seed, 3)), keys: 6, ended: map[int64]time.Duration{}, outlived: true}
		s.run(600, 0.1)
		r := replayOf(t, s.calls)
		if r.Found == nil {
			continue // no lease had keys when it was revoked
		}
		found++
		require.Equal(t, keyOutlivedLease, r.Found.Variant)
		require.GreaterOrEqual(t, len(r.Found.Calls), 2, "who put it there, and who ended the lease")
	}
	require.Greater(t, found, 40)
}

// oracle decides by exhaustive search, without the evidence that the replay uses.
func oracle(calls []Call) bool {
	last := int64(firstRevision)
	for _, c := range calls {
		if c.ordered() {
			last = max(last, c.Revision)
		}
	}
	known := func(at int64) time.Duration {
		first := history.Never
		for _, c := range calls {
			if c.ordered() && c.Revision >= at {
				first = min(first, c.End)
			}
		}
		return first
	}
	if countMakers(calls, firstRevision) > 0 ||
		slices.ContainsFunc(calls, func(c Call) bool { return c.ordered() && c.readRevision() > c.Revision }) {
		return false
	}
	for _, a := range calls { // real time
		for _, b := range calls {
			if a.ordered() && b.ordered() && a.End < b.Begin &&
				(b.Revision < a.Revision || b.Op.Changes(b.Result) && b.Revision == a.Revision) {
				return false
			}
		}
	}
	var try func(at int64, s *mvcc.Store, used map[int]bool) bool
	try = func(at int64, s *mvcc.Store, used map[int]bool) bool {
		for _, c := range calls {
			if c.ordered() && !c.Op.Changes(c.Result) && c.readRevision() == at {
				if want, err := s.Clone().Apply(c.Op); err != nil || want.Differs(c.Op, c.Result) != "" {
					return false
				}
			}
		}
		if at == last {
			return true
		}
		for _, c := range calls {
			if c.ordered() && c.Op.Changes(c.Result) && c.Revision == at+1 {
				next := s.Clone()
				want, err := next.Apply(c.Op)
				if err != nil || next.Revision != at+1 || want.Differs(c.Op, c.Result) != "" {
					return false
				}
				return countMakers(calls, at+1) == 1 && try(at+1, next, used)
			}
		}
		for i, c := range calls {
			if c.Kind != history.Info || used[i] || c.Begin > known(at+1) {
				continue
			}
			next := s.Clone()
			if _, err := next.Apply(c.Op); err != nil || next.Revision != at+1 {
				continue
			}
			used[i] = true
			if try(at+1, next, used) {
				return true
			}
			delete(used, i)
		}
		return false
	}
	return try(firstRevision, &mvcc.Store{Revision: firstRevision}, map[int]bool{})
}

func countMakers(calls []Call, at int64) (n int) {
	for _, c := range calls {
		if c.ordered() && c.Op.Changes(c.Result) && c.Revision == at {
			n++
		}
	}
	return n
}

var histories = flag.Uint64("replay.histories", 20_000, "small histories on which the replay is held against the oracle")

// The replay agrees with exhaustive search on small histories, many of them corrupted.
func TestAgreesWithTheOracle(t *testing.T) {
	valid, invalid := 0, 0
	for seed := range *histories {
		r := rand.New(rand.NewPCG(seed, 8))
		s := simulate(seed, 1+r.IntN(2), 4+r.IntN(6), 0.4)
		calls := slices.DeleteFunc(s.calls, func(c Call) bool { return c.Op.Revoke != nil || c.Op.Grant != nil || underLease(c.Op) })
		if r.IntN(2) == 0 {
			spoil(r, calls)
		}
		want := oracle(calls)
		got := replay(t.Context(), calls, conditions{})
		require.Empty(t, got.Undecided)
		if want != (got.Found == nil) {
			why := ""
			if got.Found != nil {
				why = got.Found.Why
			}
			for _, c := range calls {
				t.Logf("%v..%v %v %s -> %+v revision %d", c.Begin, c.End, c.Kind, c.Op, c.Result, c.Revision)
			}
			t.Fatalf("seed %d: the oracle says %t; found %q", seed, want, why)
		}
		if want {
			valid++
		} else {
			invalid++
		}
	}
	require.Greater(t, valid, int(*histories/10))
	require.Greater(t, invalid, int(*histories/10))
}

func underLease(op mvcc.Op) bool {
	return op.Put != nil && op.Put.Lease > 0 || op.Txn != nil && slices.ContainsFunc(op.Txn.Then, underLease)
}

// spoil corrupts one answer.
func spoil(r *rand.Rand, calls []Call) {
	for range 10 {
		if len(calls) == 0 {
			return
		}
		c := &calls[r.IntN(len(calls))]
		if !c.ordered() {
			continue
		}
		switch r.IntN(4) {
		case 0:
			c.Revision = max(1, c.Revision+int64(r.IntN(3))-1)
		case 1:
			if len(c.Result.KVs) > 0 {
				c.Result.KVs = slices.Clone(c.Result.KVs)
				kv := &c.Result.KVs[r.IntN(len(c.Result.KVs))]
				[]func(){
					func() { kv.Value += "?" }, func() { kv.Version++ }, func() { kv.Mod-- }, func() { kv.Create-- },
				}[r.IntN(4)]()
			}
		case 2:
			if len(c.Result.KVs) > 0 {
				c.Result.KVs = c.Result.KVs[1:]
			}
		case 3:
			c.Kind, c.End = history.Info, history.Never
			if c.Op.ReadOnly() {
				c.Kind, c.End = history.Fail, c.Begin
			}
		}
		return
	}
}

// put returns an acknowledged put that created a revision.
func put(key, value string, revision int64, at time.Duration) Call {
	return Call{
		Node: "n1", Begin: at, End: at + time.Millisecond, Kind: history.OK, Revision: revision,
		Op: mvcc.Op{Put: &mvcc.Put{Key: key, Value: value}},
	}
}

// read returns a successful read of a key. mod is 0 if the key was absent.
func read(key, value string, mod, revision int64, at time.Duration) Call {
	c := Call{
		Node: "n2", Begin: at, End: at + time.Millisecond, Kind: history.OK, Revision: revision,
		Op: mvcc.Op{Range: &mvcc.Range{Key: key}},
	}
	if mod > 0 {
		c.Result = mvcc.Result{KVs: mvcc.KVs{{Key: key, Value: value, Create: mod, Mod: mod, Version: 1}}, Count: 1}
	}
	return c
}

func TestSmallHistories(t *testing.T) {
	const s = time.Second
	inDoubt := func(at time.Duration, op mvcc.Op) Call {
		return Call{Node: "n1", Begin: at, End: history.Never, Kind: history.Info, Op: op}
	}
	// It is unknown which of many puts took effect, and whether a comparison with its value held.
	amidDoubts := func(puts int) (calls []Call) {
		for i := range puts {
			calls = append(calls, inDoubt(time.Duration(i), mvcc.Op{Put: &mvcc.Put{Key: "a", Value: fmt.Sprint(i)}}))
		}
		calls = append(calls, inDoubt(s, mvcc.Op{Txn: &mvcc.Txn{
			If:   []mvcc.Compare{{Key: "a", Field: mvcc.ByValue, Is: "!", Value: "x"}},
			Then: []mvcc.Op{{Put: &mvcc.Put{Key: "b", Value: "t"}}},
		}}))
		return append(calls, read("b", "t", 3, 3, 2*s))
	}
	later := func(revision int64, at time.Duration) Call {
		c := read("a", "", 0, 0, at)
		c.Op.Range.Revision, c.Kind, c.Err = revision, history.Fail, history.FutureRevision
		return c
	}
	asked := func(then ...mvcc.Op) Call {
		c := read("a", "", 0, 2, 2*s)
		c.Op = mvcc.Op{Txn: &mvcc.Txn{Then: then, If: []mvcc.Compare{{Key: "a", Field: mvcc.ByMod, Is: "="}}}}
		return c
	}
	grant := func(revision int64, at time.Duration) Call {
		c := read("a", "", 0, revision, at)
		c.Op = mvcc.Op{Grant: &mvcc.Lease{ID: 1, TTL: 5}}
		return c
	}
	leased := put("a", "1", 2, s)
	leased.Op.Put.Lease = 1
	held := read("a", "1", 2, 2, 9*s)
	held.Result.KVs[0].Lease = 1
	bent := []history.Fault{{Began: s, Impact: history.Impact{Clock: []string{"n1"}}}}
	for _, c := range []struct {
		name   string
		calls  []Call
		faults []history.Fault
		want   string
	}{
		{name: "a comparison with one of 15 values", calls: amidDoubts(15)},
		{name: "a comparison with one of 16 values", calls: amidDoubts(16)},
		{name: "a revision to come", calls: []Call{put("a", "1", 2, s), later(3, 2*s)}},
		{name: "a revision that was there is said to come", calls: []Call{put("a", "1", 2, s), later(2, 2*s)},
			want: "refused-future-revision 1s 2s"},
		{name: "... while it was made", calls: []Call{put("a", "1", 2, s), later(2, s)}},
		{name: "a transaction that asks nobody", calls: []Call{put("a", "1", 2, 0), put("a", "2", 3, s), asked()}},
		{name: "a transaction that reads", calls: []Call{put("a", "1", 2, 0), put("a", "2", 3, s),
			asked(mvcc.Op{Range: &mvcc.Range{Span: mvcc.Span{Key: "b"}}})}, want: "stale 1s 2s"},
		{name: "a lease that runs out in time", calls: []Call{grant(1, 0), leased, read("a", "", 0, 3, 6*s)}},
		{name: "a lease that runs out too soon", calls: []Call{grant(1, 0), leased, read("a", "", 0, 3, 2*s)},
			want: "revision-unexplained 2s"},
		{name: "... by a clock that is fast", calls: []Call{grant(1, 0), leased, read("a", "", 0, 3, 2*s)}, faults: bent},
		{name: "a lease that is granted again", calls: []Call{grant(1, 0), leased, read("a", "", 0, 3, 6*s), grant(3, 7*s)}},
		{name: "a lease that ran out, and its key is there", calls: []Call{grant(1, 0), leased, grant(2, 7*s), held},
			want: "key-outlived-lease 7s"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := replay(t.Context(), c.calls, conditions{faults: c.faults})
			require.Empty(t, r.Undecided)
			if c.want == "" {
				require.Nil(t, r.Found, "%+v", r.Found)
				return
			}
			require.NotNil(t, r.Found)
			requireFinding(t, c.want, r.Found)
			require.NotEmpty(t, r.Found.Calls)
		})
	}
}

// The search respects its deadline when very many indeterminate writes could explain a revision.
func TestReplayRespectsDeadline(t *testing.T) {
	var calls []Call
	for i := range 3000 {
		c := Call{Begin: time.Duration(i), End: history.Never, Kind: history.Info}
		c.Op.Put = &mvcc.Put{Key: fmt.Sprint("k", i%50), Value: fmt.Sprint(i), Lease: int64(i)}
		calls = append(calls, c)
	}
	calls = append(calls, put("a", "1", 2000, time.Second))
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	r := replay(ctx, calls, conditions{})
	require.Nil(t, r.Found)
	require.NotEmpty(t, r.Undecided)
}
