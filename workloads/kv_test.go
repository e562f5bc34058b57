package workloads

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
)

// memory is an in-memory store with revisions, whose watches get no events.
type memory struct{ mvcc.Store }

func (*memory) Close() error { return nil }

func (m *memory) Do(_ context.Context, op mvcc.Op) (mvcc.Result, history.Stamp, error) {
	if op.Watch != nil {
		return mvcc.Result{Watched: &mvcc.Watched{Created: m.Revision, Batches: []mvcc.Batch{{Revision: m.Revision}}}}, history.Stamp{}, nil
	}
	if op.Put == nil && op.Delete == nil && op.Range == nil && op.Txn == nil {
		return mvcc.Result{}, history.Stamp{Revision: uint64(m.Revision)}, nil
	}
	r, err := m.Apply(op)
	if errors.Is(err, mvcc.ErrNoKey) {
		err = target.Refusal{Reason: history.NoKey}
	}
	return r, history.Stamp{Revision: uint64(m.Revision)}, err
}

func (m *memory) ReadAll(_ context.Context, keys []string) (all []mvcc.KV, _ history.Stamp, _ error) {
	for _, key := range keys {
		kv, _ := m.Get(key)
		kv.Key = key
		all = append(all, kv)
	}
	return all, history.Stamp{Revision: uint64(m.Revision)}, nil
}

func (m *memory) WriteAll(_ context.Context, read []mvcc.KV, values map[string]string) (history.Stamp, error) {
	for _, kv := range read {
		if now, _ := m.Get(kv.Key); now.Mod != kv.Mod {
			return history.Stamp{}, target.Refusal{Reason: history.Conflict}
		}
	}
	for key, value := range values {
		if _, err := m.Apply(mvcc.Op{Put: &mvcc.Put{Key: key, Value: value}}); err != nil {
			return history.Stamp{}, err
		}
	}
	return history.Stamp{Revision: uint64(m.Revision)}, nil
}

// played makes a workload's calls sequentially, and returns how often each operation succeeded.
func played(t *testing.T, w workload.Workload, calls int) (done map[string]int, all []workload.Call) {
	r := rand.New(rand.NewPCG(1, 2))
	c := &memory{mvcc.Store{Revision: 1}}
	last := map[int]*workload.Outcome{}
	seen := map[string]json.RawMessage{}
	done = map[string]int{}
	for n := range calls {
		turn := workload.Turn{
			Worker: n % 7, Rank: n % 7, Seq: n / 7, Calls: n, Elapsed: time.Duration(n) * time.Millisecond, Last: last[n%7],
			Seen: func(key string) (json.RawMessage, bool) { v, ok := seen[key]; return v, ok },
		}
		seed := r.Uint64()
		call := w.Next(rand.New(rand.NewPCG(seed, 1)), turn)
		require.Equal(t, call, w.Next(rand.New(rand.NewPCG(seed, 1)), turn), "Next is pure")
		answer, err := w.Invoke(t.Context(), c, call)
		if refusal := (target.Refusal{}); errors.As(err, &refusal) {
			continue
		}
		require.NoError(t, err)
		require.True(t, len(answer.Value) == 0 || json.Valid(answer.Value))
		done[call.F]++
		seen[call.Key] = answer.Value
		last[n%7] = &workload.Outcome{Call: call, Kind: history.OK, Answer: answer}
		all = append(all, call)
	}
	for _, call := range w.(workload.Finalizer).Final(calls) {
		require.True(t, call.ReadOnly)
		_, err := w.Invoke(t.Context(), c, call)
		require.NoError(t, err)
	}
	for _, o := range w.(workload.OperationLister).Operations() {
		require.Positive(t, done[o.F], "%s never came", o.F)
	}
	return done, all
}

// The operation mix changes over time, and is determined by the seed.
func TestKVVariesItsOperationMix(t *testing.T) {
	deletes := func(seed uint64, elapsed time.Duration) (n int) {
		w, err := NewKV(6, seed)
		require.NoError(t, err)
		r := rand.New(rand.NewPCG(3, 4))
		turn := workload.Turn{Elapsed: elapsed, Seen: func(string) (json.RawMessage, bool) { return nil, false }}
		for range 2000 {
			if w.Next(r, turn).F == remove {
				n++
			}
		}
		return n
	}
	var counts []int
	for i := range 12 {
		counts = append(counts, deletes(1, time.Duration(i)*periodLength))
	}
	require.Greater(t, slices.Max(counts), 4*slices.Min(counts))
	require.Equal(t, counts[0], deletes(1, 0))
	require.NotEqual(t, counts[0], deletes(2, 0))
}

