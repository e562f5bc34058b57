package history

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// failedOver returns a run in which the leader n1 is killed, and n2 is elected.
func failedOver() *Notes {
	return &Notes{
		Test:   &Test{Nodes: []string{"n1", "n2", "n3"}, Failovers: []PlannedFailover{{Kind: LeaderCrash}}},
		Phases: []Span{{Phase: PhaseEnd}},
		Claims: []Observed[Claim]{{1, 1, "n1", Claim{Term: 2}}, {15, 15, "n2", Claim{Term: 3}}},
		Faults: []Fault{
			{Index: 10, Began: 10, Healing: 20, Healed: 21, Confirmed: true, Impact: Impact{Killed: []string{"n1"}}},
		},
	}
}

func TestLeaderFailures(t *testing.T) {
	n := failedOver()
	want := LeaderFailure{Kind: LeaderCrash, Node: "n1", WasLeader: true, Successor: "n2", At: 10, Elected: 15}
	require.Equal(t, []LeaderFailure{want}, n.LeaderFailures())
	require.Empty(t, n.Omissions())

	n.Faults[0].Impact = Impact{Cut: append(Link{"n1", "n2"}.Both(), Link{"n1", "n3"}.Both()...)}
	want.Kind = LeaderPartition
	require.Equal(t, []LeaderFailure{want}, n.LeaderFailures())

	n.Claims = nil
	require.Equal(t, []LeaderFailure{{Kind: LeaderPartition, Node: "n1", At: 10, Elected: Never}}, n.LeaderFailures())
}

func TestOmittedFailovers(t *testing.T) {
	for name, c := range map[string]struct {
		spoil func(n *Notes)
		why   string
	}{
		"elected after the heal": {func(n *Notes) { n.Claims[1].At = time.Second }, "no other member"},
		"a deposed leader":       {func(n *Notes) { n.Claims[1].What.Term = 1 }, "no other member"},
		"a follower":             {func(n *Notes) { n.Claims[0].Node = "n3" }, "time ran out"},
		"unconfirmed":            {func(n *Notes) { n.Faults[0].Confirmed = false }, "time ran out"},
		"graceful":               {func(n *Notes) { n.Faults[0].Orderly = new(true) }, "time ran out"},
		"beside another fault": {func(n *Notes) {
			n.Faults = append(n.Faults, Fault{ID: 1, Began: 9, Healed: 12})
		}, "time ran out"},
		"interrupted": {func(n *Notes) { *n = Notes{Test: n.Test} }, "ended early"},
		"ruled out": {func(n *Notes) {
			n.Faults = nil
			n.Test.Failovers[0].Obstacle = "too short"
		}, "too short"},
	} {
		n := failedOver()
		c.spoil(n)
		require.Empty(t, n.LeaderFailures(), name)
		require.Len(t, n.Omissions(), 1, name)
		require.Contains(t, n.Omissions()[0], c.why, name)
	}
}

func TestAnOmittedFollowerPartitionIsNamed(t *testing.T) {
	isolate := func(node, a, b string) Impact {
		return Impact{Cut: append(Link{node, a}.Both(), Link{node, b}.Both()...)}
	}
	omitted := []string{"No follower partition test: the time ran out."}
	for name, c := range map[string]struct {
		fault Fault
		want  []string
	}{
		"a follower":  {Fault{Confirmed: true, Impact: isolate("n3", "n1", "n2")}, nil},
		"the leader":  {Fault{Confirmed: true, Impact: isolate("n2", "n1", "n3")}, omitted},
		"unconfirmed": {Fault{Impact: isolate("n3", "n1", "n2")}, omitted},
		"one link":    {Fault{Confirmed: true, Impact: Impact{Cut: Link{"n3", "n2"}.Both()}}, omitted},
	} {
		n := failedOver()
		n.Test.FollowerCut = true
		c.fault.ID, c.fault.Index, c.fault.Began = 1, 30, 30
		n.Faults = append(n.Faults, c.fault)
		require.Equal(t, c.want, n.Omissions(), name)
	}
}

func TestMaintenance(t *testing.T) {
	require.True(t, Fault{F: "move-leader"}.Maintenance())
	require.False(t, Fault{F: "partition:halves"}.Maintenance())
	require.True(t, Fault{F: "vacuum", Orderly: new(true)}.Maintenance())
	require.False(t, Fault{F: "restart", Orderly: new(false)}.Maintenance())
}

func TestATransferIsObservedIfAnotherMemberLeads(t *testing.T) {
	for name, c := range map[string]struct {
		next     string
		at       time.Duration
		observed bool
	}{
		"another member": {"n2", 3 * time.Second, true},
		"the same one":   {"n1", 3 * time.Second, false},
		"much later":     {"n2", time.Minute, false},
	} {
		n := Notes{
			Claims: []Observed[Claim]{{1, time.Second, "n1", Claim{Term: 1}}, {9, c.at, c.next, Claim{Term: 2}}},
			Faults: []Fault{{
				Acknowledged: true, Index: 5, InForce: 3 * time.Second, Impact: Impact{Transfer: true},
			}},
		}
		n.observeTransfers()
		require.Equal(t, c.observed, !n.Faults[0].Acknowledged, name)
	}
}
