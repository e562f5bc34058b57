package replay

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

func TestEqualRequestsKeepTheirOwnLeases(t *testing.T) {
	grant := func(chosen int64) Call {
		return Call{
			Node: "n1", End: 1, Kind: history.OK, Revision: 1,
			Op: mvcc.Op{Grant: &mvcc.Lease{TTL: 5}}, Result: mvcc.Result{TTL: 5, Lease: chosen},
		}
	}
	calls, err := callsOf(written(t, []Call{grant(7), grant(8)}))
	require.NoError(t, err)
	require.Equal(t, int64(7), calls[0].Op.Grant.ID)
	require.Equal(t, int64(8), calls[1].Op.Grant.ID)
}

func TestOnlyEqualEventsAreShared(t *testing.T) {
	watch := func(created int64, prev *mvcc.KV) Call {
		events := mvcc.Events{{Key: "a", Value: "y", Create: 2, Mod: 3, Version: 2, Prev: prev}}
		return Call{
			Node: "n1", End: 1, Kind: history.OK, Op: mvcc.Op{Watch: &mvcc.Watch{Key: "a"}},
			Result: mvcc.Result{Watched: &mvcc.Watched{Created: created, Batches: []mvcc.Batch{{Revision: 3, Events: events}}}},
		}
	}
	sent := []Call{watch(1, &mvcc.KV{Value: "x"}), watch(2, &mvcc.KV{Value: "x"}), watch(2, &mvcc.KV{Value: "z"}), watch(2, nil)}
	calls, err := callsOf(written(t, sent))
	require.NoError(t, err)
	for i, c := range calls {
		require.Equal(t, sent[i].Result, *c.Result)
	}
	require.Same(t, &calls[0].Result.Watched.Batches[0].Events[0], &calls[1].Result.Watched.Batches[0].Events[0])
}