func TestKVMixesAll(t *testing.T) {
	if testing.Short() {
		t.Skip("slow under the race detector")
	}
	w, err := NewKV(6, 1)
	require.NoError(t, err)
	done, calls := played(t, w, 20_000)
	require.Greater(t, done[watch], 2000, "one client in five watches")
	var q struct{ limited, sorted, past, bounded, nested, resumed, edge int }
	forgotten := map[int64]bool{}
	written := map[string]bool{}
	for _, call := range calls {
		var op mvcc.Op
		require.NoError(t, json.Unmarshal(call.Value, &op))
		require.Equal(t, op.ReadOnly(), call.ReadOnly)
		switch {
		case op.Put != nil && op.Put.Value != "":
			require.False(t, written[op.Put.Value], "values are unique")
			written[op.Put.Value] = true
		case op.Range != nil:
			for _, one := range []struct {
				is    bool
				count *int
			}{
				{op.Range.Limit > 0, &q.limited}, {op.Range.Sort != "", &q.sorted}, {op.Range.Revision > 0, &q.past},
				{op.Range.MinMod+op.Range.MaxMod+op.Range.MinCreate+op.Range.MaxCreate > 0, &q.bounded},
			} {
				if one.is {
					*one.count++
				}
			}
		case op.Txn != nil:
			for _, inner := range op.Txn.Then {
				if inner.Txn != nil {
					q.nested++
				}
			}
		case op.Watch != nil:
			require.True(t, call.Lasting)
			if op.Watch.From > 0 {
				q.resumed++
			}
			if forgotten[op.Watch.From] {
				q.edge++
			}
		case op.Compact > 0:
			forgotten[op.Compact] = true
		}
	}
	for name, n := range map[string]int{
		"limits": q.limited, "sorts": q.sorted, "the past": q.past, "bounds": q.bounded, "nested": q.nested,
		"resumed": q.resumed, "watches from the oldest revision": q.edge,
	} {
		require.Greater(t, n, 10, name)
	}
	_, err = NewKV(0, 1)
	require.ErrorContains(t, err, "keys must be at least 1, and at most 1000000, got 0")
	_, err = w.Invoke(t.Context(), noKV{}, workload.Call{})
	require.ErrorIs(t, err, target.ErrNotApplied)
}

// Beside other workloads, no request covers one of their keys or leases. Alone, some cover the whole key space.
func TestKVKeepsToItsKeys(t *testing.T) {
	var spans func(op mvcc.Op) []mvcc.Span
	spans = func(op mvcc.Op) (all []mvcc.Span) {
		switch {
		case op.Put != nil:
			require.Less(t, op.Put.Lease, int64(1<<48))
			return []mvcc.Span{{Key: op.Put.Key}}
		case op.Delete != nil:
			return []mvcc.Span{op.Delete.Span}
		case op.Range != nil:
			return []mvcc.Span{op.Range.Span}
		case op.Watch != nil:
			return []mvcc.Span{op.Watch.Span}
		case op.Txn != nil:
			for _, c := range op.Txn.If {
				all = append(all, c.Span)
			}
			for _, inner := range slices.Concat(op.Txn.Then, op.Txn.Else) {
				all = append(all, spans(inner)...)
			}
		case op.Compact == 0:
			require.Less(t, cmp.Or(op.Grant, op.KeepAlive, op.Revoke, op.TimeToLive).ID, int64(1<<48))
		}
		return all
	}
	for _, alone := range []bool{false, true} {
		w, err := NewKV(6, 1)
		require.NoError(t, err)
		r, foreign := rand.New(rand.NewPCG(1, 2)), false
		turn := workload.Turn{Alone: alone, Seen: func(string) (json.RawMessage, bool) { return nil, false }}
		for turn.Rank = range 5000 {
			var op mvcc.Op
			require.NoError(t, json.Unmarshal(w.Next(r, turn).Value, &op))
			foreign = foreign || slices.ContainsFunc(spans(op), func(s mvcc.Span) bool {
				return s != mvcc.Span{} && s.Key < "{" // the character after z
			})
		}
		require.Equal(t, alone, foreign)
	}
}

