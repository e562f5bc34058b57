package harness_test

import (
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/workload"
	"github.com/sunder-dev/sunder/workloads"
)

// twoWorkloads is a test of register and wait side by side.
func twoWorkloads(t *testing.T, mistakes harnesstest.Mistakes, nemesis string) *harness.Test {
	test := newTest(t, harnesstest.New(mistakes), nemesis)
	wait, err := workloads.NewWait(4, 1)
	require.NoError(t, err)
	test.Workloads = []workload.Named{{Name: "register", Workload: test.Workload}, {Name: "wait", Workload: wait}}
	test.Workload, test.Clients, test.Rate, test.Canaries, test.MinRate = nil, 20, 60, true, 10
	test.About.Workload, test.About.Checkers = "register,wait", append(test.About.Checkers, "wakeup")
	return test
}

func TestWorkloadsSideBySide(t *testing.T) {
	for _, tt := range []struct {
		name, nemesis string
		mistakes      harnesstest.Mistakes
		invalid       []string
	}{
		{name: "correct", nemesis: "mix"},
		{"lost wake-ups", "none", harnesstest.Mistakes{LoseWakeups: true}, []string{"wakeup (wait)"}},
		{"stale reads", "none", harnesstest.Mistakes{StaleReads: true}, []string{"linear (register)", "linear (wait)"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				h, _, err := run(t, t.Context(), twoWorkloads(t, tt.mistakes, tt.nemesis))
				require.NoError(t, err)
				results, err := checkers.Default().Run(t.Context(), h, checkers.ForHistory(h), checking.DefaultOptions())
				require.NoError(t, err)
				var invalid []string
				for _, r := range results {
					if r.Verdict == checking.Invalid {
						invalid = append(invalid, r.Name())
					}
					require.True(t, r.Verdict == checking.Valid || tt.invalid != nil, "%s: %s", r.Name(), r.Why)
				}
				require.Equal(t, tt.invalid, invalid)

				owners := make(map[string]string) // by key
				for _, view := range h.ByWorkload() {
					about, _ := view.Test()
					require.NotEmpty(t, view.Notes().Last.Calls)
					for c := range view.Calls() {
						require.Contains(t, []string{"", about.Workload}, owners[c.Key()], "both use key %s", c.Key())
						require.Contains(t, about.Operations, c.F())
						owners[c.Key()] = about.Workload
					}
				}
				for c := range h.Calls() {
					require.NotEmpty(t, owners[c.Key()], "no view has event %d", c.Index())
				}
			})
		})
	}
}

// A live judge gives each workload's calls to that workload's checkers.
func TestWorkloadsAreJudgedLive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		test := twoWorkloads(t, harnesstest.Mistakes{StaleReads: true}, "none")
		live := checkers.Default().Watch(test.About.Checkers, checking.DefaultOptions())
		defer live.Stop()
		test.Judge, test.FailFast = live, true
		h, _, err := run(t, t.Context(), test)
		require.NoError(t, err)
		require.Len(t, h.Notes().Findings, 1)
		load, _ := h.Notes().Phase(history.PhaseLoad)
		require.Less(t, load.To-load.From, test.TimeLimit/2)
	})
}

func TestWorkloadsThatCannotShareATest(t *testing.T) {
	lock, err := workloads.NewLock(workloads.DefaultTenures())
	require.NoError(t, err)
	for want, spoil := range map[string]func(*harness.Test){
		"either Workload or Workloads":               func(test *harness.Test) { test.Workload = lock },
		"workload wait is listed twice":              func(test *harness.Test) { test.Workloads[0].Name = "wait" },
		"needs a name":                               func(test *harness.Test) { test.Workloads[0].Name = "" },
		"2 workloads need at least 4 clients, got 3": func(test *harness.Test) { test.Clients = 3 },
		"both start client processes": func(test *harness.Test) {
			test.Workloads[0].Workload, test.Workloads[1].Workload = lock, lock
		},
	} {
		test := twoWorkloads(t, harnesstest.Mistakes{}, "none")
		spoil(test)
		require.ErrorContains(t, test.Validate(), want)
	}
}
