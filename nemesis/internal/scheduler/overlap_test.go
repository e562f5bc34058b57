package scheduler

import (
	"encoding/json"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/nemesis/internal/selector"
	"github.com/sunder-dev/sunder/nemesis/internal/trap"
)

// ableView returns the view of a cluster that has every operation.
func ableView(n int) fault.View {
	v := ledByN1(n)
	for _, f := range builtIn().Explicit {
		v.Can = append(v.Can, f.Needs...)
	}
	v.LogKept, v.Lease, v.Left = 10, time.Second, time.Minute
	v.Functions = map[string][]string{}
	for _, name := range target.InternalOperations() {
		v.Functions[name] = []string{"Do", name}
	}
	return v
}

// An enactment is what happened in the play of an overlap.
type enactment struct {
	During  string   `json:"during"`
	Then    []string `json:"then"`
	Inside  string   `json:"inside"`
	Outside string   `json:"outside"`
	// held has the actions that began while a goroutine was held, and resumed says that its process outlived the hold.
	held    []fault.Action
	subject string
	resumed bool
}

// enact plays an overlap. Its trap takes effect after a while, and catches a goroutine or not. As if a lock were held,
// a request to the subject is not answered until the hold has been healed.
func enact(t *testing.T, s scenario, seed uint64, v fault.View, catches bool) (e enactment) {
	c, r := builtIn().withExplicit(), rand.New(rand.NewPCG(seed, 1))
	isTrap := func(f fault.Active) bool { return f.Fault.Family == "freeze" }
	for p, id := newPlay(c, r, s), 0; ; {
		m, over := p.next(r, v)
		if over {
			require.Empty(t, v.Active, "all is healed")
			return e
		}
		require.Less(t, v.Elapsed, 100*max(time.Second, electionTimeout(v)), "it ends")
		for _, f := range v.Active {
			if isTrap(f) && !f.Changing && slices.Contains(v.Up, e.subject) && e.Outside == "" {
				require.Less(t, v.Elapsed, f.Since+trap.LongestHold)
			}
			if slices.Contains(m.Heal, f.ID) {
				require.False(t, f.Changing, "such a heal would be ignored")
				e.resumed = e.resumed || isTrap(f) && !f.Unconfirmed && slices.Contains(v.Up, e.subject)
			}
		}
		v.Active = afterHealing(v, m.Heal).Active
		held := slices.IndexFunc(v.Active, isTrap)
		if f := m.Start; f != nil {
			require.NoError(t, c.Actions.Check(*f, v.Nodes))
			if f.Family == "freeze" {
				require.NoError(t, json.Unmarshal(f.Deeds[0].With, &e))
				e.subject = f.Nodes[0]
			}
			if held >= 0 && !v.Active[held].Changing {
				e.held = append(e.held, f.Deeds...)
			}
			blocks := f.Family == "freeze" || held >= 0 && c.onlyOperations(f) && f.Nodes[0] == e.subject
			v.Active, id = append(v.Active, fault.Active{ID: id, Fault: *f, Since: v.Elapsed, Changing: blocks}), id+1
		}
		v.Elapsed += min(m.Wait, 50*time.Millisecond)
		v.Up, v.Statuses = v.Nodes, map[string]history.Status{}
		for i, f := range v.Active {
			if f.Changing && (isTrap(f) && v.Elapsed > f.Since+100*time.Millisecond || !slices.ContainsFunc(v.Active, isTrap)) {
				v.Active[i].Changing, v.Active[i].Unconfirmed = false, isTrap(f) && !catches
			}
			v.Up = selector.Without(v.Up, c.impact(f.Fault.Deeds...).Down)
		}
		for _, node := range v.Up {
			v.Statuses[node] = history.Status{Applied: uint64(v.Elapsed.Milliseconds())}
		}
	}
}

func overlapsOf(t *testing.T, c Catalogue, v fault.View) scenario {
	o := newOverlaps(c.withExplicit(), v)
	require.NotNil(t, o)
	return o.scenario
}

