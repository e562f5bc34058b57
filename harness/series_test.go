package harness_test

import (
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/liveness"
	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/nemesis"
)

func TestASeriesOfFailoversOutlastsTheTimeLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		test := newTest(t, harnesstest.New(harnesstest.Mistakes{}), "failover:2")
		test.TimeLimit = 5 * time.Second
		h, results, err := run(t, t.Context(), test)
		require.NoError(t, err)
		require.Equal(t, checking.Valid, results["progress"].Verdict, results["progress"].Why)
		var families []string
		replacing := slices.DeleteFunc(slices.Clone(h.Notes().Faults), isHungDisk)
		for _, s := range liveness.Measure(h).FailoverSamples() {
			if s.Fault == "slow-disk" { // the fake keeps such a leader
				continue
			}
			require.NotContains(t, []string{"", s.Leader}, s.Successor)
			require.Less(t, s.From+s.Elapsed, replacing[len(families)].Healing)
			families = append(families, s.Fault)
		}
		require.Equal(t, slices.Repeat([]string{"kill", "pause", "partition", "restart", "partition"}, 2), families)
		require.Empty(t, h.Notes().Omissions())
	})
}

func isHungDisk(f history.Fault) bool { return len(f.Impact.Disk) > 0 }

// timedFake states an election timeout.
type timedFake struct {
	*harnesstest.Fake
	election time.Duration
}

func (f timedFake) Timing() history.Timing {
	return history.Timing{Heartbeat: f.election / 10, Election: f.election}
}

func TestASeriesGoesOnIfALeaderOutlastsItsHungDisk(t *testing.T) {
	for election, want := range map[time.Duration]time.Duration{0: 5 * time.Second, 4 * time.Second: 20 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			fake := harnesstest.New(harnesstest.Mistakes{})
			test := newTest(t, fake, "failover:2")
			test.Target, test.Rate = timedFake{fake, election}, 20
			h, _, err := run(t, t.Context(), test)
			require.NoError(t, err)

			faults := h.Notes().Faults
			require.Len(t, faults, 12)
			for _, f := range []history.Fault{faults[5], faults[11]} {
				require.True(t, isHungDisk(f) && f.Confirmed, f.F)
				require.InDelta(t, want, f.Healing-f.InForce, float64(time.Second/2))
			}
		})
	}
}

func TestASeriesHangsTheDiskOnceIfTheServerNeverSyncs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, results, err := run(t, t.Context(), newTest(t, harnesstest.New(harnesstest.Mistakes{NeverSyncs: true}), "failover"))
		require.NoError(t, err)
		require.Equal(t, checking.Valid, results["progress"].Verdict, results["progress"].Why)
		require.Len(t, h.Notes().Faults, 16)
		require.True(t, h.Notes().Faults[5].Nothing)
	})
}

// disklessFake is a fleet and a target without simulated disks.
type disklessFake struct{ *harnesstest.Fake }

func (f disklessFake) Can() []capability.Name {
	return capability.Missing(f.Fake.Can(), []capability.Name{capability.NodeDisk})
}

func TestASeriesSaysThatItLeftOutTheHungDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake := harnesstest.New(harnesstest.Mistakes{})
		test := newTest(t, fake, "failover:2")
		test.Target, test.Fleet = disklessFake{fake}, disklessFake{fake}
		h, results, err := run(t, t.Context(), test)
		require.NoError(t, err)
		require.Equal(t, checking.Valid, results["progress"].Verdict, results["progress"].Why)
		require.Len(t, h.Notes().Faults, 10)
		require.Equal(t, []string{"No hung disk: the fleet lacks node.disk."}, h.Notes().Omissions())
	})
}

func TestTheSplitOfASeriesLeavesAMajority(t *testing.T) {
	streams, err := nemesis.Default().Parse("failover:1", 0, 0)
	require.NoError(t, err)
	split, r := streams[0].Series[4], rand.New(rand.NewPCG(1, 1))
	for size, minority := range map[int]int{2: 1, 3: 1, 4: 1, 5: 2, 6: 2} {
		nodes := node.Names(size)
		for range 20 {
			f := split.Next(r, fault.View{Nodes: nodes, Up: nodes, Leaders: []string{"n2"}})
			require.Len(t, f.Nodes, minority, "of %d", size)
			require.Contains(t, f.Nodes, "n2")
		}
	}
}

func TestASeriesEndsIfTheLeaderIsNotReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		test := newTest(t, harnesstest.New(harnesstest.Mistakes{}), "failover")
		test.Nodes, test.Rate = 2, 10
		h, _, err := run(t, t.Context(), test)
		require.NoError(t, err)
		require.Len(t, h.Notes().Faults, 1)
	})
}
