package replay

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// sharedStore returns calls to a correct store in which other workloads create most revisions. If watched is set, the
// calls include a watch of all keys.
func sharedStore(seed uint64, watched bool) []Call {
	s := &simulated{Rand: rand.New(rand.NewPCG(seed, 5)), keys: 4, ended: map[int64]time.Duration{}, foreign: 0.6}
	s.run(120, 0.05)
	if watched {
		sent := &mvcc.Watched{Created: firstRevision}
		for at := int64(firstRevision + 1); at < int64(len(s.past)); at++ {
			events := eventsOf(s.past[at-1].All(), s.past[at].All(), at)
			if len(events) > 0 {
				sent.Batches = append(sent.Batches, mvcc.Batch{Revision: at, Events: events})
			}
		}
		s.calls = append(s.calls, Call{
			Node: "n1", Kind: history.OK, End: s.now + time.Second, Result: mvcc.Result{Watched: sent},
			Op: mvcc.Op{Watch: &mvcc.Watch{Span: mvcc.Prefix("k"), Prev: true}},
		})
	}
	for i := range s.calls {
		s.calls[i].Index = i
	}
	return s.calls
}

func TestSharedStores(t *testing.T) {
	for seed := range uint64(60) {
		watched := seed%4 > 0
		calls := sharedStore(seed, watched)
		require.NotNil(t, replay(t.Context(), calls, conditions{}).Found, "seed %d: the store is not said to be shared", seed)

		r := replay(t.Context(), calls, conditions{shared: true})
		require.Nil(t, r.Found, "seed %d", seed)
		found, _, _ := r.Watches()
		require.Nil(t, found, "seed %d", seed)
		if !watched {
			continue
		}
		require.Empty(t, r.Undecided, "seed %d", seed)
		require.Zero(t, r.Skipped, "seed %d", seed)

		i := slices.IndexFunc(calls, func(c Call) bool { return c.Op.Range != nil && len(c.Result.KVs) > 0 })
		calls[i].Result.KVs = slices.Clone(calls[i].Result.KVs)
		calls[i].Result.KVs[0].Version++
		require.NotNil(t, replay(t.Context(), calls, conditions{shared: true}).Found, "seed %d: a wrong read", seed)
	}
}
