package scheduler

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/fault"
)

// seedFor returns a seed that gives a focus.
func seedFor(f focus) uint64 { return uint64(slices.Index(rotation[:], f)) }

// focusOf returns what the scheduler of a run does.
func focusOf(v fault.View) focus {
	s := &search{Catalogue: builtIn()}
	w, ok := s.pursue(rand.New(rand.NewPCG(v.Seed, 1)), v).(*player)
	if !ok {
		return onOverlaps
	}
	return w.focus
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
		"probed":           {probed, map[focus]int{onOverlaps: 1, onMishaps: 1, onRareScenarios: 3, onDefault: 2}},
		"not probed":       {searchView(3), map[focus]int{onOverlaps: 2, onRareScenarios: 3, onDefault: 2}},
		"unknown timeouts": {targetFile, map[focus]int{onOverlaps: 1, onMishaps: 1, onRareScenarios: 3, onDefault: 2}},
		"one member":       {searchView(1), map[focus]int{onOverlaps: 5, onDefault: 2}},
		"no capabilities":  {fault.View{Nodes: probed.Nodes}, map[focus]int{onDefault: 7}},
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

func TestARoundOfTurnsPlaysEveryRareScenario(t *testing.T) {
	for _, nodes := range []int{3, 5} {
		v := searchView(nodes)
		v.MajorityServes = true
		rare := candidates(builtIn().withExplicit(), v, onRareScenarios)
		for round := range uint64(20) {
			plays := make([]int, len(rare))
			for turn, focus := range rotation {
				if focus != onRareScenarios {
					continue
				}
				v.Seed = round*Turns + uint64(turn)
				r := rand.New(rand.NewPCG(v.Seed, 1))
				w := (&search{Catalogue: builtIn()}).pursue(r, v).(*player)
				for range len(rare)/3 + 2 {
					w.nextScenario(r, v).spent += time.Hour
				}
				for i, c := range w.candidates {
					plays[i] += int(c.spent / time.Hour)
				}
			}
			for i, c := range rare {
				require.Positive(t, plays[i], "scenario %d on %d nodes", i, nodes)
				require.True(t, !c.is(scarce) || plays[i] == 3, "the other turns may have a smaller cluster")
			}
		}
	}
}

func TestTheLastPlayOfARunIsFinished(t *testing.T) {
	const length = 28 * time.Second
	var outlasted int
	for seed := range uint64(10 * Turns) {
		v := searchView(3)
		v.Seed = seed
		v.MajorityServes = true
		v.Left = length
		s, r := &search{Catalogue: builtIn()}, rand.New(rand.NewPCG(seed, 1))
		for id := 0; !s.finished(v); id++ {
			v.Events = map[fault.Trigger]uint64{acknowledged: uint64(id)}
			m := s.Next(r, v)
			v.Active = afterHealing(v, m.Heal).Active
			if m.Start != nil {
				v.Active = append(v.Active, fault.Active{ID: id, Fault: *m.Start, Since: v.Elapsed})
			}
			v.Elapsed += min(m.Wait, rearmInterval)
			v.Left = max(0, length-v.Elapsed)
		}

		require.GreaterOrEqual(t, v.Elapsed, length, "seed %d", seed)
		require.LessOrEqual(t, v.Elapsed, length*3/2+rearmInterval, "seed %d", seed)
		if v.Elapsed > length+rearmInterval && v.Elapsed < length*3/2 {
			outlasted++
			require.Empty(t, v.Active, "seed %d: the play has healed its faults itself", seed)
		}
	}
	require.Greater(t, outlasted, 3*Turns)
}

func TestOnlyTheCutsOfASearchRefuseConnections(t *testing.T) {
	for name, test := range map[string]struct {
		catalogue Catalogue
		action    action
		want      []string
	}{
		"a cut in a default run":     {builtIn(), cutAway, []string{"hold", "partition"}},
		"a refusal in a default run": {builtIn(), refuse, []string{"hold", "partition"}},
		"a cut in a search":          {builtIn().withExplicit(), cutAway, []string{"hold", "partition", "refuse"}},
		"a refusal in a search":      {builtIn().withExplicit(), refuse, []string{"refuse"}},
	} {
		t.Run(name, func(t *testing.T) {
			r := rand.New(rand.NewPCG(1, 1))
			var families []string
			for range 50 {
				f := test.action.fault(test.catalogue, r, searchView(3), []string{"n2"})
				require.Len(t, f.Deeds[0].Links, 4)
				families = append(families, f.Family)
			}
			slices.Sort(families)
			require.Equal(t, test.want, slices.Compact(families))
		})
	}
}
