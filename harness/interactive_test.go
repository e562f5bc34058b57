package harness_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/nemesis"
)

// startInteractive runs a test with manual faults. It calls the given function once the cluster serves.
func startInteractive(
	t *testing.T, fake *harnesstest.Fake, somebody func(h *harness.Interactive),
) (*history.History, map[string]checking.Result, error) {
	test := newTest(t, fake, "none")
	test.Interactive = harness.NewInteractive()
	go func() {
		<-test.Interactive.Ready()
		somebody(test.Interactive)
	}()
	return run(t, t.Context(), test)
}

func pick(t *testing.T, what, selector string) fault.Stream {
	stream, err := nemesis.Default().Pick(what, selector)
	require.NoError(t, err)
	return stream
}

// Manual faults are injected, recorded and healed like any others, and form the run's schedule.
func TestManualFaults(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake := harnesstest.New(harnesstest.Mistakes{})
		h, results, err := startInteractive(t, fake, func(h *harness.Interactive) {
			time.Sleep(3 * time.Second)
			asked, err := h.Inject(pick(t, "isolate", "leader"), 0)
			require.NoError(t, err)
			require.NoError(t, asked.Unseen)
			require.Equal(t, []string{"n1"}, asked.Fault.Nodes)
			killed, err := h.Inject(pick(t, "kill", "n3"), 2*time.Second)
			require.NoError(t, err)
			_, err = h.Inject(nemesis.CutLinks(node.Link{From: "n4", To: "n5"}), 0)
			require.NoError(t, err)
			require.True(t, fake.Cut(node.Link{From: "n4", To: "n5"}))
			v, err := h.View()
			require.NoError(t, err)
			require.Len(t, v.Active, 3)
			require.NotContains(t, v.Up, "n3")
			time.Sleep(3 * time.Second)
			v, err = h.View()
			require.NoError(t, err)
			require.Len(t, v.Active, 2, "one was to be healed by itself")
			_, err = h.Heal(killed.ID, asked.ID)
			require.EqualError(t, err, "fault 1 is not active")
			v, err = h.View()
			require.NoError(t, err)
			require.Len(t, v.Active, 1)
			healed, err := h.Heal()
			require.NoError(t, err)
			require.Len(t, healed, 1)
			_, err = h.Inject(pick(t, "pause", "n2"), 0) // healed when the load ends
			require.NoError(t, err)
			time.Sleep(time.Second)
			require.NoError(t, h.End())
			synctest.Wait()
			_, err = h.Inject(pick(t, "pause", "n2"), 0)
			require.ErrorIs(t, err, harness.ErrNotRunning)
		})
		require.NoError(t, err)
		for name, r := range results {
			require.Equal(t, checking.Valid, r.Verdict, "%s: %s", name, r.Why)
		}
		end, ok := h.Notes().Phase(history.PhaseHeal)
		require.True(t, ok)
		require.Less(t, end.From, 15*time.Second, "the load ended before the fault was due")
		s, err := fault.ScheduleOf(h)
		require.NoError(t, err)
		require.Len(t, s.Faults, 4)
		require.InDelta(t, 2, time.Duration(s.Faults[1].For).Seconds(), 0.3)
	})
}

// The caller learns immediately if a manual fault is impossible or its effect was not observed.
func TestManualFaultErrors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		interactive := harness.NewInteractive()
		_, err := interactive.View()
		require.ErrorIs(t, err, harness.ErrNotRunning)
		_, results, err := startInteractive(t, harnesstest.New(harnesstest.Mistakes{BlindCuts: true, NeverPauses: true}), func(h *harness.Interactive) {
			asked, err := h.Inject(pick(t, "pause", "n1"), 0)
			require.NoError(t, err)
			require.Error(t, asked.Unseen)
			_, err = h.Inject(pick(t, "kill", "n9"), 0)
			require.ErrorContains(t, err, "no node matches the target selector")
			require.NoError(t, h.End())
		})
		require.NoError(t, err)
		require.Equal(t, checking.Unknown, results["progress"].Verdict)
	})
}

// A heal that fails ends the run.
func TestFailedManualHealEndsTheRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, _, err := startInteractive(t, harnesstest.New(harnesstest.Mistakes{StuckHeals: true}), func(h *harness.Interactive) {
			_, err := h.Inject(pick(t, "isolate", "n1"), 0)
			require.NoError(t, err)
			_, err = h.Heal()
			require.Error(t, err)
		})
		require.ErrorContains(t, err, "heal partition:isolate")
		require.NoError(t, h.Notes().Err(), "it is healed once")
	})
}
