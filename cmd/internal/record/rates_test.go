package record

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestChance(t *testing.T) {
	of := func(episodes int, load time.Duration) sample {
		return sample{Episodes: episodes, load: load}
	}
	require.InDelta(t, 1.0/1024, chance(of(10, time.Minute), of(0, time.Minute)), 1e-9)
	require.InDelta(t, 5.0/16, chance(of(3, time.Minute), of(1, time.Minute)), 1e-9)
	require.InDelta(t, 9.0/16, chance(of(2, 3*time.Minute), of(0, time.Minute)), 1e-9)
	require.InDelta(t, 1, chance(of(0, 0), of(0, 0)), 1e-9)
}

// Each of 60 handovers in five minutes ends some leases early, with a probability.
func TestOnlyARiseIsSignificant(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	draw := func(p float64) sample {
		s := sample{load: 5 * time.Minute}
		for range 60 {
			if random.Float64() < p {
				s.Episodes++
			}
		}
		return s
	}
	failures := func(change, base float64) (n int) {
		for range 1000 {
			if exceeds(draw(change), draw(base)) {
				n++
			}
		}
		return n
	}
	for _, p := range []float64{0.02, 0.1, 0.3, 0.7} {
		require.LessOrEqual(t, failures(p, p), 3, p)
	}
	require.GreaterOrEqual(t, failures(0.5, 0.03), 990)
}

func TestAShardRunsTheBaseIfAllShardsTogetherCanShowARise(t *testing.T) {
	end := &End{Load: time.Minute, Counts: map[string]Count{"lease/x": {Times: 4, Episodes: 4}}}
	for shards, want := range map[int][]string{0: nil, 2: nil, 3: {"lease/x"}} {
		_, open := Job{Shards: shards, Attempts: []Attempt{{Number: 1, Role: OfSearch, End: end}}}.Tolerated()
		require.Equal(t, want, open, shards)
	}
}
