package nemesis

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/nemesis/internal/selector"
)

// A node that is already down is neither paused nor killed, and no cut is made if no running node would notice it.
func TestDownNodesAreNotTargeted(t *testing.T) {
	v := fault.View{Nodes: node.Names(3), Up: []string{"n1", "n2"}, Leaders: []string{"n3"}}
	r := rand.New(rand.NewPCG(1, 1))
	require.Nil(t, pause.New("", selector.Leader).Next(r, v))
	require.Nil(t, kill.New("", selector.Leader).Next(r, v))
	require.Equal(t, []string{"n1", "n2"}, kill.New("", selector.All).Next(r, v).Deeds[0].Nodes)
	v.Up = nil
	require.Nil(t, partition.New(halves, "").Next(r, v))
}
