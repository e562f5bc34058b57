package scheduler

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
)

// Every variant of every scenario makes valid faults, terminates and heals them all, whether or not the cluster elects
// a leader.
func TestScenarios(t *testing.T) {
	for _, p := range candidates(Catalogue{}, fault.View{Lease: time.Second, LogKept: 100, Can: []capability.Name{capability.MVCC}}, defaultRun) {
		for n := minNodes; n <= 7; n++ {
			for seed := range uint64(20) {
				require.NotEmpty(t, perform(t, p.scenario, seed, ledByN1(n), seed%4 > 0))
			}
		}
	}
}

func TestBlackoutsLeaveNoSurvivor(t *testing.T) {
	v := ledByN1(5)
	faults := perform(t, blackouts, 1, v, true)
	require.Greater(t, len(faults), 1)
	for _, f := range faults {
		require.Equal(t, v.Nodes, f.Deeds[0].Nodes)
	}
}

func TestDelayedRepliesOutlastLeaderMessages(t *testing.T) {
	faults := perform(t, lateAnswers, 1, ledByN1(3), true)
	require.Equal(t, "delay", faults[0].Family)
	require.ElementsMatch(t, []node.Link{{From: "n2", To: "n1"}, {From: "n3", To: "n1"}}, faults[0].Deeds[0].Links)
	require.Equal(t, "partition", faults[1].Family)
	require.ElementsMatch(t, []node.Link{{From: "n1", To: "n2"}, {From: "n1", To: "n3"}}, faults[1].Deeds[0].Links)
	require.Equal(t, []string{"n2"}, faults[2].Nodes, "its successor is next")
}

func TestNoLeaderIsLateWhereDelaysAreTooShort(t *testing.T) {
	with := func(election time.Duration) []candidate {
		return candidates(Catalogue{}, fault.View{Timing: &history.Timing{Election: election}}, defaultRun)
	}
	require.Len(t, with(maxDelay), len(with(maxDelay/2))-1)
}

func TestBlackoutsAlsoCutThePower(t *testing.T) {
	families := map[string]bool{}
	for seed := range uint64(10) {
		families[perform(t, blackouts, seed, ledByN1(3), true)[0].Family] = true
	}
	require.Equal(t, map[string]bool{"failpoint": true, "failpoint-power": true}, families)
}

func TestOutlastLeaseWaitsLongerThanALease(t *testing.T) {
	v := fault.View{Elapsed: time.Minute, Lease: 2 * time.Second}
	began := v
	p, outlast := &play{began: &began}, outlastLease(rand.New(rand.NewPCG(1, 1)))
	m, done := outlast(p, nil, v)
	require.False(t, done)
	require.Greater(t, m.Wait, v.Lease)
	v.Elapsed += m.Wait
	_, done = outlast(p, nil, v)
	require.True(t, done)
}

func TestAwaitBehind(t *testing.T) {
	for _, tt := range []struct {
		name    string
		lacks   uint64
		elapsed time.Duration
		done    bool
	}{
		{"the log is still there", 100, time.Second, false},
		{"the entries may be in flight", 100 + inFlight, time.Second, false},
		{"a snapshot is needed", 101 + inFlight, time.Second, true},
		{"the load is too light", 0, maxStarved, true},
	} {
		v := fault.View{Elapsed: tt.elapsed, LogKept: 100, Statuses: map[string]history.Status{
			"n1": {Applied: 5 + tt.lacks}, "n2": {Applied: 5},
		}}
		_, done := awaitBehind(laggards)(&play{began: &fault.View{}, roles: roles{laggards: {"n2"}}}, nil, v)
		require.Equal(t, tt.done, done, tt.name)
	}
}

// tappedView returns the view of a cluster whose messages are checked.
func tappedView(n int) fault.View {
	v := ledByN1(n)
	v.Can = append(v.Can, capability.LinkTap, capability.RaftMessages)
	return v
}

func TestServerScenarios(t *testing.T) {
	for _, s := range []scenario{frozenLeader, hiddenCommit, interruptedTerms, halfHeard, handOvers, unheardHandOver} {
		for n := minNodes; n <= 7; n++ {
			for seed := range uint64(20) {
				require.NotEmpty(t, perform(t, s, seed, tappedView(n), seed%4 > 0))
			}
		}
	}
}

func TestHiddenCommitMutesTheLeaderAfterTheLargeEntry(t *testing.T) {
	faults := perform(t, hiddenCommit, 1, tappedView(3), true)
	require.Len(t, faults, 5)
	require.NotContains(t, faults[0].Nodes, "n1", "a follower falls behind")
	require.Equal(t, "slow-disk", faults[1].Family)
	require.ElementsMatch(t, []string{"n1", "n2", "n3"}, slices.Concat([]string{"n1"}, faults[0].Nodes, faults[1].Nodes))
	require.Equal(t, fault.Action{Kind: "large-entry", Nodes: []string{"n1"}}, faults[2].Deeds[0])
	require.ElementsMatch(t, []node.Link{{From: "n1", To: "n2"}, {From: "n1", To: "n3"}}, faults[3].Deeds[0].Links)
}
