package scheduler

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/node"
)

func aRand() *rand.Rand { return rand.New(rand.NewPCG(1, 1)) }

// For any cluster size, the pivot is the intersection of two minimal majorities.
func TestRoles(t *testing.T) {
	for n := minNodes; n <= 8; n++ {
		v := fault.View{Nodes: node.Names(n), Leaders: []string{"n2"}}
		of := assignRoles(aRand(), v)
		require.ElementsMatch(t, v.Nodes, slices.Concat(of[laggards], of[pivot], of[leadersSide]))
		require.Len(t, slices.Concat(of[pivot], of[laggards]), n/2+1)
		require.Len(t, slices.Concat(of[pivot], of[leadersSide]), n/2+1)
		require.Contains(t, of[leadersSide], "n2")
		require.NotContains(t, of[follower], "n2")
		require.Equal(t, []string{"n2"}, of[oldLeader])
	}
}
