package harness_test

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/wait"
	"github.com/sunder-dev/sunder/harness/workload"
)

// A correct cluster is valid under a director. Faults overlap, and each is healed and confirmed.
func TestADirectedRun(t *testing.T) {
	for _, spec := range []string{"swarm", "watch"} {
		synctest.Test(t, func(t *testing.T) {
			test := newTest(t, harnesstest.New(harnesstest.Mistakes{}), spec)
			h, results, err := run(t, t.Context(), test)
			require.NoError(t, err)
			for name, r := range results {
				require.Equal(t, checking.Valid, r.Verdict, "%s: %s", name, r.Why)
			}
			faults := h.Notes().Faults
			overlaps, idle := 0, 0
			for i, f := range faults {
				require.True(t, f.Confirmed || f.Nothing, "%s: %s", f.F, f.Err)
				if f.Nothing { // for example, a leadership transfer from a node that no longer leads
					idle++
				}
				require.NotEqual(t, history.Never, f.Healed)
				if i > 0 && f.Began < faults[i-1].Healed {
					overlaps++
				}
			}
			require.Greater(t, len(faults), 10)
			require.Less(t, idle, len(faults)/5)
			require.Greater(t, overlaps, 2)
			s, err := fault.ScheduleOf(h)
			require.NoError(t, err)
			require.Len(t, s.Faults, len(faults)-idle, "what it did can be done again")
		})
	}
}

// plan is a scripted director that records the views it is given.
type plan struct {
	moves []fault.Move
	views []fault.View
	// after maps the index of a move to the condition that it waits for.
	after map[int]func(fault.View) bool
}

func (p *plan) Next(_ *rand.Rand, v fault.View) fault.Move {
	if ready := p.after[len(p.views)]; ready != nil && !ready(v) {
		return fault.Move{Wait: time.Hour}
	}
	p.views = append(p.views, v)
	if len(p.moves) == 0 {
		return fault.Move{Wait: time.Hour}
	}
	m := p.moves[0]
	p.moves = p.moves[1:]
	return m
}

func kills(node string) *fault.Fault {
	return &fault.Fault{Family: "kill", Nodes: []string{node}, Deeds: []fault.Action{{Kind: "kill", Nodes: []string{node}}}}
}

func delays(from, to string) *fault.Fault {
	return &fault.Fault{Family: "delay", Nodes: []string{from}, Deeds: []fault.Action{{
		Kind: "delay", Links: []node.Link{{From: from, To: to}}, With: []byte(`{"by":"50ms"}`),
	}}}
}

func TestDirectorViews(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		test := newTest(t, harnesstest.New(harnesstest.Mistakes{}), "watch")
		one := func(v fault.View) bool { return len(v.Active) == 1 && !v.Active[0].Changing }
		p := &plan{
			moves: []fault.Move{
				{Start: kills("n1"), Wait: time.Hour},                               // called again once the fault is in force
				{Start: delays("n2", "n3"), Heal: []int{0}, Wait: time.Millisecond}, // confirming a delay takes longer
				{Heal: []int{0}, Wait: time.Hour},                                   // already being healed
				{Wait: time.Hour, Until: []fault.Trigger{{Event: fault.WriteAcknowledged, After: time.Second}}},
				{Heal: []int{1, 99}, Wait: time.Hour}, // there is no fault 99
			},
			after: map[int]func(fault.View) bool{3: one}, // called again when the delay is in force, and when the kill is healed
		}
		test.Lanes[0].Direct = func() fault.Director { return p }
		h, _, err := run(t, t.Context(), test)
		require.NoError(t, err)
		require.Len(t, p.views, 6)
		first := p.views[0]
		require.Empty(t, first.Active)
		require.Contains(t, first.Can, capability.NodeKill)
		require.Equal(t, []string{"n1"}, first.Leaders)
		require.Equal(t, test.Seed, first.Seed)
		require.InDelta(t, test.TimeLimit.Seconds(), (first.Elapsed + first.Left).Seconds(), 2.1)
		require.Len(t, p.views[1].Active, 1)
		require.Equal(t, "n1", p.views[1].Active[0].Fault.Nodes[0])
		require.False(t, p.views[1].Active[0].Changing)
		require.Positive(t, p.views[1].Active[0].Since)
		require.Len(t, p.views[2].Active, 2, "the first is healed once the second is in force")
		require.True(t, p.views[2].Active[0].Changing)
		require.True(t, p.views[2].Active[1].Changing)
		require.Len(t, p.views[4].Active, 1)
		require.Empty(t, p.views[5].Active)
		faults := h.Notes().Faults
		require.Len(t, faults, 2)
		require.LessOrEqual(t, faults[1].InForce, faults[0].Healing)
		waited := p.views[4].Elapsed - p.views[3].Elapsed
		require.Greater(t, waited, time.Second, "it waits for as long as the trigger says")
		require.Less(t, waited, 10*time.Second, "... and not for the time that it would otherwise")
		writes := fault.Trigger{Event: fault.WriteAcknowledged}
		require.Greater(t, p.views[4].Events[writes], p.views[3].Events[writes])
	})
}

