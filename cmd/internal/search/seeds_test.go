package search

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
)

// Even a short search gives each size about its share of the runs.
func TestEachSizeGetsItsShare(t *testing.T) {
	offered := []string{"3", "3", "3", "3", "3", "5", "5", "5", "4", "1"}
	for seed := range uint64(50) {
		r := rand.New(rand.NewPCG(seed, 1))
		var s sizes
		runs := map[string]int{}
		for range len(offered) {
			var all []candidate
			for range sampled {
				all = append(all, candidate{settings: map[string]string{"nodes": offered[r.IntN(len(offered))]}})
			}
			runs[s.next(all)[0].size()]++
		}
		for size, share := range map[string]int{"3": 5, "5": 3, "4": 1, "1": 1} {
			require.InDelta(t, share, runs[size], 1, "seed %d, size %s", seed, size)
		}
	}
}
