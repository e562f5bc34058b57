package scheduler

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/nemesis/internal/selector"
)

func TestWhenAScenarioIsDue(t *testing.T) {
	for name, prevent := range map[string]func(*player, *fault.View){
		"two nodes":            func(_ *player, v *fault.View) { v.Nodes = v.Nodes[:2] },
		"amid an episode":      func(w *player, _ *fault.View) { w.swarm.episode.until = time.Minute },
		"a follower starves":   func(w *player, _ *fault.View) { w.swarm.starved[1] = "n2" },
		"the share is used up": func(w *player, _ *fault.View) { w.played = 9 * time.Second },
	} {
		w, v := &player{swarm: newSwarm(builtIn())}, ledByN1(3)
		w.swarm.episode.until, v.Elapsed = 5*time.Second, 10*time.Second
		require.True(t, w.scenarioIsDue(v))
		prevent(w, &v)
		require.False(t, w.scenarioIsDue(v), name)
	}
}

func TestScenariosGetTimeByTheirWeights(t *testing.T) {
	w, r, v := &player{swarm: newSwarm(builtIn())}, aRand(), ledByN1(3)
	for range 2000 {
		p := w.nextScenario(r, v)
		p.spent += time.Second
		if p == &w.candidates[0] { // a long one
			p.spent += 4 * time.Second
		}
	}
	for _, p := range w.candidates {
		require.InEpsilon(t, w.candidates[0].spent.Seconds(), p.spent.Seconds()/p.weight, 0.1)
	}
}

func TestAnyScenarioMayComeFirst(t *testing.T) {
	r, first := aRand(), map[int]bool{}
	for range 500 {
		w := &player{swarm: newSwarm(builtIn())}
		dealt := w.nextScenario(r, ledByN1(3))
		for i := range w.candidates {
			if dealt == &w.candidates[i] {
				first[i] = true
			}
		}
	}
	require.Len(t, first, len(candidates(builtIn(), ledByN1(3), defaultRun)))
}

func TestScenariosWithoutALeader(t *testing.T) {
	for name, c := range map[string]struct {
		nodes    int
		lacks    []capability.Name
		blackout bool
	}{
		"no status":       {3, []capability.Name{capability.Leader}, true},
		"never a leader":  {5, nil, true},
		"one node":        {1, nil, true},
		"two nodes":       {2, nil, true},
		"volatile":        {3, []capability.Name{capability.Leader, capability.NodeKill}, false},
		"nothing to play": {1, []capability.Name{capability.NodeKill}, false},
	} {
		t.Run(name, func(t *testing.T) {
			catalogue := builtIn()
			delete(catalogue.Families, "failpoint")
			delete(catalogue.Families, "failpoint-power")
			w, r, v := &player{swarm: newSwarm(catalogue)}, aRand(), ledByN1(c.nodes)
			v.Adapt, v.Leaders, v.Can = true, nil, capability.Missing(v.Can, c.lacks)
			var ofAll []string // the families of the scenarios' faults on all nodes
			for id := 0; v.Elapsed < 10*time.Minute; id++ {
				v.Events = map[fault.Trigger]uint64{acknowledged: uint64(id)}
				m := w.Next(r, v)
				v.Active = afterHealing(v, m.Heal).Active
				if f := m.Start; f != nil {
					v.Active = append(v.Active, fault.Active{ID: id, Fault: *f, Since: v.Elapsed})
					if w.playing != nil {
						require.NoError(t, catalogue.Actions.Check(*f, v.Nodes))
						require.NotContains(t, f.Selector, "leader")
					}
					if w.playing != nil && f.Selector == selector.All {
						require.Equal(t, v.Nodes, f.Nodes)
						ofAll = append(ofAll, f.Family)
					}
				}
				v.Elapsed += min(m.Wait, time.Second)
			}
			require.Equal(t, c.blackout, slices.Contains(ofAll, "kill"))
			require.Equal(t, c.blackout, slices.Contains(ofAll, "power"))
		})
	}
}

func TestSomeRunsOfASearchPlayOnlyRareScenarios(t *testing.T) {
	v := promising(3)
	scenarios := func(f focus) int {
		r := rand.New(rand.NewPCG(1, 1))
		v.Seed = seedFor(f)
		w := (&search{Catalogue: builtIn()}).pursue(r, v).(*player)
		w.nextScenario(r, v)
		return len(w.candidates)
	}

	require.Len(t, played(v, onRareScenarios), scenarios(onRareScenarios))
	require.Len(t, played(v, onDefault), scenarios(onDefault))
}

func TestAServiceWithItsOwnTransportIsOftenCrashed(t *testing.T) {
	for name, c := range map[string]struct {
		lacks []capability.Name
		often bool
	}{
		"its own transport": {[]capability.Name{capability.RaftMessages}, true},
		"a tap":             {nil, false},
		"no power failures": {[]capability.Name{capability.RaftMessages, capability.NodeDisk}, false},
	} {
		v := ledByN1(3)
		v.Adapt = true
		v.Can = append(v.Can, capability.LinkTap, capability.RaftMessages)
		v.Can = capability.Missing(v.Can, append(c.lacks, capability.Defragment))
		var crashing, others float64
		for _, scenario := range candidates(builtIn(), v, defaultRun) {
			if scenario.is(crashes) {
				crashing += scenario.weight
			} else {
				others += scenario.weight
			}
		}
		require.Equal(t, c.often, crashing > others/2, "%s: %v and %v", name, crashing, others)
	}
}
