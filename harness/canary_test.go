package harness_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/history"
)

// Soon all clients of an isolated node are blocked. Only its canary starts new reads there.
func TestCanariesReadWhileOthersWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake := harnesstest.New(harnesstest.Mistakes{})
		test := newTest(t, fake, "partition:isolate@n5")
		test.Target, test.OpTimeout, test.Canaries = quickToElect{fake}, 5*time.Second, true
		h, _, err := run(t, t.Context(), test)
		require.NoError(t, err)
		notes, late := h.Notes(), 0
		cut := notes.Faults[0]
		for c := range h.Calls() {
			if c.Node() == "n5" && c.Begin() > cut.InForce+200*time.Millisecond && c.Begin() < cut.Healing {
				require.True(t, notes.ByCanary(c))
				require.Contains(t, []string{"read", "cas"}, c.F())
				late++
			}
		}
		require.Greater(t, late, 5)
	})
}

// A member of a target file that answers again may have restored a snapshot, so it is asked for retired keys too.
func TestCanariesReadOldKeysAtAMemberThatReturns(t *testing.T) {
	for adapts, want := range map[bool]bool{false: false, true: true} {
		synctest.Test(t, func(t *testing.T) {
			fake := harnesstest.New(harnesstest.Mistakes{})
			test := newTest(t, fake, "partition:isolate@n5")
			test.Target, test.Canaries = wedging{Fake: fake, adaptive: adapts}, true
			h, _, err := run(t, t.Context(), test)
			require.NoError(t, err)

			final, _ := h.Notes().Phase(history.PhaseFinal)
			retired, readsFirstKey := false, false
			for c := range h.Calls() {
				retired = retired || c.Key() == "r0.2"
				if retired && c.Begin() < final.From && c.Node() == "n5" && c.Key() == "r0.0" {
					readsFirstKey = true
				}
			}
			require.Equal(t, want, readsFirstKey)
		})
	}
}

type quickToElect struct{ *harnesstest.Fake }

func (quickToElect) Timing() history.Timing { return history.Timing{Election: 100 * time.Millisecond} }

func TestCanariesDoNotCountAsProgress(t *testing.T) {
	for rate, want := range map[float64]checking.Verdict{200: checking.Valid, 5: checking.Unknown} {
		synctest.Test(t, func(t *testing.T) {
			test := newTest(t, harnesstest.New(harnesstest.Mistakes{}), "kill@one")
			test.Rate, test.OpTimeout, test.Canaries = rate, 100*time.Millisecond, true // canaries make 200 calls a second
			_, results, err := run(t, t.Context(), test)
			require.NoError(t, err)
			require.Equal(t, checking.Valid, results["linear"].Verdict, results["linear"].Why)
			require.Equal(t, want, results["progress"].Verdict, results["progress"].Why)
		})
	}
}

// A node that leaves a read unanswered may be a deposed or a new leader, so it also gets comparisons that must fail.
func TestCanariesCompareAtSilentNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake := harnesstest.New(harnesstest.Mistakes{})
		test := newTest(t, fake, "partition:isolate@n5")
		test.Target, test.OpTimeout, test.Canaries = quickToElect{fake}, 5*time.Second, true
		h, _, err := run(t, t.Context(), test)
		require.NoError(t, err)
		comparisons := 0
		for c := range h.Calls() {
			if h.Notes().ByCanary(c) && c.F() == "cas" {
				comparisons++
				require.Equal(t, "n5", c.Node())
				require.Equal(t, history.Fail, c.Kind(), "it is never indeterminate")
			}
		}
		require.Positive(t, comparisons)
	})
}
