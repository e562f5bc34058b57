package scheduler

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/fault"
)

// seedFor returns a seed that gives a focus.
func seedFor(f focus) uint64 { return uint64(slices.Index(rotation[:], f)) }

// focusOf returns what the scheduler of a run does after its opening.
func focusOf(v fault.View) focus {
	s := &search{Catalogue: builtIn()}
	w, ok := s.pursue(rand.New(rand.NewPCG(v.Seed, 1)), v).(*watch)
	switch {
	case !ok:
		return onOverlaps
	case w.candidates != nil:
		return onMishaps
	case w.onlyRare:
		return onRareScenarios
	}
	return onEverything
}

func TestEveryRoundOfTurnsHasEachFocusThatTheClusterAllows(t *testing.T) {
	probed := searchView(3)
	probed.MajorityServes = true
	targetFile := probed
	targetFile.Adapt = true

	for name, test := range map[string]struct {
		view fault.View
		want map[focus]int
	}{
		"probed":           {probed, map[focus]int{onOverlaps: 2, onMishaps: 2, onRareScenarios: 2, onEverything: 1}},
		"not probed":       {searchView(3), map[focus]int{onOverlaps: 4, onRareScenarios: 2, onEverything: 1}},
		"unknown timeouts": {targetFile, map[focus]int{onOverlaps: 4, onRareScenarios: 2, onEverything: 1}},
		"one member":       {searchView(1), map[focus]int{onOverlaps: 4, onEverything: 3}},
		"no capabilities":  {fault.View{Nodes: probed.Nodes}, map[focus]int{onEverything: 7}},
	} {
		t.Run(name, func(t *testing.T) {
			for first := range uint64(10) {
				got := map[focus]int{}
				for turn := range uint64(Turns) {
					v := test.view
					v.Seed = first + turn
					got[focusOf(v)]++
				}
				require.Equal(t, test.want, got, "from seed %d on", first)
			}
		})
	}
}
