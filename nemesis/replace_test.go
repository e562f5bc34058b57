package nemesis

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/nemesis/internal/selector"
)

// The fault replaces one running member, and needs at least three nodes.
func TestReplace(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	v := fault.View{Nodes: node.Names(3), Up: []string{"n1", "n3"}, Leaders: []string{"n3"}}
	require.Equal(t, []string{"n3"}, replace.New("", selector.Leader).Next(r, v).Nodes)
	for range 100 {
		if f := replace.New("", selector.One).Next(r, v); f != nil {
			require.Len(t, f.Nodes, 1)
			require.NotEqual(t, "n2", f.Nodes[0], "it does not run")
		}
	}
	require.Nil(t, replace.New("", selector.Leader).Next(r, fault.View{Nodes: v.Nodes, Up: v.Up}), "nobody leads")
	v.Nodes = node.Names(2)
	require.Nil(t, replace.New("", selector.One).Next(r, v))
}