// Under a light load, too, leases are granted in every part of a run, and most calls find the lease that they name.
func TestKVKeepsLeasesInUse(t *testing.T) {
	if testing.Short() {
		t.Skip("slow under the race detector")
	}
	const perSecond, seconds, part = 200, 30, 3
	for seed := range uint64(20) {
		w, err := NewKV(3, seed)
		require.NoError(t, err)
		r := rand.New(rand.NewPCG(seed, 1))
		turn := workload.Turn{Seen: func(string) (json.RawMessage, bool) { return nil, false }}
		there, grantedIn, found := map[int64]bool{}, map[int]bool{}, map[bool]int{}
		for n := range perSecond * seconds {
			turn.Elapsed = time.Duration(n) * time.Second / perSecond
			turn.Last = &workload.Outcome{Call: w.Next(r, turn), Kind: history.OK}
			var op mvcc.Op
			require.NoError(t, json.Unmarshal(turn.Last.Call.Value, &op))
			switch {
			case op.Grant != nil && !there[op.Grant.ID]:
				there[op.Grant.ID], grantedIn[n/perSecond/part] = true, true
			case op.Revoke != nil:
				delete(there, op.Revoke.ID)
			case op.Put != nil && op.Put.Lease > 0:
				found[there[op.Put.Lease]]++
				if !there[op.Put.Lease] {
					turn.Last.Kind, turn.Last.Err = history.Fail, target.Refusal{Reason: history.NoLease}
				}
			}
		}
		require.Len(t, grantedIn, seconds/part, "seed %d", seed)
		require.Greater(t, found[true], 2*found[false], "seed %d", seed)
	}
}

// generated returns the operations that a client chooses in many tries of one turn.
func generated(t *testing.T, w workload.Workload, turn workload.Turn) (ops []mvcc.Op) {
	r := rand.New(rand.NewPCG(3, 4))
	turn.Seen = func(string) (json.RawMessage, bool) { return nil, false }
	for range 3000 {
		var op mvcc.Op
		require.NoError(t, json.Unmarshal(w.Next(r, turn).Value, &op))
		ops = append(ops, op)
	}
	return ops
}

func TestKVSparesPeriodsFromCompaction(t *testing.T) {
	if testing.Short() {
		t.Skip("slow under the race detector")
	}
	for seed := range uint64(4) {
		w, err := NewKV(6, seed)
		require.NoError(t, err)
		var spared []int
		for i := range 6 {
			ops := generated(t, w, workload.Turn{Elapsed: time.Duration(i) * periodLength})
			if !slices.ContainsFunc(ops, func(op mvcc.Op) bool { return op.Compact != 0 }) {
				spared = append(spared, i)
			}
		}
		require.Contains(t, [][]int{{2, 3}, {4, 5}}, spared)
	}
}

func TestKVAsksForTheOldestRevisionAfterAnOutage(t *testing.T) {
	w, err := NewKV(6, 1)
	require.NoError(t, err)
	store := &memory{mvcc.Store{Revision: 90_000}}
	for _, call := range []workload.Call{readAll(), callOf(mvcc.Op{Compact: 5000}), callOf(mvcc.Op{Compact: 95_000})} {
		_, err := w.Invoke(t.Context(), store, call)
		require.NoError(t, err)
	}
	asks := func(last workload.Outcome) bool {
		last.Call = readAll()
		return slices.ContainsFunc(generated(t, w, workload.Turn{Last: &last}), func(op mvcc.Op) bool {
			return op.Watch != nil && op.Watch.From == 5000
		})
	}
	require.True(t, asks(workload.Outcome{Kind: history.Info, Err: context.DeadlineExceeded}))
	require.False(t, asks(workload.Outcome{Kind: history.Fail, Err: target.Refusal{Reason: history.NoKey}}))
	require.False(t, asks(workload.Outcome{Kind: history.OK}))
}

// A canary's write is marked as read-only, so that it fails if it times out. It must therefore never change anything.
func TestNoOpWritesChangeNothing(t *testing.T) {
	w, err := NewKV(3, 1)
	require.NoError(t, err)
	r, store := rand.New(rand.NewPCG(1, 1)), mvcc.Holding(1, nil)
	kinds := map[string]bool{}
	for seq := range 1000 {
		turn := workload.Turn{Seq: seq, Seen: func(string) (json.RawMessage, bool) { return nil, false }}
		_, _ = store.Apply(w.(*storeMix).newGenerator(r, turn).Put()) // some are flawed

		call := w.(*storeMix).NoOpWrite(r, turn)
		var op mvcc.Op
		require.NoError(t, json.Unmarshal(call.Value, &op))
		require.True(t, call.ReadOnly)
		require.False(t, op.ReadOnly(), "a server takes it for a write")
		before := store.Revision
		_, err := store.Apply(op)
		require.NoError(t, err)
		require.Equal(t, before, store.Revision)
		kinds[call.F] = true
	}
	require.Equal(t, map[string]bool{txn: true, remove: true}, kinds)
}
