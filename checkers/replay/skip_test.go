package replay

import (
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
		r := replay(t.Context(), calls, conditions{})
		require.Nil(t, r.Found, "seed %d: %+v", seed, r.Found)
		require.Empty(t, r.Undecided)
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
		require.NotNil(t, replay(t.Context(), calls, conditions{}).Found, "seed %d", seed)
	}
	require.Greater(t, skipped, 2)
	require.Greater(t, spoiled, 1)
}

// Not knowing which call made a change causes no extra skipping if all candidates lead to the same state.
func TestAmbiguousWriterIsNotSkipped(t *testing.T) {
	skipped := 0
	for seed := range uint64(8) {
		calls, _ := burst(seed)
		before := replay(t.Context(), calls, conditions{})
		first := slices.IndexFunc(calls, func(c Call) bool { return c.Kind == history.OK && c.Op.Put != nil })
		twin := &calls[first]
		twin.Kind, twin.End, twin.Result, twin.Revision = history.Info, history.Never, mvcc.Result{}, 0
		r := replay(t.Context(), slices.Insert(calls, first, *twin), conditions{})
		require.Nil(t, r.Found, "seed %d: %+v", seed, r.Found)
		require.Empty(t, r.Undecided)
		require.LessOrEqual(t, r.Skipped, before.Skipped, "seed %d", seed)
		skipped += int(r.Skipped)
	}
	require.Positive(t, skipped)
}
