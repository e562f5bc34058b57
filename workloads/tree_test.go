package workloads

import (
	"encoding/json"
	"errors"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/kvtree"
	"github.com/sunder-dev/sunder/harness/workload"
)

func TestTreeGeneratesEveryVerbAndFlaw(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	verbs := map[bool][]kvtree.Verb{}
	flaws, operations := map[kvtree.Flaw]bool{}, map[string]bool{}
	for range 3000 {
		call := new(trees).Next(r, workload.Turn{Worker: 7, Calls: treeCalls})
		var request kvtree.Request
		require.NoError(t, json.Unmarshal(call.Value, &request))
		require.Equal(t, "t1.1/", kvtree.Root(call.Key))
		require.Equal(t, !request.Writes(), call.ReadOnly)
		flaws[request.Flaw], operations[call.F] = true, true
		for _, op := range request.Ops {
			verbs[request.Txn] = append(verbs[request.Txn], op.Verb)
		}
	}
	require.Subset(t, verbs[true], kvtree.TxnVerbs())
	require.Subset(t, verbs[false], kvtree.SingleVerbs())
	require.Len(t, operations, len(new(trees).Operations()))
	for _, f := range treeFlaws {
		require.True(t, flaws[f.flaw], f.flaw)
	}
}

// The checker's work grows exponentially with the indeterminate writes in a tree.
func TestTreeOnlyReadsAfterAnError(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	for range 50 {
		require.True(t, new(trees).Next(r, workload.Turn{Last: &workload.Outcome{Kind: history.Info, Err: errors.New("timeout")}}).ReadOnly)
	}
}
