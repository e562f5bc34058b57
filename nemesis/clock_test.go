package nemesis

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/nemesis/internal/selector"
)

// Each variant chooses settings of its kind, which the action accepts.
func TestClocks(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	v := fault.View{Nodes: node.Names(3), Up: node.Names(3)}
	ahead, behind := 0, 0
	for range 300 {
		for _, variant := range clockVariants {
			f := clockSkew.New(variant, selector.One).Next(r, v)
			impact, err := clockSkew.Deeds["bend-clock"].Impact(f.Deeds[0])
			require.NoError(t, err)
			require.Equal(t, f.Nodes, impact.Clock)
			s, err := fault.Settings[clockSettings](f.Deeds[0])
			require.NoError(t, err)
			switch variant {
			case slowClock:
				require.Less(t, s.Rate, 1.0)
			case fastClock:
				require.Greater(t, s.Rate, 1.0)
			case jumpedClock:
				require.Zero(t, s.Rate)
				if s.Ahead > 0 {
					ahead++
				} else {
					behind++
				}
			}
		}
	}
	require.Positive(t, ahead)
	require.Positive(t, behind)
	jumps := func(can ...capability.Name) (n int) {
		v.Can = can
		for range 100 {
			s, err := fault.Settings[clockSettings](clockSkew.New("", selector.One).Next(r, v).Deeds[0])
			require.NoError(t, err)
			if s.Ahead != 0 {
				n++
			}
		}
		return n
	}
	require.Positive(t, jumps(capability.TimeOfDay))
	require.Zero(t, jumps(), "members that do not look at the time of day would not notice")
	for _, with := range []string{`{}`, `{"rate":0.01}`, `{"rate":100}`, `{"ahead":5}`} {
		_, err := clockSkew.Deeds["bend-clock"].Impact(fault.Action{Kind: "bend-clock", Nodes: []string{"n1"}, With: []byte(with)})
		require.Error(t, err, with)
	}
}
