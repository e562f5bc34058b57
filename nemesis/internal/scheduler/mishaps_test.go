package scheduler

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
)

// threatens reports whether a fault stops the leader n1, or takes its quorum.
func threatens(c Catalogue, f fault.Fault, nodes []string) bool {
	impact := c.impact(f.Deeds...)
	return slices.Contains(slices.Concat(impact.Down, impact.Disk, impact.Frozen, impact.Clock), "n1") ||
		impact.CutOff("n1", nodes)
}

func TestMishapsLeaveTheLeaderInOffice(t *testing.T) {
	c := builtIn().withExplicit()
	for n := minNodes; n <= 7; n++ {
		v := searchView(n)
		v.MajorityServes = true
		all := candidates(c, v, onMishaps)
		require.NotEmpty(t, all)
		for _, m := range append(all, candidate{row: row{scenario: keptLeader(builtIn(), v)}}) {
			for seed := range uint64(20) {
				faults := performInSearch(t, m.scenario, seed, v)
				require.NotEmpty(t, faults)
				for _, f := range faults {
					require.False(t, threatens(c, f, v.Nodes), "%+v", f)
				}
			}
		}
	}
}

func TestStrandedFollowersOutlastAHeldCallAndALease(t *testing.T) {
	for _, speed := range []time.Duration{1, 5} {
		v := searchView(5)
		v.Speed = int(speed)
		v.Timing = &history.Timing{Election: time.Second / speed}
		v.Lease = 2 * time.Second
		least := 2*v.Timing.Election + 14*time.Second/speed + v.Lease
		for seed := range uint64(8) {
			faults := performInSearch(t, strandedFollowers, seed, v)
			require.Len(t, faults, 1)
			require.Len(t, faults[0].Nodes, 2, "the majority goes on")
			require.NotContains(t, faults[0].Nodes, "n1")
			require.Len(t, builtIn().impact(faults[0].Deeds...).Cut, 2*2*3, "both ways, to each of the others")

			moves, at := movesOf(t, strandedFollowers, seed, v)
			require.Len(t, moves, 2)
			lasted := at[moves[1]] - at[moves[0]]
			require.Greater(t, lasted, least)
			require.Less(t, lasted, least+v.Lease, "faster servers need less of the run")
		}
	}
}

func TestRepeatedTransfersCanBeAvoided(t *testing.T) {
	// requests returns each number of transfers that some play has asked for.
	requests := func(avoid ...string) (counts []int) {
		v := searchView(3)
		v.Avoid = avoid
		for seed := range uint64(20) {
			faults := performInSearch(t, failedHandOvers, seed, v)
			transfers := slices.DeleteFunc(faults, func(f fault.Fault) bool { return f.Family != "move-leader" })
			counts = append(counts, len(transfers))
		}
		slices.Sort(counts)
		return slices.Compact(counts)
	}
	require.Equal(t, []int{1, 2, 3}, requests())
	require.Equal(t, []int{1}, requests(target.RepeatedTransfers))
}

func TestDiskErrorsOfFollowersCanBeAvoided(t *testing.T) {
	// hit returns the nodes whose disk some play has failed.
	hit := func(play scenario, avoid ...string) (nodes []string) {
		v := searchView(3)
		v.Avoid = avoid
		for seed := range uint64(40) {
			for _, f := range performInSearch(t, play, seed, v) {
				if f.Family == "disk-error" {
					nodes = append(nodes, f.Nodes...)
				}
			}
		}
		slices.Sort(nodes)
		return slices.Compact(nodes)
	}
	require.Equal(t, []string{"n2", "n3"}, hit(singleError))
	require.Empty(t, hit(singleError, history.FollowerDiskErrors), "a mishap must not fail the leader's disk instead")
	require.Equal(t, []string{"n1", "n2", "n3"}, hit(errorsAmidOperations))
	require.Equal(t, []string{"n1"}, hit(errorsAmidOperations, history.FollowerDiskErrors))
}

func TestADefaultRunProbesAfterEachMishap(t *testing.T) {
	_, probes := performProbing(t, keptLeader(builtIn(), promising(3)), 1, promising(3), false)
	require.GreaterOrEqual(t, len(probes), 4)
}

func TestARunWithMishapsKeepsItsLeader(t *testing.T) {
	const faultTime = time.Minute
	for seed := range uint64(8) {
		s, v := &search{Catalogue: builtIn()}, searchView(5)
		v.Seed = seedFor(onMishaps)
		v.MajorityServes = true
		v.Statuses = map[string]history.Status{"n1": {}, "n2": {}, "n3": {}, "n4": {}, "n5": {}}
		r := rand.New(rand.NewPCG(seed, 1))
		faults := 0
		for id := 0; v.Elapsed < faultTime; id++ {
			v.Left = faultTime - v.Elapsed
			m := s.Next(r, v)
			v.Active = afterHealing(v, m.Heal).Active
			if m.Start != nil {
				faults++
				require.False(t, threatens(s.withExplicit(), *m.Start, v.Nodes), "%+v", m.Start)
				v.Active = append(v.Active, fault.Active{ID: id, Fault: *m.Start, Since: v.Elapsed})
			}
			v.Elapsed += m.Wait
		}
		require.Positive(t, faults, "seed %d", seed)
	}
}
