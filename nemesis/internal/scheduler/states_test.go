package scheduler

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
)

// performInSearch is like perform, with the families of a search, and in a cluster whose faults take effect at once.
func performInSearch(t *testing.T, s scenario, seed uint64, v fault.View) (begun []fault.Fault) {
	r, c := rand.New(rand.NewPCG(seed, 1)), builtIn().withExplicit()
	v.Statuses = map[string]history.Status{}
	for _, n := range v.Nodes {
		v.Statuses[n] = history.Status{}
	}
	for p := newPlay(c, r, s); ; {
		m, over := p.next(r, v)
		if over {
			require.Empty(t, v.Standing, "all is healed")
			return begun
		}
		require.Less(t, v.Elapsed, time.Minute, "it ends")
		v.Standing = afterHealing(v, m.Heal).Standing
		if m.Start != nil {
			require.NoError(t, c.Actions.Check(*m.Start, v.Nodes))
			v.Standing = append(v.Standing, fault.Active{ID: len(begun), Fault: *m.Start, Since: v.Elapsed})
			begun = append(begun, *m.Start)
		}
		if slices.Contains(m.Until, fault.Trigger{Event: fault.LeaderElected}) {
			v.Leaders = p.roles.without(all, leader, follower)[:1]
		}
		v.Elapsed += m.Wait
	}
}

func searchView(n int) fault.View {
	v := ledByN1(n)
	v.LogKept = 100
	for _, f := range builtIn().Explicit {
		v.Can = append(v.Can, f.Needs...)
	}
	return v
}

func TestStateScenarios(t *testing.T) {
	for n, want := range map[int]int{3: 6, 4: 6, 5: 7, 7: 7} {
		v := searchView(n)
		all := stateCandidates(builtIn().withExplicit(), v)
		require.Len(t, all, want)
		for _, c := range all {
			for seed := range uint64(8) {
				require.NotEmpty(t, performInSearch(t, c.scenario, seed, v))
			}
		}
	}
	require.Empty(t, stateCandidates(builtIn().withExplicit(), fault.View{}))
}

// Minorities of every size are away, every kind of state changes, and a replacement leaves a majority.
func TestAbsence(t *testing.T) {
	sizes, families := map[int]bool{}, map[string]bool{}
	for seed := range uint64(40) {
		away := 0
		for _, f := range performInSearch(t, absence{snapshots: true, members: true}.scenario, seed, searchView(7)) {
			families[f.Family] = true
			if f.Aim == few {
				away = len(f.Nodes)
			}
			if f.Family == "replace" {
				require.Less(t, away, 3)
			}
		}
		sizes[away] = true
	}
	require.Equal(t, map[int]bool{1: true, 2: true, 3: true}, sizes)
	require.Subset(t, slices.Collect(maps.Keys(families)), []string{"compact", "quota", "replace", "idle", "kill"})
}

func TestTheWitnessOfReplacementsRestarts(t *testing.T) {
	var gone, restarted []string
	for _, f := range performInSearch(t, replacements, 1, searchView(3)) {
		switch f.Aim {
		case replaced:
			gone = append(gone, f.Nodes...)
		case witness:
			restarted = f.Nodes
		}
	}
	require.NotEqual(t, gone[0], gone[1])
	require.Equal(t, gone[0], gone[2], "a replacement is replaced")
	require.Len(t, restarted, 1)
	require.NotContains(t, gone, restarted[0])
}
