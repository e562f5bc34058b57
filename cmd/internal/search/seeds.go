package search

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/sunder-dev/sunder/nemesis"
)

// sampled is how many seeds are looked at for each run, to find one with the cluster size that is due.
const sampled = 16

// A candidate is a seed, and the size of its cluster. That is empty if the user has chosen the size.
type candidate struct {
	seed uint64
	size string
}

// sizes gives each cluster size the share of runs that the profile intends. A search has too few runs to leave that to
// chance.
type sizes struct {
	seedsBySize, runsBySize map[string]int
	seeds, runs             int
}

// next returns a candidate whose size is furthest behind its share, and counts a run of that size.
func (s *sizes) next(all []candidate) candidate {
	if s.seedsBySize == nil {
		s.seedsBySize = map[string]int{}
		s.runsBySize = map[string]int{}
	}
	for _, c := range all {
		s.seedsBySize[c.size]++
	}
	s.seeds += len(all)
	s.runs++
	owed := func(c candidate) float64 {
		return float64(s.runs*s.seedsBySize[c.size])/float64(s.seeds) - float64(s.runsBySize[c.size])
	}
	due := slices.MaxFunc(all, func(a, b candidate) int { return cmp.Compare(owed(a), owed(b)) })
	s.runsBySize[due.size]++
	return due
}

// seedInTurn returns a random seed that selects the next turn of the nemesis's rotation. A short search that left
// this to chance would often miss a whole kind of scenario. Shards begin at different turns.
func (s *state) seedInTurn() uint64 {
	const turns = nemesis.SearchTurns
	turn := (s.Seed%turns + uint64(s.Shard+s.earlierRuns+s.turnsTaken)) % turns
	return s.rand.Uint64N(math.MaxUint32/turns)*turns + turn
}

// nextSeed returns a seed with the cluster size that is due. A run with the race detector has a small cluster whatever
// its seed, so it counts for no size.
func (s *state) nextSeed(race bool) (uint64, error) {
	var all []candidate
	for range sampled {
		seed := s.seedInTurn()
		settings, err := s.Settings(append(s.argsOf(seed), s.Pin...))
		if err != nil {
			return 0, fmt.Errorf("seed %d: %w", seed, err)
		}
		all = append(all, candidate{seed, settings["nodes"]})
	}

	due := all[0]
	if !race {
		due = s.sizes.next(all)
	}
	if due.size != "1" { // a single member cannot play most scenarios, so the next run has the same turn
		s.turnsTaken++
	}
	return due.seed, nil
}
