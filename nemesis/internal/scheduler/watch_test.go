package scheduler

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/fault"
)

func TestWhenAScenarioIsDue(t *testing.T) {
	for name, prevent := range map[string]func(*watch, *fault.View){
		"no leaders":           func(_ *watch, v *fault.View) { v.Can = nil },
		"two nodes":            func(_ *watch, v *fault.View) { v.Nodes = v.Nodes[:2] },
		"amid an episode":      func(w *watch, _ *fault.View) { w.swarm.episode.until = time.Minute },
		"a follower starves":   func(w *watch, _ *fault.View) { w.swarm.starved[1] = "n2" },
		"the share is used up": func(w *watch, _ *fault.View) { w.played = 9 * time.Second },
	} {
		w, v := &watch{swarm: newSwarm(builtIn())}, ledByN1(3)
		w.swarm.episode.until, v.Elapsed = 5*time.Second, 10*time.Second
		require.True(t, w.scenarioIsDue(v))
		prevent(w, &v)
		require.False(t, w.scenarioIsDue(v), name)
	}
}

func TestScenariosGetTimeByTheirWeights(t *testing.T) {
	w, r, v := &watch{swarm: newSwarm(builtIn())}, aRand(), ledByN1(3)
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
		w := &watch{swarm: newSwarm(builtIn())}
		dealt := w.nextScenario(r, ledByN1(3))
		for i := range w.candidates {
			if dealt == &w.candidates[i] {
				first[i] = true
			}
		}
	}
	require.Len(t, first, len(candidates(fault.View{}, true))+len(serverCandidates(builtIn(), ledByN1(3))))
}
