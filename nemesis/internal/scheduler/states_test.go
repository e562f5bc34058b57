package scheduler

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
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
			require.Empty(t, v.Active, "all is healed")
			return begun
		}
		require.Less(t, v.Elapsed, time.Minute, "it ends")
		v.Active = afterHealing(v, m.Heal).Active
		if m.Start != nil {
			require.NoError(t, c.Actions.Check(*m.Start, v.Nodes))
			v.Active = append(v.Active, fault.Active{ID: len(begun), Fault: *m.Start, Since: v.Elapsed})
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
	for _, n := range []int{3, 4, 5, 7} {
		v := searchView(n)
		all := candidates(builtIn().withExplicit(), v, onRareScenarios)
		require.NotEmpty(t, all)
		for _, c := range all {
			for seed := range uint64(8) {
				require.NotEmpty(t, performInSearch(t, c.scenario, seed, v))
			}
		}
	}
}

// Minorities of every size are away, every kind of state changes, and a replacement leaves a majority.
func TestAbsence(t *testing.T) {
	sizes, families := map[int]bool{}, map[string]bool{}
	for seed := range uint64(40) {
		away := 0
		for _, f := range performInSearch(t, changes{snapshots: true, members: true}.absence, seed, searchView(7)) {
			families[f.Family] = true
			if f.Selector == few {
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
		switch f.Selector {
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

// movesOf plays a scenario of a search in a cluster that elects whom it is asked to. It returns the moves that start or
// heal a fault or begin a rush, as text, and their times.
func movesOf(t *testing.T, s scenario, seed uint64, v fault.View) (moves []string, at map[string]time.Duration) {
	r := rand.New(rand.NewPCG(seed, 1))
	at = map[string]time.Duration{}
	add := func(move string) {
		moves = append(moves, move)
		at[move] = v.Elapsed
	}
	v.Statuses = map[string]history.Status{}
	for _, n := range v.Nodes {
		v.Statuses[n] = history.Status{}
	}
	var families []string // by ID
	for p := newPlay(builtIn().withExplicit(), r, s); ; {
		m, over := p.next(r, v)
		if over {
			return moves, at
		}
		require.Less(t, v.Elapsed, time.Minute, "it ends")
		for _, id := range m.Heal {
			add("heal " + families[id])
		}
		v.Active = afterHealing(v, m.Heal).Active
		if m.Start != nil {
			add(m.Start.Family + " " + m.Start.Nodes[0])
			v.Active = append(v.Active, fault.Active{ID: len(families), Fault: *m.Start, Since: v.Elapsed})
			families = append(families, m.Start.Family)
		}
		if m.Rush != "" {
			add("rush " + m.Rush)
		}
		switch {
		case p.receiver != "":
			v.Leaders = []string{p.receiver}
		case slices.Contains(m.Until, fault.Trigger{Event: fault.LeaderElected}):
			v.Leaders = []string{"n2"}
		}
		v.Elapsed += m.Wait
	}
}

func TestRefusalsOutlastALease(t *testing.T) {
	v := searchView(3)
	v.Lease = 20 * time.Second
	for seed := range uint64(8) {
		moves, at := movesOf(t, refusedLinks, seed, v)
		require.Len(t, moves, 2)
		require.Greater(t, at["heal refuse"]-at[moves[0]], v.Lease)
	}
}

func TestALeaderWithALongTailLeadsAgain(t *testing.T) {
	transfers := map[bool]int{}
	for seed := range uint64(20) {
		moves, _ := movesOf(t, longTail, seed, searchView(3))
		backlog := slices.Index(moves, "backlog n1")
		require.Contains(t, []string{"partition n1", "hold n1", "refuse n1"}, moves[backlog-1],
			"it cannot commit the entries")
		transfers[slices.Contains(moves[backlog:], "move-leader n2")]++
	}
	require.Len(t, transfers, 2, "with and without a successor")
}

func TestClientsRushToBothRivals(t *testing.T) {
	for _, s := range []scenario{pausedMinority, slowMinority} {
		moves, _ := movesOf(t, s, 1, searchView(3))
		rushes := slices.DeleteFunc(moves, func(move string) bool { return !strings.HasPrefix(move, "rush") })
		require.Equal(t, []string{"rush n2", "rush n1"}, rushes)
	}
}

func TestANewcomerIsStrandedForSeconds(t *testing.T) {
	for seed := range uint64(8) {
		moves, at := movesOf(t, strandedNewcomer, seed, searchView(3))
		require.Equal(t, []string{"heal replace", "heal refuse"}, moves[2:])
		require.GreaterOrEqual(t, at["heal refuse"]-at["heal replace"], 5*time.Second)
	}
}

// After a silent cut, a snapshot may take many election timeouts to arrive.
func TestThePowerFailsOnlyAfterALateSnapshot(t *testing.T) {
	const late = 2 * time.Second
	for seed := range uint64(20) {
		r, v := rand.New(rand.NewPCG(seed, 1)), searchView(3)
		v.Statuses = map[string]history.Status{"n1": {}, "n2": {}, "n3": {}}
		require.Less(t, reconnection(v), late)
		p := newPlay(builtIn().withExplicit(), r, powerAfterSnapshot)
		arrival, powerFailed := history.Never, history.Never
		for id := 0; len(p.steps) > 0; id++ {
			if v.Elapsed >= arrival {
				v.Events = map[fault.Trigger]uint64{snapshotInstalled: 1}
			}
			m, _ := p.next(r, v)
			v.Active = afterHealing(v, m.Heal).Active
			if m.Start != nil {
				v.Active = append(v.Active, fault.Active{ID: id, Fault: *m.Start, Since: v.Elapsed})
				switch m.Start.Family {
				case "idle":
					arrival = v.Elapsed + late
				case "power":
					powerFailed = v.Elapsed
				}
			}
			v.Elapsed += min(m.Wait, pollInterval)
		}
		require.Greater(t, powerFailed, arrival)
		require.Less(t, powerFailed, history.Never)
	}
}
