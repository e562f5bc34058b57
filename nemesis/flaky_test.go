package nemesis

import (
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/nemesis/internal/selector"
)

// All links of the target nodes flap, with timing from the fault's own seed.
func TestFlaky(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r, v := aRun(t)
		f := flaky.New("", possible(v, rapid.SampledFrom(anyNodes).Draw(t, "aim"))).Next(r, v)
		if len(v.Nodes) == 1 {
			require.Nil(t, f)
			return
		}
		require.ElementsMatch(t, selector.Around(v, f.Nodes), f.Deeds[0].Links)
		how, err := flapOf(f.Deeds[0])
		require.NoError(t, err)
		again, err := flapOf(flaky.New("", f.Selector).Next(r, v).Deeds[0])
		require.NoError(t, err)
		require.NotEqual(t, how.Seed, again.Seed)
		require.Equal(t, node.Flap{Cut: how.Cut, Open: how.Open, Seed: again.Seed}, again)
	})
}
