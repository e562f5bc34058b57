package kvgen

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

func source(seed uint64) *Source {
	return &Source{Fields{Rand: rand.New(rand.NewPCG(seed, 1)), Keys: 6, Unique: "7", Revision: 100, Kept: 20}}
}

// Every flaw occurs, no request has two, and most have none.
func TestFlaws(t *testing.T) {
	const rounds = 3000
	s, seen, flawedTxns := source(1), map[string]bool{}, 0
	for range rounds {
		w := s.Watch()
		for _, op := range []mvcc.Op{s.Txn(), s.Range(), s.Put(), s.Delete(), s.Grant(1), s.Large(), {Watch: &w}} {
			flaws := op.Flaws()
			require.LessOrEqual(t, len(flaws), 1, op)
			for _, flaw := range flaws {
				seen[flaw] = true
				if op.Txn != nil {
					flawedTxns++
				}
			}
		}
	}
	require.ElementsMatch(t, []string{
		mvcc.EmptyKey, mvcc.ValueProvided, mvcc.LeaseProvided, mvcc.DuplicateKey, mvcc.TooManyOps, mvcc.TooLarge,
		mvcc.TTLTooLarge, mvcc.EmptyRange,
	}, slices.Collect(maps.Keys(seen)))
	require.Less(t, flawedTxns, rounds/8)
}

// A store that accepts a transaction which modifies a key twice does not take that branch.
func TestOverlapsAreNeverExecuted(t *testing.T) {
	s, store := source(2), &mvcc.Store{Revision: 1}
	for range 3000 {
		op := s.Txn()
		r, err := store.Apply(op)
		if err != nil {
			continue
		}
		taken := op.Txn.Else
		if r.Succeeded {
			taken = op.Txn.Then
		}
		require.Zero(t, overlaps(taken), op)
	}
}

// A large value is replaced, deleted and watched, and then the client goes on as usual.
func TestLargeValuesDoNotStay(t *testing.T) {
	s, store := source(4), &mvcc.Store{Revision: 1}
	op := s.largePut(largeSize)
	for op.Watch == nil {
		require.Empty(t, op.Flaws())
		_, err := store.Apply(op)
		require.NoError(t, err)
		var more bool
		op, more = s.AfterLarge(op, store.Revision)
		require.True(t, more)
	}
	_, stays := store.Get(largeKey)
	_, more := s.AfterLarge(op, store.Revision)
	require.True(t, op.Watch.Fragment && !stays && !more)
}