func TestTargetsKnowTheOperationsThatAreHeld(t *testing.T) {
	firsts, _ := Operations()
	require.Equal(t, target.InternalOperations(), firsts)
}

func TestEveryPairOfOperationsCanMeet(t *testing.T) {
	kinds := map[string]string{
		"compact": "compact", "defragment": "defragment", "save-snapshot": "snapshot", "transfer-leadership": "move-leader",
		"transfer-leadership/stalled": "move-leader", "change-members": "replace", "alarm": "quota-alarm",
		"expire-leases": "pause-clients", "shut-down": "stop-gracefully", "leave": "remove", "crash": "kill",
	}
	all, seed := newOverlaps(builtIn().withExplicit(), ableView(3)), uint64(0)
	for _, first := range all.firsts {
		for _, second := range all.seconds {
			if !all.possible(first, second) {
				continue
			}
			seed++
			o := *all
			o.firsts, o.seconds = []operation{first}, []operation{second}
			e := enact(t, o.scenario, seed, ableView(3+int(seed%3)), true)
			require.Equal(t, "do|"+trap.WithoutPeerState(first.name), e.Inside)
			if kind := kinds[second.name]; kind != "" && !first.ends && first.name == trap.WithoutPeerState(first.name) {
				// Otherwise the simulated subject or leader may be down.
				require.True(t, slices.ContainsFunc(e.held, func(a fault.Action) bool {
					return a.Kind == kind || kind == "kill" && a.Kind == "lose-power"
				}), "%s and %v: %v", e.During, e.Then, e.held)
			}
		}
	}
}

func TestOverlapsContinueFromEarlierRuns(t *testing.T) {
	c, tried := builtIn(), map[trap.Overlap]int{}
	overlapOf := func(first, second string) trap.Overlap {
		return trap.Overlap{Operation: first, Point: "point", Then: second}
	}
	for _, first := range operations {
		for _, second := range operations {
			tried[overlapOf(first.name, second.name)] = 1000
		}
	}
	tried[overlapOf("defragment", "election")] = 3
	freeze := c.Families["freeze"]
	freeze.Counts = trap.Counts{Overlaps: tried}
	c.Families["freeze"] = freeze
	e := enact(t, overlapsOf(t, c, ableView(3)), 1, ableView(3), true)
	require.Equal(t, []string{"defragment", "election"}, []string{e.During, e.Then[len(e.Then)-1]})
}

func TestATransferGoesToTheImpairedPeer(t *testing.T) {
	o := newOverlaps(builtIn().withExplicit(), ableView(5))
	o.firsts = o.firsts[:1]
	o.seconds = slices.DeleteFunc(o.seconds, func(op operation) bool { return op.name != "transfer-leadership/stalled" })
	for seed := range uint64(20) {
		held := slices.DeleteFunc(enact(t, o.scenario, seed, ableView(5), true).held, func(a fault.Action) bool {
			return a.Kind == "pause-clients"
		})
		require.Equal(t, "move-leader", held[1].Kind)
		require.JSONEq(t, `{"to":"`+held[0].Nodes[0]+`"}`, string(held[1].With))
	}
}

func TestNothingIsCausedIfNothingIsHeld(t *testing.T) {
	s := overlapsOf(t, builtIn(), ableView(3))
	for seed := range uint64(150) {
		e := enact(t, s, seed, ableView(3), false)
		require.False(t, slices.ContainsFunc(e.held, func(a fault.Action) bool {
			return a.Kind == "defragment" && e.During != "defragment" || a.Kind == "compact" && e.During != "compact"
		}), "%s and %v: %v", e.During, e.Then, e.held)
	}
}