// A fault that takes effect just as the load ends is still held for a while.
func TestTheLastFaultIsHeldToo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		test := newTest(t, harnesstest.New(harnesstest.Mistakes{}), "watch")
		late := &plan{moves: []fault.Move{
			{Wait: test.TimeLimit - 3*time.Second - 5*time.Millisecond}, // the first and last quiet periods take a second or two
			{Start: delays("n2", "n3"), Wait: time.Millisecond},
			{Start: kills("n1"), Wait: time.Hour},
		}}
		test.Lanes[0].Direct = func() fault.Director { return late }
		h, _, err := run(t, t.Context(), test)
		require.NoError(t, err)
		require.Len(t, h.Notes().Faults, 2)
		for _, f := range h.Notes().Faults {
			require.GreaterOrEqual(t, f.Healing-f.InForce, 50*time.Millisecond, f.F)
		}
	})
}

// A finishingPlan has finished once the time for faults is over, and it has made and seen through its moves.
type finishingPlan struct{ plan }

func (p *finishingPlan) Finished(v fault.View) bool {
	return v.Left == 0 && len(p.moves) == 0 && len(v.Active) == 0
}

func TestOnlyADirectorThatFinishesOutlastsTheTimeLimit(t *testing.T) {
	const overtime = 4 * time.Second
	for name, finishes := range map[string]bool{"it finishes": true, "it is cut off": false} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				test := newTest(t, harnesstest.New(harnesstest.Mistakes{}), "watch")
				p := &finishingPlan{plan{moves: []fault.Move{
					{Start: kills("n2"), Wait: time.Hour},
					{Wait: test.TimeLimit + overtime},
					{Heal: []int{0}, Wait: time.Hour},
				}}}
				test.Lanes[0].Direct = func() fault.Director {
					if finishes {
						return p
					}
					return &p.plan
				}
				h, results, err := run(t, t.Context(), test)
				require.NoError(t, err)
				require.Equal(t, checking.Valid, results["recovery"].Verdict)

				kill := h.Notes().Faults[0]
				require.Equal(t, finishes, kill.Healing > test.TimeLimit+overtime)

				var loadEnd time.Duration
				for c := range h.Calls() {
					if !c.Final() {
						loadEnd = max(loadEnd, c.Begin())
					}
				}
				require.InDelta(t, 2, (loadEnd - kill.Healing).Seconds(), 0.2, "the healed cluster gets two seconds of load")
			})
		})
	}
}

