package nemesis

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/nemesis/internal/selector"
)

// Each variant chooses settings of its kind, which the action accepts.
func TestClocks(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	v := harness.View{Nodes: harness.NodeNames(3), Up: harness.NodeNames(3)}
	ahead, behind := 0, 0
	for range 300 {
		for _, variant := range clockVariants {
			f := clockSkew.New(variant, selector.One).Next(r, v)
			takes, err := clockSkew.Deeds["bend-clock"].Takes(f.Deeds[0])
			require.NoError(t, err)
			require.Equal(t, f.Nodes, takes.Clock)
			s, err := harness.Settings[clockSettings](f.Deeds[0])
			require.NoError(t, err)
			switch variant {
			case slowClock:
				require.Less(t, s.Rate, 1.0)
			case fastClock:
				require.Greater(t, s.Rate, 1.0)
			case jumpedClock:
				if require.Zero(t, s.Rate); s.Ahead > 0 {
					ahead++
				} else {
					behind++
				}
			}
		}
	}
	require.Positive(t, ahead)
	require.Positive(t, behind)
	jumps := func(can ...harness.Capability) (n int) {
		v.Can = can
		for range 100 {
			s, err := harness.Settings[clockSettings](clockSkew.New("", selector.One).Next(r, v).Deeds[0])
			require.NoError(t, err)
			if s.Ahead != 0 {
				n++
			}
		}
		return n
	}
	require.Positive(t, jumps(harness.TimeOfDay))
	require.Zero(t, jumps(), "members that do not look at the time of day would not notice")
	for _, with := range []string{`{}`, `{"rate":0.01}`, `{"rate":100}`, `{"ahead":5}`} {
		_, err := clockSkew.Deeds["bend-clock"].Takes(harness.Deed{Kind: "bend-clock", Nodes: []string{"n1"}, With: []byte(with)})
		require.Error(t, err, with)
	}
}