func TestAGoroutineOfTheLibraryNeverResumesIfThatIsAvoided(t *testing.T) {
	v := ableView(3)
	v.Avoid = []string{target.StalledGoroutines}
	s, resumed := overlapsOf(t, builtIn(), v), 0
	for seed := range uint64(300) {
		v.Timing = &history.Timing{Election: []time.Duration{100 * time.Millisecond, 5 * time.Second}[seed%2]}
		e := enact(t, s, seed, v, true)
		if e.resumed {
			resumed++
			require.Equal(t, raftPackage, e.Outside, "%s and %v", e.During, e.Then)
		}
	}
	require.Greater(t, resumed, 100)
	v.Left = time.Second
	for seed := range uint64(20) {
		e := enact(t, s, seed, v, true)
		require.True(t, e.subject == "" || e.Outside == raftPackage, "the end of the run would release it")
	}
}

func TestNoStartIsHeldIfThatIsAvoided(t *testing.T) {
	v := ableView(3)
	isStart := func(op operation) bool { return op.name == "start" }
	require.True(t, slices.ContainsFunc(newOverlaps(builtIn().withExplicit(), v).firsts, isStart))
	v.Avoid = []string{target.SlowStart}
	require.False(t, slices.ContainsFunc(newOverlaps(builtIn().withExplicit(), v).firsts, isStart))
}

func TestOverlapsOfASingleMember(t *testing.T) {
	v := ableView(1)
	s, met := overlapsOf(t, builtIn(), v), map[string]bool{}
	for seed := range uint64(100) {
		e := enact(t, s, seed, v, true)
		require.Equal(t, "n1", e.subject)
		for _, name := range append(e.Then, e.During) {
			met[name] = true
		}
	}
	require.ElementsMatch(t,
		[]string{
			trap.Load, "apply", "compact", "defragment", "save-snapshot", "take-snapshot", "expire-leases", "shut-down", "start",
			trap.Error, failName, crashName,
		},
		slices.Collect(maps.Keys(met)))
}

func TestOverlapsNeedFailpoints(t *testing.T) {
	withOverlaps := func(v fault.View) (runs int) {
		for seed := range uint64(Turns) {
			v.Seed = seed
			s := &search{Catalogue: builtIn()}
			s.Next(rand.New(rand.NewPCG(seed, 1)), v)
			if _, ok := s.chosen.inner.(*overlapping); ok {
				runs++
			}
		}
		return runs
	}
	v := ableView(3)
	require.Equal(t, 2, withOverlaps(v))
	v.Can = slices.DeleteFunc(v.Can, func(c capability.Name) bool { return c == capability.NodeFailpoint })
	require.Zero(t, withOverlaps(v))
}

func TestATargetFileWithoutALeaderGetsOverlaps(t *testing.T) {
	for seed := range uint64(10) {
		v := ableView(3)
		v.Adapt, v.Leaders, v.Can = true, nil, capability.Missing(v.Can, []capability.Name{capability.Leader})
		r := rand.New(rand.NewPCG(seed, 1))
		v.Seed = seedFor(onOverlaps)
		o, ok := (&search{Catalogue: builtIn()}).pursue(r, v).(*overlapping)
		require.True(t, ok)
		for m := o.Next(r, v); m.Start == nil; m = o.Next(r, v) {
			v.Elapsed += m.Wait
			require.Less(t, v.Elapsed, time.Minute, "it must not wait for a leader")
		}
	}
}

func TestAStuckClusterIsLeftAlone(t *testing.T) {
	s, v := &search{}, ableView(3)
	for i, step := range []struct {
		faults int
		writes uint64
		stuck  bool
	}{{0, 0, false}, {0, 1, false}, {1, 1, false}, {1, 1, false}, {0, 1, false}, {0, 1, true}, {0, 1, true}, {0, 2, false}} {
		v.Elapsed += patience * electionTimeout(v)
		v.Active, v.Events = make([]fault.Active, step.faults), map[fault.Trigger]uint64{acknowledged: step.writes}
		require.Equal(t, step.stuck, s.stuck(v), "step %d", i)
	}
}