// Faults that a director leaves active are healed at the end. A failed heal ends the run.
func TestActiveFaultsAreHealedAtTheEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		test := newTest(t, harnesstest.New(harnesstest.Mistakes{}), "kill")
		test.Lanes[0].Direct = func() fault.Director {
			return &plan{moves: []fault.Move{{Start: kills("n1"), Wait: time.Hour}, {Start: kills("n2"), Wait: time.Hour}, {Wait: time.Hour}}}
		}
		h, results, err := run(t, t.Context(), test)
		require.NoError(t, err)
		require.Equal(t, checking.Valid, results["recovery"].Verdict)
		for _, f := range h.Notes().Faults {
			require.NotEqual(t, history.Never, f.Healed)
		}
	})
	synctest.Test(t, func(t *testing.T) {
		test := newTest(t, harnesstest.New(harnesstest.Mistakes{StuckHeals: true}), "swarm")
		start := time.Now()
		_, _, err := run(t, t.Context(), test)
		require.ErrorContains(t, err, "heal")
		require.Less(t, time.Since(start), test.TimeLimit)
	})
}

// The rate follows the variable load, and roaming clients move between nodes.
func TestVariableLoad(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		test := newTest(t, harnesstest.New(harnesstest.Mistakes{}), "none")
		test.Roam = true
		test.Load = func(elapsed time.Duration) workload.Load {
			switch {
			case elapsed < 10*time.Second:
				return workload.Load{Rate: 1000, Clients: 10}
			case elapsed < 15*time.Second:
				return workload.Load{Rate: 50, Clients: 2, Crowd: workload.AtOne, Node: 4}
			case elapsed < 20*time.Second:
				return workload.Load{Rate: 50, Clients: 2, Crowd: workload.AtLeader}
			}
			return workload.Load{Rate: 50, Clients: 2}
		}
		h, _, err := run(t, t.Context(), test)
		require.NoError(t, err)
		load, _ := h.Notes().Phase(history.PhaseLoad)
		var calls [3]int
		late, last, nodes := map[int]bool{}, map[int]bool{}, map[int]map[string]bool{}
		for c := range h.Calls() {
			worker := h.Event(c.Index()).Process % (test.Clients + test.Nodes)
			if c.Begin() < load.From || c.Begin() >= load.To {
				last[worker] = true
				continue
			}
			calls[int((c.Begin()-load.From)/(10*time.Second))]++
			switch at := c.Begin() - load.From; {
			case at > 11*time.Second && at < 15*time.Second:
				require.Equal(t, "n5", c.Node(), "all are at one")
			case at > 16*time.Second && at < 20*time.Second:
				require.Equal(t, "n1", c.Node(), "all are at the leader")
			}
			if c.Begin() > load.From+11*time.Second {
				late[worker] = true
			}
			if c.Begin() > load.From+10*time.Second && c.Begin() < load.From+21*time.Second {
				continue
			}
			if nodes[worker] == nil {
				nodes[worker] = map[string]bool{}
			}
			nodes[worker][c.Node()] = true
		}
		require.InDelta(t, 10_000, calls[0], 600)
		require.InDelta(t, 50*(load.To-load.From-20*time.Second).Seconds(), calls[2], 100)
		require.Len(t, late, 2)
		require.GreaterOrEqual(t, len(last), test.Clients, "a healed cluster is called by all")
		require.Len(t, nodes[0], 1, "it stays")
		require.Greater(t, len(nodes[3]), 2, "it hops")
		require.True(t, nodes[1]["n1"], "it follows the leader")
	})
}

// ambushKind waits for two seconds. It then takes effect, except in n1.
var ambushKind = fault.ActionKind{
	Waits:  true,
	Impact: func(a fault.Action) (history.Impact, error) { return history.Impact{Frozen: a.Nodes}, nil },
	Do: func(ctx context.Context, in *fault.Injection, a fault.Action) error {
		if !wait.Sleep(ctx, 2*time.Second) || a.Nodes[0] == "n1" {
			return errors.New("nothing came")
		}
		in.Saw("held", a.Nodes)
		return nil
	},
}

func ambush(node string) *fault.Fault {
	return &fault.Fault{Family: "ambush", Nodes: []string{node}, Deeds: []fault.Action{{Kind: "ambush", Nodes: []string{node}}}}
}

