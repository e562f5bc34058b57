package scheduler

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
)

// act runs a director against a cluster that exists only as a view, and returns a line for each move. Faults take time
// to come into force and then take nodes down; the leader changes occasionally.
func act(t *testing.T, spec string, seed uint64, can []capability.Name, check func(v fault.View, m fault.Move)) []string {
	streams, err := Parse(spec, time.Second, time.Second)
	require.NoError(t, err)
	require.Len(t, streams, 1)
	d, r := streams[0].Direct(), rand.New(rand.NewPCG(seed, 1))
	world := rand.New(rand.NewPCG(seed, 2))
	nodes := node.Names(5)
	v := fault.View{
		Nodes: nodes, OtherVersions: []string{"v2"}, Can: can, Timing: &history.Timing{Election: 150 * time.Millisecond}, Statuses: map[string]history.Status{},
	}
	var moves []string
	acts := map[int]time.Duration{} // when each fault comes into force
	for id := 0; v.Elapsed < time.Minute; {
		down := map[string]bool{}
		for _, f := range v.Active {
			for _, action := range f.Fault.Deeds {
				for _, n := range action.Nodes {
					down[n] = true
				}
			}
		}
		v.Up, v.Leaders = nil, nil
		for i, n := range nodes {
			if !down[n] {
				v.Up = append(v.Up, n)
				v.Statuses[n] = history.Status{Role: "follower", Applied: uint64(i)}
			}
		}
		if len(v.Up) > 2 {
			v.Leaders = []string{v.Up[world.IntN(len(v.Up))]}
		}
		m := d.Next(r, v)
		check(v, m)
		line, err := json.Marshal(m)
		require.NoError(t, err)
		moves = append(moves, fmt.Sprintf("%v %s", v.Elapsed, line))
		v.Active = slices.DeleteFunc(v.Active, func(f fault.Active) bool { return slices.Contains(m.Heal, f.ID) })
		if m.Start != nil {
			v.Active = append(v.Active, fault.Active{ID: id, Fault: *m.Start, Changing: true})
			acts[id] = v.Elapsed + time.Duration(world.IntN(300))*time.Millisecond
			id++
		}
		require.Positive(t, m.Wait)
		next := v.Elapsed + m.Wait
		for _, f := range v.Active {
			if f.Changing {
				next = min(next, acts[f.ID])
			}
		}
		v.Elapsed = next
		for i, f := range v.Active {
			if f.Changing && acts[f.ID] <= next {
				v.Active[i].Changing, v.Active[i].Since = false, next
			}
		}
	}
	return moves
}

// Parse is nemesis.Default().Parse. The external test package sets it, because importing it here would be a cycle.
var Parse func(spec string, hold, rest time.Duration) ([]fault.Stream, error)

// builtIn returns the catalogue of the built-in faults. The caller may change its families.
func builtIn() Catalogue {
	c := parsedCatalogue()
	c.Families = maps.Clone(c.Families)
	return c
}

var parsedCatalogue = sync.OnceValue(func() Catalogue {
	streams, _ := Parse("swarm", 0, 0)
	return streams[0].Direct().(*adaptive).Catalogue
})

func everything() (can []capability.Name) {
	for _, f := range builtIn().Families {
		can = append(can, f.Needs...)
	}
	return append(can, capability.Leader)
}

// A director's moves are determined by the seed and are valid, and the number of concurrent faults is bounded.
func TestDirectors(t *testing.T) {
	kinds, nodes := builtIn().Actions, node.Names(5)
	for _, spec := range []string{"swarm", "watch"} {
		t.Run(spec, func(t *testing.T) {
			families, maxFaults, selectors, swaps, held, beside := map[string]int{}, 0, map[string]int{}, 0, map[bool]int{}, 0
			for seed := range uint64(20) {
				once := act(t, spec, seed, everything(), func(v fault.View, m fault.Move) {
					for _, id := range m.Heal {
						i := slices.IndexFunc(v.Active, func(f fault.Active) bool { return f.ID == id })
						require.GreaterOrEqual(t, i, 0, "only what stands is healed")
						require.False(t, v.Active[i].Changing, "... and is in force")
						held[v.Elapsed-v.Active[i].Since > 300*time.Millisecond]++
					}
					maxFaults = max(maxFaults, len(v.Active))
					if m.Start == nil {
						return
					}
					require.NoError(t, kinds.Check(*m.Start, nodes))
					require.False(t, builtIn().races(v, m.Start))
					for _, f := range v.Active {
						if f.Changing {
							beside++
						}
					}
					families[m.Start.Family]++
					selectors[m.Start.Selector]++
					if len(m.Heal) > 0 {
						swaps++
					}
				})
				again := act(t, spec, seed, everything(), func(fault.View, fault.Move) {})
				require.Equal(t, once, again, "seed %d", seed)
			}
			require.ElementsMatch(t, slices.Collect(maps.Keys(builtIn().Families)), slices.Collect(maps.Keys(families)))
			require.LessOrEqual(t, maxFaults, 5, "three, one that is swapped, and slow links")
			require.GreaterOrEqual(t, maxFaults, 3)
			require.Positive(t, swaps)
			require.Positive(t, beside, "some begin while others come into force")
			require.Positive(t, held[false], "some faults are over before an election is")
			require.Positive(t, held[true], "some outlast it")
			require.Equal(t, spec != "swarm", selectors[oldLeader] > 0 && selectors[returning] > 0, "%v", selectors)
			require.Positive(t, selectors[victim])
		})
	}
}

