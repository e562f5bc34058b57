package scheduler

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/nemesis/internal/selector"
)

// ledByN1 returns a view of a healthy cluster with an election timeout of 100 ms.
func ledByN1(n int) fault.View {
	return fault.View{
		Nodes: node.Names(n), Up: node.Names(n), Leaders: []string{"n1"}, Can: everything(),
		Timing: &history.Timing{Election: 100 * time.Millisecond},
	}
}

// perform plays a scenario to its end, and returns the faults that it began. Faults take effect at once. If elects is
// set, a node that no fault hits is elected whenever the play waits for that.
func perform(t *testing.T, s scenario, seed uint64, v fault.View, elects bool) (begun []fault.Fault) {
	begun, _ = performProbing(t, s, seed, v, elects)
	return begun
}

// performProbing is like perform, and also returns the members of each probe.
func performProbing(
	t *testing.T, s scenario, seed uint64, v fault.View, elects bool,
) (begun []fault.Fault, probes [][]string) {
	r := rand.New(rand.NewPCG(seed, 1))
	for p := newPlay(builtIn(), r, s); ; {
		m, over := p.next(r, v)
		if over {
			require.Empty(t, v.Active, "all is healed")
			return begun, probes
		}
		if m.Probe != nil {
			probes = append(probes, m.Probe)
		}
		require.Less(t, v.Elapsed, 10*time.Second, "it ends")
		v.Active = afterHealing(v, m.Heal).Active
		if m.Start != nil {
			require.NoError(t, builtIn().Actions.Check(*m.Start, v.Nodes))
			v.Active = append(v.Active, fault.Active{ID: len(begun), Fault: *m.Start, Since: v.Elapsed})
			begun = append(begun, *m.Start)
		}
		whole := selector.Without(v.Nodes, v.Leaders)
		v.Up = v.Nodes
		for _, f := range v.Active {
			v.Up = selector.Without(v.Up, builtIn().impact(f.Fault.Deeds...).Down)
			if f.Fault.Selector != everyLink {
				whole = selector.Without(whole, f.Fault.Nodes)
			}
		}
		v.Statuses = map[string]history.Status{}
		for _, node := range v.Up {
			v.Statuses[node] = history.Status{}
		}
		if elects && slices.Contains(m.Until, fault.Trigger{Event: fault.LeaderElected}) {
			v.Leaders, m.Wait = whole[:1], min(m.Wait, electionTimeout(v)/4)
		}
		v.Elapsed += m.Wait
	}
}

func TestAPlayWithoutItsElectionIsDropped(t *testing.T) {
	begun := perform(t, lateAnswers, 1, ledByN1(3), false)
	require.Len(t, begun, 2, "only the faults of the first round")
}

func TestReturningLeaderIsNotAnElection(t *testing.T) {
	v := ledByN1(3)
	p := &play{roles: roles{selector.Leader: {"n2"}}, term: 5, began: &v}
	for _, term := range []uint64{4, 6} {
		v.Statuses = map[string]history.Status{"n1": {Term: term}}
		_, done := awaitElection(p, nil, v)
		require.Equal(t, term > 5, done)
	}
}

func TestOnlyANewWriteEndsTheWaitForOne(t *testing.T) {
	after := func(writes uint64) fault.View {
		return fault.View{Events: map[fault.Trigger]uint64{{Event: fault.WriteAcknowledged}: writes}}
	}
	p := &play{steps: []step{awaitWrite}}
	_, over := p.next(nil, after(7))
	require.False(t, over)
	_, over = p.next(nil, after(8))
	require.True(t, over)
}

func TestAStartTakesUntilTheNodeAnswers(t *testing.T) {
	p := &play{roles: roles{pivot: {"n2"}}, began: &fault.View{}}
	done := func(after time.Duration, answers string) bool {
		_, done := awaitUp(pivot)(p, nil, fault.View{Elapsed: after, Statuses: map[string]history.Status{answers: {}}})
		return done
	}
	require.False(t, done(time.Second, "n1"))
	require.True(t, done(time.Second, "n2"))
	require.True(t, done(longestStart, "n1"), "it may never answer")
}

func TestALoggedStepMayComeBeforeOrAfterTheNodeAnswers(t *testing.T) {
	sent := map[fault.Trigger]uint64{{Event: fault.Logged, What: history.StepSendsSnapshot}: 1}
	running := map[string]history.Status{"n2": {}}
	for name, views := range map[string][]fault.View{
		"before": {{}, {Events: sent}},
		"after":  {{}, {Elapsed: 3 * defaultElection, Statuses: running}, {Elapsed: 4 * defaultElection, Events: sent}},
		"never":  {{Statuses: running}, {Elapsed: 2 * defaultElection}},
	} {
		p := &play{roles: roles{follower: {"n2"}}, steps: []step{awaitLogged(history.StepSendsSnapshot, follower)}}
		for i, v := range views {
			_, over := p.next(nil, v)
			require.Equal(t, i == len(views)-1, over, name)
		}
	}
}
