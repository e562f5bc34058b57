package scheduler

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/target"
)

func TestALeaderIsKeptInOfficeWithAMinorityOfAnySize(t *testing.T) {
	for name, s := range map[string]scenario{"paused": pausedMinority, "slow": slowMinority} {
		sizes := map[int]bool{}
		for seed := range uint64(40) {
			faults := perform(t, s, seed, ledByN1(7), true)
			require.Len(t, faults, 2, name)
			cut := faults[slices.IndexFunc(faults, func(f fault.Fault) bool { return f.Variant == "halves" })]
			require.Equal(t, "n1", cut.Nodes[0], name)
			require.Len(t, cut.Deeds[0].Links, 2*len(cut.Nodes)*(7-len(cut.Nodes)), "the minority stays connected")
			sizes[len(cut.Nodes)] = true
		}
		require.ElementsMatch(t, []int{1, 2, 3}, slices.Collect(maps.Keys(sizes)), name)
	}
}

func TestASlowClockNeedsAdjustableClocks(t *testing.T) {
	v := promising(3)
	v.Can = capability.Missing(v.Can, []capability.Name{capability.NodeClock}) // as in a run with leases
	require.NotContains(t, played(v, onDefault), "slowMinority")

	v.Speed = 5
	require.Contains(t, played(v, onDefault), "slowMinority")
	require.Equal(t, "clock", perform(t, slowMinority, 1, v, true)[0].Family)
}

// timesOfTwoFaults plays a scenario with two faults, and returns when each began and when it was healed.
func timesOfTwoFaults(s scenario, avoid ...string) (began []time.Duration, healed map[int]time.Duration) {
	v := ledByN1(3)
	v.Avoid = avoid
	healed = map[int]time.Duration{}
	r := aRand()
	for p := newPlay(builtIn(), r, s); len(healed) < 2; {
		m, _ := p.next(r, v)
		for _, id := range m.Heal {
			healed[id] = v.Elapsed
		}
		v.Active = afterHealing(v, m.Heal).Active
		if m.Start != nil {
			v.Active = append(v.Active, fault.Active{ID: len(began), Fault: *m.Start, Since: v.Elapsed})
			began = append(began, v.Elapsed)
		}
		if len(v.Active) == 2 {
			v.Leaders = []string{"n2"}
		}
		v.Elapsed += m.Wait
	}
	return began, healed
}

func TestLateAnswersCanBeAvoided(t *testing.T) {
	timeout := electionTimeout(ledByN1(3))

	t.Run("a slow leader steps down before its links are healed", func(t *testing.T) {
		_, healed := timesOfTwoFaults(slowMinority)
		require.Equal(t, healed[0], healed[1])

		_, healed = timesOfTwoFaults(slowMinority, target.LateAnswers)
		require.Greater(t, healed[1]-healed[0], timeout)
	})

	t.Run("a leader reads its last answers before it is paused", func(t *testing.T) {
		began, _ := timesOfTwoFaults(pausedMinority)
		require.LessOrEqual(t, began[1]-began[0], time.Millisecond)

		began, _ = timesOfTwoFaults(pausedMinority, target.LateAnswers)
		require.GreaterOrEqual(t, began[1]-began[0], timeout/10)
		require.Less(t, began[1]-began[0], timeout/4, "its lease lasts for half a timeout")
	})
}

func TestForgetfulVotersLosePower(t *testing.T) {
	for n := minNodes; n <= 7; n++ {
		for seed := range uint64(10) {
			faults := slices.DeleteFunc(perform(t, forgetfulVoters, seed, ledByN1(n), true), func(f fault.Fault) bool {
				return f.Family != "power"
			})
			back, away := faults[0].Nodes, faults[1].Nodes
			require.Len(t, back, n/2, "the old leader needs all of them")
			require.ElementsMatch(t, ledByN1(n).Nodes[1:], slices.Concat(back, away))
		}
	}
}

func TestTheVotersReturnFirstAndTheWinnerLast(t *testing.T) {
	voted := func(node string) fault.Trigger { return fault.Trigger{Event: fault.VoteGranted, What: node} }
	began := tappedView(7)
	v := began
	v.Elapsed = time.Minute
	v.Leaders = []string{"n2", "n1"}
	v.Events = map[fault.Trigger]uint64{voted("n3"): 1, voted("n5"): 1}
	for seed := range uint64(20) {
		r := rand.New(rand.NewPCG(seed, 1))
		p := &play{began: &began, roles: assignRoles(r, began)}
		_, done := awaitVotes(r)(p, r, v)
		require.True(t, done)
		require.Subset(t, p.roles[returning], []string{"n3", "n5"})
		require.Contains(t, p.roles[absent], "n2")
	}
}
