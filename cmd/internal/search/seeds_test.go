package search

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/ledger"
	"github.com/sunder-dev/sunder/nemesis"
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
				all = append(all, candidate{size: offered[r.IntN(len(offered))]})
			}
			runs[s.next(all).size]++
		}
		for size, share := range map[string]int{"3": 5, "5": 3, "4": 1, "1": 1} {
			require.InDelta(t, share, runs[size], 1, "seed %d, size %s", seed, size)
		}
	}
}

func TestASingleMemberLeavesItsTurnToTheNextRun(t *testing.T) {
	s := scripted(t.TempDir(), repeat("valid", 10)...)
	s.Seed = 0
	seedOf := func(arg string) (seed uint64) {
		_, err := fmt.Sscanf(arg, "--seed=%d", &seed)
		require.NoError(t, err)
		return seed
	}
	sizes := []string{"1", "3"}
	s.Settings = func(args []string) (map[string]string, error) {
		return map[string]string{"nodes": sizes[seedOf(args[len(args)-1])%2]}, nil
	}
	finish(t, s)

	var turns []uint64
	for _, call := range calls(s) {
		if seed := seedOf(call); sizes[seed%2] != "1" {
			turns = append(turns, seed%nemesis.SearchTurns)
		}
	}
	require.Equal(t, []uint64{0, 1, 2, 3}, turns[:4])
}

func TestRunsTakeTheTurnsOfTheNemesis(t *testing.T) {
	for name, test := range map[string]struct {
		shard, earlierRuns int
		want               []uint64
	}{
		"a new search":         {want: []uint64{3, 4, 5, 6, 0}},
		"a shard":              {shard: 2, want: []uint64{5, 6, 0, 1, 2}},
		"after an earlier one": {earlierRuns: 5, want: []uint64{1, 2, 3, 4, 5}},
	} {
		t.Run(name, func(t *testing.T) {
			s := scripted(t.TempDir(), repeat("valid", len(test.want))...)
			s.Seed = 10
			s.Shard = test.shard
			s.Earlier = ledger.New(s.Target)
			s.Earlier.PutSearch(ledger.Search{Valid: test.earlierRuns})
			finish(t, s)

			var turns []uint64
			for _, call := range calls(s) {
				var seed uint64
				_, err := fmt.Sscanf(call, "--seed=%d", &seed)
				require.NoError(t, err)
				turns = append(turns, seed%nemesis.SearchTurns)
			}
			require.Equal(t, test.want, turns)
		})
	}
}
