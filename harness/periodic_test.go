package harness_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/workload"
)

// A fault that begins just before the load ends is still held for the minimum time. Healed immediately, it would be
// unconfirmed and make the run unknown.
func TestNoFaultIsCutShort(t *testing.T) {
	for limit := 20 * time.Second; limit < 23*time.Second; limit += 300 * time.Millisecond {
		for _, spec := range []string{"kill=2s/1s", "partition:halves=2s/0s"} {
			synctest.Test(t, func(t *testing.T) {
				test := newTest(t, harnesstest.New(harnesstest.Mistakes{}), spec)
				test.TimeLimit = limit
				h, _, err := run(t, t.Context(), test)
				require.NoError(t, err)
				require.NotEmpty(t, h.Notes().Faults)
				for _, f := range h.Notes().Faults {
					require.GreaterOrEqual(t, f.Healing-f.InForce, time.Second, "%s of %v", f.F, limit)
				}
			})
		}
	}
}

// A fault stream whose nemesis finds no node to target does not hold its previous fault forever.
func TestStreamWithoutTargetHealsItsLastFault(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, _, err := run(t, t.Context(), newTest(t, harnesstest.New(harnesstest.Mistakes{}), "pause@all=300ms/0s"))
		require.NoError(t, err)
		require.NoError(t, h.Notes().Err())
		faults := h.Notes().Faults
		require.Greater(t, len(faults), 5)
	})
}

// If recovery takes longer than the rest between faults, the stream waits. Otherwise the cluster would never serve.
func TestStreamsWaitForRecovery(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		test := newTest(t, harnesstest.New(harnesstest.Mistakes{SlowToElect: 3 * time.Second}), "partition:halves=500ms/200ms")
		h, _, err := run(t, t.Context(), test)
		require.NoError(t, err)
		faults := h.Notes().Faults
		require.Greater(t, len(faults), 2)
		for i, f := range faults[1:] {
			require.True(t, slices.ContainsFunc(slices.Collect(h.Ops()), func(op history.Op) bool {
				return op.Call.F != "read" && op.Return.Kind == history.OK && op.Return.At >= faults[i].Healed && op.Return.At <= f.Began
			}), "something was written between faults %d and %d", i, i+1)
		}
	})
}

// A stream that is triggered by elections targets each new leader, starting with the current one.
func TestStreamsWaitForTriggers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, _, err := run(t, t.Context(), newTest(t, harnesstest.New(harnesstest.Mistakes{}), "kill@leader=500ms/1s/leader-elected/200ms"))
		require.NoError(t, err)
		faults := h.Notes().Faults
		require.Greater(t, len(faults), 10)
		for _, f := range faults {
			require.Less(t, f.Healing-f.InForce, time.Second, "it is held for as long as it is to be")
		}
	})
}

// A nemesis chooses among the variants that the fleet and the target support.
func TestClocksJump(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, _, err := run(t, t.Context(), newTest(t, harnesstest.New(harnesstest.Mistakes{}), "clock=500ms/100ms"))
		require.NoError(t, err)
		shapes := map[string]bool{}
		for _, f := range h.Notes().Faults {
			shapes[f.F] = true
		}
		require.Contains(t, shapes, "clock:jump")
	})
}

// Each partition has a different majority, which includes the previous minority.
func TestMajoritiesChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		test := newTest(t, harnesstest.New(harnesstest.Mistakes{}), "partition:swing=1s/0s")
		h, _, err := run(t, t.Context(), test)
		require.NoError(t, err)
		faults, nodes := h.Notes().Faults, node.Names(test.Nodes)
		require.Greater(t, len(faults), 5)
		for i, f := range faults[1:] {
			won := 0
			for _, n := range nodes {
				if faults[i].DeclaredImpact.CutOff(n, nodes) {
					require.False(t, f.DeclaredImpact.CutOff(n, nodes), "%s after fault %d", n, i)
					won++
				}
			}
			require.Positive(t, won)
		}
	})
}

// A fault stream that never fires makes the run unknown, whatever other streams do.
func TestUnfiredTriggerMakesTheRunUnknown(t *testing.T) {
	for operation, want := range map[string]checking.Verdict{"write": checking.Valid, "wirte": checking.Unknown} {
		synctest.Test(t, func(t *testing.T) {
			spec := "kill@n1+pause@n2=1s/1s/write-acknowledged:" + operation
			_, results, err := run(t, t.Context(), newTest(t, harnesstest.New(harnesstest.Mistakes{}), spec))
			require.NoError(t, err)
			require.Equal(t, want, results["progress"].Verdict, results["progress"].Why)
		})
	}
}

func TestTheFirstFaultWaitsForALoad(t *testing.T) {
	for _, spec := range []string{"kill@one=1s/500ms", "swarm"} {
		synctest.Test(t, func(t *testing.T) {
			test := newTest(t, harnesstest.New(harnesstest.Mistakes{}), spec)
			test.TimeLimit, test.MinRate = 20*time.Second, 20
			test.Load = func(elapsed time.Duration) workload.Load {
				if elapsed < 3*time.Second {
					return workload.Load{Rate: 2, Clients: 1}
				}
				return workload.Load{Rate: 200, Clients: test.Clients}
			}
			h, results, err := run(t, t.Context(), test)
			require.NoError(t, err)
			require.NotContains(t, results["progress"].Why, "before the first fault")
			require.InDelta(t, 3.6, h.Notes().Faults[0].Began.Seconds(), 0.6)
		})
	}
}

func TestStreamsThatWaitForAWriteTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		test := newTest(t, harnesstest.New(harnesstest.Mistakes{}), "kill@n1=1s/500ms+pause@n2=1s/500ms")
		test.TimeLimit = 20 * time.Second
		test.Load = func(elapsed time.Duration) workload.Load {
			if elapsed < 6*time.Second {
				return workload.Load{Rate: 0.001, Clients: 1}
			}
			return workload.Load{Rate: 200, Clients: test.Clients}
		}
		h, _, err := run(t, t.Context(), test)
		require.NoError(t, err)
		faults := h.Notes().Faults
		require.Greater(t, faults[0].Began, 6*time.Second)
		require.Equal(t, 100*time.Millisecond, faults[1].Began-faults[0].Began)
	})
}