// A fault that waits is in the history only from its effect on, and not at all if it misses or is withdrawn.
func TestAFaultThatWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		test := newTest(t, harnesstest.New(harnesstest.Mistakes{}), "watch")
		test.Lanes[0].Deeds["ambush"] = ambushKind
		p := &plan{moves: []fault.Move{
			{Start: ambush("n1"), Wait: time.Hour},
			{Start: ambush("n2"), Wait: time.Second},
			{Heal: []int{1}, Wait: time.Hour},
			{Start: ambush("n3"), Wait: time.Hour},
			{Wait: time.Second},
			{Heal: []int{2}, Wait: time.Hour},
		}}
		test.Lanes[0].Direct = func() fault.Director { return p }
		h, _, err := run(t, t.Context(), test)
		require.NoError(t, err)

		require.Empty(t, p.views[1].Active, "it has missed")
		require.Empty(t, p.views[3].Active, "it was withdrawn")
		require.Equal(t, p.views[2].Elapsed, p.views[3].Elapsed, "at once")
		faults := h.Notes().Faults
		require.Len(t, faults, 1)
		require.Equal(t, []string{"n3"}, faults[0].Impact.Frozen)
		require.True(t, faults[0].Confirmed)
		require.InDelta(t, faults[0].InForce, faults[0].Began, float64(time.Millisecond))
	})
}

// A fault may take effect while its director decides to withdraw it. It then stays, so that it lasts long enough to count.
func TestALateWithdrawal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		test := newTest(t, harnesstest.New(harnesstest.Mistakes{}), "watch")
		test.Lanes[0].Deeds["ambush"] = ambushKind
		decideUntilTheEffect := func(fault.View) bool {
			time.Sleep(time.Second)
			synctest.Wait()
			return true
		}
		p := &plan{after: map[int]func(fault.View) bool{1: decideUntilTheEffect}, moves: []fault.Move{
			{Start: ambush("n2"), Wait: time.Second},
			{Heal: []int{0}, Wait: time.Hour},
			{Wait: time.Second},
			{Heal: []int{0}, Wait: time.Hour},
		}}
		test.Lanes[0].Direct = func() fault.Director { return p }
		h, _, err := run(t, t.Context(), test)
		require.NoError(t, err)

		require.True(t, p.views[1].Active[0].Changing, "the director saw it waiting")
		faults := h.Notes().Faults
		require.Len(t, faults, 1)
		require.True(t, faults[0].Confirmed, faults[0].Err)
		require.InDelta(t, time.Second, faults[0].Healing-faults[0].InForce, float64(time.Millisecond))
	})
}

func TestAFaultThatEndsBeforeItsHeal(t *testing.T) {
	for actions, lasts := range map[int]time.Duration{1: time.Second, 2: 3 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			test := newTest(t, harnesstest.New(harnesstest.Mistakes{}), "watch")
			test.Lanes[0].Deeds["brief"] = fault.ActionKind{
				Impact: func(a fault.Action) (history.Impact, error) { return history.Impact{Frozen: a.Nodes}, nil },
				Do: func(_ context.Context, in *fault.Injection, a fault.Action) error {
					time.AfterFunc(time.Second, in.Ended)
					in.Saw("held", a.Nodes)
					return nil
				},
			}
			deeds := slices.Repeat([]fault.Action{{Kind: "brief", Nodes: []string{"n1"}}}, actions)
			p := &plan{moves: []fault.Move{
				{Start: &fault.Fault{Family: "brief", Nodes: []string{"n1"}, Deeds: deeds}, Wait: time.Hour},
				{Wait: 3 * time.Second},
				{Heal: []int{0}, Wait: time.Hour},
			}}
			test.Lanes[0].Direct = func() fault.Director { return p }
			h, _, err := run(t, t.Context(), test)
			require.NoError(t, err)

			f := h.Notes().Faults[0]
			require.Equal(t, lasts, f.Healing-f.InForce)
			require.Equal(t, 3*time.Second, f.Healed-f.InForce)
		})
	}
}
