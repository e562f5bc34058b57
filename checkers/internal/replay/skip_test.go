package replay

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// burst returns a history of a correct store with a stretch in which all writes took effect but none was answered. A
// read of all keys follows.
func burst(seed uint64) (calls []Call, after int) {
	s := simulate(seed, 8, 400, 0)
	for i, c := range s.calls {
		switch {
		case i < 100 || i >= 260:
		case c.Op.ReadOnly():
			c.Kind = history.Fail
		default:
			c.Kind, c.End, c.Result, c.Revision = history.Info, history.Never, mvcc.Result{}, 0
		}
		if i == 260 {
			after = len(calls)
			revision := s.calls[i-1].Revision
			r, _ := s.past[revision].Apply(mvcc.Op{Range: &mvcc.Range{Span: mvcc.Prefix("k")}})
			at := c.Begin
			calls = append(calls, Call{
				Node: "n1", Begin: at, End: at, Kind: history.OK, Op: mvcc.Op{Range: &mvcc.Range{Span: mvcc.Prefix("k")}}, Result: r,
				Revision: revision,
			})
		}
		calls = append(calls, c)
	}
	return calls, after
}

// If the order of some writes cannot be determined, the replay resumes at the next read of all keys, provided that its
// answer is possible.
func TestUnknownOrderIsSkipped(t *testing.T) {
	skipped, spoiled := 0, 0
	for seed := range uint64(8) {
		calls, after := burst(seed)
		r := replayWith(t.Context(), calls, conditions{}, strategy{})
		require.Nil(t, r.Found, "seed %d: %+v", seed, r.Found)
		require.Empty(t, r.Undecided)
		require.Zero(t, replay(t.Context(), calls, conditions{}).Skipped, "a beam decides seed %d", seed)
		if r.Skipped == 0 {
			continue
		}
		skipped++
		require.Less(t, r.Skipped, int64(200))
		kvs := calls[after].Result.KVs
		if len(kvs) == 0 {
			continue
		}
		spoiled++
		calls[after].Result.KVs = slices.Clone(kvs)
		calls[after].Result.KVs[0].Value = "nobody's"
		require.NotNil(t, replayWith(t.Context(), calls, conditions{}, strategy{}).Found, "seed %d", seed)
	}
	require.Greater(t, skipped, 2)
	require.Greater(t, spoiled, 1)
}

// Not knowing which call made a change causes no extra skipping if all candidates lead to the same state.
func TestAmbiguousWriterIsNotSkipped(t *testing.T) {
	skipped := 0
	for seed := range uint64(8) {
		calls, _ := burst(seed)
		before := replayWith(t.Context(), calls, conditions{}, strategy{})
		first := slices.IndexFunc(calls, func(c Call) bool { return c.Kind == history.OK && c.Op.Put != nil })
		twin := &calls[first]
		twin.Kind, twin.End, twin.Result, twin.Revision = history.Info, history.Never, mvcc.Result{}, 0
		r := replayWith(t.Context(), slices.Insert(calls, first, *twin), conditions{}, strategy{})
		require.Nil(t, r.Found, "seed %d: %+v", seed, r.Found)
		require.Empty(t, r.Undecided)
		require.LessOrEqual(t, r.Skipped, before.Skipped, "seed %d", seed)
		skipped += int(r.Skipped)
	}
	require.Positive(t, skipped)
}

// The rules for single keys hold in every history of a correct store, and notice a changed value.
func TestKeysAreCheckedWithoutAnOrder(t *testing.T) {
	for seed := range uint64(200) {
		calls := simulate(seed, 6, 200, 0.3).calls
		check := func() *Finding {
			p := newPlan(indexOf(calls), conditionsOf(&history.Notes{}))
			return p.checkKeys(t.Context(), &world{store: mvcc.Holding(firstRevision, nil)}, p.last)
		}
		require.Nil(t, check(), "seed %d", seed)
		read := slices.IndexFunc(calls, func(c Call) bool { return c.Op.Range != nil && !c.Op.Range.KeysOnly && len(c.Result.KVs) > 0 })
		calls[read].Result.KVs[0].Value = "never written"
		require.NotNil(t, check(), "seed %d", seed)
	}
}

// Many puts time out together, about half of them take effect, and all are overwritten before any is read.
func TestUnobservedOrdersAreDecided(t *testing.T) {
	for _, size := range []struct{ keys, puts int }{{7, 20}, {20, 20}, {10, 200}, {300, 300}} {
		s := simulate(1, size.keys, 0, 0)
		do := func(op mvcc.Op, kind history.Kind) {
			s.now += 2
			c := Call{Begin: s.now, End: history.Never, Op: op, Kind: kind}
			if kind == history.OK {
				c.Result, _ = s.apply(op)
				c.End, c.Revision = s.now+1, s.store.Revision
			}
			s.calls = append(s.calls, c)
		}
		put := func(key int, kind history.Kind) {
			do(mvcc.Op{Put: &mvcc.Put{Key: fmt.Sprint("k", key), Value: fmt.Sprint(len(s.calls))}}, kind)
		}
		for range 3 {
			for range size.puts {
				put(s.IntN(size.keys), history.Info)
			}
			for _, i := range s.Perm(size.puts)[:size.puts/2] {
				s.apply(s.calls[len(s.calls)-1-i].Op)
			}
			for key := range size.keys {
				put(key, history.OK)
			}
			do(mvcc.Op{Range: &mvcc.Range{Span: mvcc.Prefix("k")}}, history.OK)
		}
		r := replayOf(t, s.calls)
		require.Nil(t, r.Found, size)
		require.Empty(t, r.Undecided, size)
		require.Zero(t, r.Skipped, size)
		require.Len(t, r.Changes, int(s.store.Revision-firstRevision), size)
	}
}
