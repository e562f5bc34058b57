package nemesis

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
)

func TestAvoidedStalls(t *testing.T) {
	v := fault.View{Nodes: node.Names(3), Up: node.Names(3), Avoid: []string{target.StalledGoroutines}}
	r := rand.New(rand.NewPCG(1, 1))
	require.Nil(t, Default()["freeze"].New("", "").Next(r, v))
	for range 20 {
		require.Equal(t, crashVariant, Default()["failpoint"].New("", "all").Next(r, v).Variant)
	}
}
