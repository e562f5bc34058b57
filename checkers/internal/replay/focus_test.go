package replay

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// What a focused replay finds is taken as proved, so it must find nothing in a correct store, wherever it looks.
func TestAFocusedReplayAcceptsCorrectStores(t *testing.T) {
	var skipped int64
	for seed := range uint64(200) {
		s := simulate(seed, 1+int(seed%4), 200, 0.15)
		first := s.Int64N(s.store.Revision)
		second := first + s.Int64N(40)
		r := attempt(t.Context(), indexOf(s.calls), conditions{}, strategy{},
			stretch{first, first + s.Int64N(10)}, stretch{second, second})
		require.Empty(t, r.Findings, "seed %d", seed)
		skipped += r.Skipped
	}
	require.Greater(t, skipped, int64(200*20))
}

// withKeysOnlyRead turns the last read of a leased key into one of keys only, whose answer omits the leases.
func withKeysOnlyRead(calls []Call) (ok bool) {
	for i, c := range slices.Backward(calls) {
		leased := slices.ContainsFunc(c.Result.KVs, func(kv mvcc.KV) bool { return kv.Lease != 0 })
		if c.Kind != history.OK || c.Op.Range == nil || c.Op.Range.Sort != "" || !leased {
			continue
		}
		q, kvs := *c.Op.Range, slices.Clone(c.Result.KVs)
		q.KeysOnly = true
		for j := range kvs {
			kvs[j].Value, kvs[j].Lease = "", 0
		}
		calls[i].Op.Range, calls[i].Result.KVs = &q, kvs
		return true
	}
	return false
}

func TestAFocusedReplayProvesOnlyWhatAllWorldsShow(t *testing.T) {
	proved, cases := 0, 0
	for seed := range uint64(100) {
		calls := simulate(seed, 3, 200, 0.1).calls
		if !withKeysOnlyRead(calls) {
			continue
		}
		in := indexOf(calls)
		beam := attempt(t.Context(), in, conditions{}, beams[0])
		if !beam.finished() || beam.KeysOnly == nil {
			continue
		}
		cases++
		if beam.provedLocally(t.Context(), in, &Replay{}) {
			proved++
			require.NotNil(t, replayWith(t.Context(), calls, conditions{}, strategy{}).KeysOnly, "seed %d", seed)
		}
	}
	require.Greater(t, cases, 50)
	require.Greater(t, proved, cases*9/10, "the others need a replay of the whole history")
}

// The beam takes the newer of two indeterminate puts, which has a lease, and so blames the read for omitting it. It
// decides only if that finding is tolerated.
func TestAFindingOfOneWorldIsNotProved(t *testing.T) {
	read := readUntil(100, "a", 2, mvcc.KV{Key: "a", Create: 2, Mod: 2, Version: 1})
	read.Op.Range.KeysOnly = true
	in := indexOf([]Call{
		{Node: "n1", End: 1, Kind: history.OK, Revision: 1, Op: mvcc.Op{Grant: &mvcc.Lease{ID: 7, TTL: 60}}},
		indeterminateAt(10, putOp("a", "x")),
		indeterminateAt(20, mvcc.Op{Put: &mvcc.Put{Key: "a", Value: "y", Lease: 7}}),
		read,
	})

	for _, tolerated := range []bool{false, true} {
		run := conditions{tolerated: func(f *Finding) bool { return tolerated && f.Variant == keysOnlyWithoutLease }}
		beam := attempt(t.Context(), in, run, beams[0])
		require.NotNil(t, beam.KeysOnly)

		require.Equal(t, tolerated, beam.provedLocally(t.Context(), in, &Replay{}))
		require.Equal(t, []*Finding{beam.KeysOnly}, beam.Findings)
		require.Equal(t, tolerated, beam.KeysOnly.Unproved)
	}
}