// Directors omit faults that the fleet or the target does not support.
func TestDirectorsOmitUnsupportedFaults(t *testing.T) {
	act(t, "watch", 1, append(slices.Clone(builtIn().Families["kill"].Needs), capability.Leader), func(_ fault.View, m fault.Move) {
		if m.Start != nil {
			require.Equal(t, "kill", m.Start.Family)
		}
	})
	act(t, "watch", 1, nil, func(_ fault.View, m fault.Move) { require.Nil(t, m.Start) })
}

// A follower that is isolated to force a snapshot stays isolated just until it lags by more than the retained log.
func TestStarved(t *testing.T) {
	isolated := builtIn().Families["partition"].New("isolate", "n2")
	v := fault.View{
		Nodes: node.Names(3), Up: node.Names(3), Leaders: []string{"n1"}, LogKept: 100, Elapsed: time.Second,
		Statuses: map[string]history.Status{"n1": {Applied: 50}, "n2": {Applied: 40}, "n3": {Applied: 45}},
	}
	r := rand.New(rand.NewPCG(1, 1))
	f := isolated.Next(r, v)
	require.Equal(t, "n2", builtIn().cutOff(v, f))
	v.Active = []fault.Active{{ID: 7, Fault: *f, Since: time.Second}}
	s := newSwarm(builtIn())
	s.episode = episode{starve: 1, until: time.Minute, maxFaults: 1}
	s.planEnds(r, v)
	require.Equal(t, map[int]string{7: "n2"}, s.starved)
	v.Elapsed = 3 * time.Second
	require.Empty(t, s.Next(r, v).Heal)
	v.Statuses["n1"] = history.Status{Applied: 141}
	require.Equal(t, []int{7}, s.Next(r, v).Heal)

	v.Leaders = []string{"n2"}
	require.Empty(t, builtIn().cutOff(v, f), "who leads will not for long")
	require.Zero(t, behind(v, "n9"), "who does not say how far it is, is waited for")
}

// A node with a slow disk is not paused, because a process that is blocked on its disk cannot be stopped.
func TestNodeWithSlowDiskIsNotPaused(t *testing.T) {
	slow := builtIn().Families["slow-disk"].New("slow", "n2").Next(aRand(), ledByN1(3))
	v := fault.View{Nodes: node.Names(3), Active: []fault.Active{{Fault: *slow}}}
	require.True(t, builtIn().pausesSlowDisk(v, plainFault("pause", []string{"n1", "n2"})))
	require.False(t, builtIn().pausesSlowDisk(v, plainFault("pause", []string{"n1"})))
	require.False(t, builtIn().pausesSlowDisk(v, plainFault("kill", []string{"n2"})))
}

// In an episode of single faults, the next fault waits until there is a leader and the load has run for a while.
func TestSingleFaultsWaitForLoad(t *testing.T) {
	s := newSwarm(builtIn())
	s.episode = episode{single: true, maxFaults: 1, until: time.Hour, rest: time.Second, names: []string{"kill"}, holds: map[string]time.Duration{}}
	r := rand.New(rand.NewPCG(1, 1))
	v := fault.View{Nodes: []string{"n1", "n2", "n3"}, Up: []string{"n1", "n2", "n3"}, Can: everything()}
	v.Elapsed, s.lastFault = 10*time.Second, 10*time.Second
	require.Nil(t, s.Next(r, v).Start, "nobody leads")
	v.Elapsed, v.Leaders = 12*time.Second, []string{"n1"}
	require.Nil(t, s.Next(r, v).Start, "somebody has been elected just now")
	v.Elapsed = 12*time.Second + 900*time.Millisecond
	require.Nil(t, s.Next(r, v).Start)
	v.Elapsed = 13 * time.Second
	require.NotNil(t, s.Next(r, v).Start)
}

// With slow elections, some faults wait for a leader; the others start on schedule.
func TestFaultsThatWaitForALeader(t *testing.T) {
	s := newSwarm(builtIn())
	v := fault.View{Elapsed: 10 * time.Second, Timing: &history.Timing{Election: time.Second}}
	s.next, s.leaderSince = 9*time.Second, 9900*time.Millisecond
	require.Equal(t, s.next, s.due(v))
	s.needsLeader = true
	require.Equal(t, 10400*time.Millisecond, s.due(v))
}
