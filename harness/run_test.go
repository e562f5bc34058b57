package harness_test

import (
	"context"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
	"github.com/sunder-dev/sunder/nemesis"
	"github.com/sunder-dev/sunder/workloads"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// newTest returns a test of the fake cluster.
func newTest(t *testing.T, fake *harnesstest.Fake, spec string) *harness.Test {
	workload, err := workloads.NewRegister(workloads.RegisterOptions{
		Keys: 4, OpsPerKey: 50, Mix: workloads.Mix{"read": 2, "write": 1, "cas": 1}, Seed: 1,
	})
	require.NoError(t, err)
	streams, err := nemesis.Default().Parse(spec, 2*time.Second, time.Second)
	require.NoError(t, err)
	return &harness.Test{
		Target: fake, Fleet: fake, Workload: workload, Lanes: streams, Nodes: 5, OtherVersions: []string{"v2"}, Clients: 10, Rate: 200,
		TimeLimit: 30 * time.Second, OpTimeout: time.Second, LaunchTimeout: 10 * time.Second, RecoverTimeout: 10 * time.Second,
		Seed: 1, Dir: t.TempDir(),
		About: history.Test{Target: "fake", Workload: "register", Nemesis: spec, Checkers: append([]string{"linear", "state", "leader"}, checkers.Always()...)},
	}
}

// run runs a test and checks its history.
func run(t *testing.T, ctx context.Context, test *harness.Test) (*history.History, map[string]checking.Result, error) {
	t.Helper()
	runErr := harness.Run(ctx, test)
	h, warning, err := history.ReadFile(filepath.Join(test.Dir, history.File))
	require.NoError(t, err)
	require.Empty(t, warning)
	return h, judge(t, h), runErr
}

func judge(t *testing.T, h *history.History) map[string]checking.Result {
	t.Helper()
	list, err := checkers.Default().Run(context.Background(), h, checkers.ForHistory(h), checking.DefaultOptions())
	require.NoError(t, err)
	results := map[string]checking.Result{}
	for _, r := range list {
		results[r.Checker] = r
	}
	return results
}

func TestCorrectClusterIsValid(t *testing.T) {
	for _, spec := range []string{"mix", "partition+kill@one+pause@minority=1s/0s", "kill=500ms/0s", "none"} {
		t.Run(spec, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				fake := harnesstest.New(harnesstest.Mistakes{})
				test := newTest(t, fake, spec)
				start := time.Now()
				h, results, err := run(t, t.Context(), test)
				require.NoError(t, err)
				for name, r := range results {
					require.Equal(t, checking.Valid, r.Verdict, "%s: %s", name, r.Why)
				}
				require.True(t, fake.Closed)
				require.Less(t, time.Since(start), test.TimeLimit+3*time.Second)

				var phases []history.Phase
				for _, s := range h.Notes().Phases {
					phases = append(phases, s.Phase)
				}
				require.Equal(t, []history.Phase{"launch", "load", "heal", "recover", "final", "end"}, phases)
				about, ok := h.Test()
				require.True(t, ok)
				require.Equal(t, node.Names(5), about.Nodes)
				require.FileExists(t, filepath.Join(test.Dir, history.TestFile))
				log, err := os.ReadFile(filepath.Join(test.Dir, history.LogDir, "n1.log"))
				require.NoError(t, err)
				require.Contains(t, string(log), "leader 1")
			})
		})
	}
}

// Each bug planted in the cluster, the fleet or the run shows in the verdict of the responsible checker.
func TestPlantedBugsShowInVerdicts(t *testing.T) {
	for name, c := range map[string]struct {
		mistakes harnesstest.Mistakes
		nemesis  string
		checker  string
		verdict  checking.Verdict
		why      string
	}{
		"stale reads":  {harnesstest.Mistakes{StaleReads: true}, "none", "linear", checking.Invalid, "not linearizable"},
		"lost writes":  {harnesstest.Mistakes{LoseWrites: true}, "none", "linear", checking.Invalid, "not linearizable"},
		"two leaders":  {harnesstest.Mistakes{TwoLeaders: true}, "none", "leader", checking.Invalid, "term 1 has 5 leaders"},
		"blind cuts":   {harnesstest.Mistakes{BlindCuts: true}, "partition", "progress", checking.Unknown, "no confirmed effect"},
		"no recovery":  {harnesstest.Mistakes{NoRecovery: true}, "kill@one", "progress", checking.Unknown, "did not recover"},
		"no liveness":  {harnesstest.Mistakes{NoRecovery: true}, "kill@one", "recovery", checking.Invalid, "the cluster does not serve: "},
		"stuck writes": {harnesstest.Mistakes{StuckWrites: true}, "kill@one", "recovery", checking.Invalid, "the cluster accepts no writes: "},
		"closed doors": {harnesstest.Mistakes{KeepsOut: true}, "replace", "recovery", checking.Invalid, "cannot be added"},
		"missed pause": {harnesstest.Mistakes{MissedPauses: true}, "pause", "progress", checking.Unknown, "answered a call"},
		"no restart":   {harnesstest.Mistakes{NoRestart: true}, "kill@n1", "recovery", checking.Invalid, "n1 cannot restart"},
		"a node exits": {harnesstest.Mistakes{Exits: true}, "none", "progress", checking.Unknown, "n1 exited unexpectedly"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				_, results, err := run(t, t.Context(), newTest(t, harnesstest.New(c.mistakes), c.nemesis))
				require.NoError(t, err)
				require.Equal(t, c.verdict, results[c.checker].Verdict, results[c.checker].Why)
				require.Contains(t, results[c.checker].Why, c.why)
			})
		})
	}
}

// The run is valid if waiting clients are woken, and invalid if wakeups are lost.
func TestWaitingClients(t *testing.T) {
	for _, deaf := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			test := newTest(t, harnesstest.New(harnesstest.Mistakes{LoseWakeups: deaf}), "none")
			workload, err := workloads.NewWait(4, 1)
			require.NoError(t, err)
			test.Workload, test.Rate, test.About.Checkers = workload, 20, append(test.About.Checkers, "wakeup")
			_, results, err := run(t, t.Context(), test)
			require.NoError(t, err)
			require.Equal(t, checking.Valid, results["linear"].Verdict, results["linear"].Why)
			require.Equal(t, map[bool]checking.Verdict{false: checking.Valid, true: checking.Invalid}[deaf], results["wakeup"].Verdict,
				results["wakeup"].Why)
		})
	}
}

// A failed heal ends the run, because the cluster's state is then unknown.
func TestAStuckHealEndsTheRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake := harnesstest.New(harnesstest.Mistakes{StuckHeals: true})
		start := time.Now()
		_, results, err := run(t, t.Context(), newTest(t, fake, "partition:halves"))
		require.ErrorContains(t, err, "heal partition:halves: ")
		require.ErrorContains(t, err, "the scissors are stuck")
		require.Less(t, time.Since(start), 10*time.Second)
		require.Equal(t, checking.Unknown, results["progress"].Verdict)
		require.Contains(t, results["progress"].Why, "never healed")
		require.True(t, fake.Closed)
	})
}

func TestAFailedLaunchIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake := harnesstest.New(harnesstest.Mistakes{LaunchFails: true})
		_, results, err := run(t, t.Context(), newTest(t, fake, "mix"))
		require.ErrorContains(t, err, "launch n")
		require.ErrorContains(t, err, "out of paper")
		require.Contains(t, results["progress"].Why, "never served")
	})
}

// An interrupted run still heals its faults, closes the cluster and completes its history.
func TestInterruptionHeals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake := harnesstest.New(harnesstest.Mistakes{})
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		start := time.Now()
		h, results, err := run(t, ctx, newTest(t, fake, "partition:halves@leader=20s/1s"))
		require.ErrorIs(t, err, context.DeadlineExceeded)
		require.Less(t, time.Since(start), 8*time.Second)
		require.NoError(t, h.Notes().Err())
		faults := h.Notes().Faults
		require.NotEmpty(t, faults)
		for _, f := range faults {
			require.NotEqual(t, history.Never, f.Healed)
		}
		require.True(t, fake.Closed)
		require.Equal(t, checking.Valid, results["linear"].Verdict)
		require.Equal(t, checking.Unknown, results["progress"].Verdict, "it was cut short")
	})
}

// An interrupted run says nothing about recovery, however long ago its last fault was.
func TestInterruptionIsNotAFailureToRecover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		test := newTest(t, harnesstest.New(harnesstest.Mistakes{}), "none")
		test.TimeLimit = 5 * time.Minute
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
		defer cancel()
		_, results, err := run(t, ctx, test)
		require.ErrorIs(t, err, context.DeadlineExceeded)
		require.Equal(t, checking.Unknown, results["recovery"].Verdict, results["recovery"].Why)
	})
}

// The same seed gives the same faults, and another seed gives different ones.
func TestTheSeedDecidesFaults(t *testing.T) {
	faults := func(seed uint64) (list []string) {
		synctest.Test(t, func(t *testing.T) {
			test := newTest(t, harnesstest.New(harnesstest.Mistakes{}), "mix")
			test.Seed = seed
			h, _, err := run(t, t.Context(), test)
			require.NoError(t, err)
			for _, f := range h.Notes().Faults {
				list = append(list, f.F+string(f.FaultEvent.Fault))
			}
		})
		return list
	}
	first, again := faults(1), faults(1)
	require.Equal(t, first, again)
	require.NotEqual(t, first, faults(2))
}

// The rate applies to all clients together.
func TestTheRateIsKept(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, _, err := run(t, t.Context(), newTest(t, harnesstest.New(harnesstest.Mistakes{}), "none"))
		require.NoError(t, err)
		calls := 0
		for range h.Ops() {
			calls++
		}
		require.InDelta(t, 200*30, calls, 600)
	})
}

// After an indeterminate call, a client gets a new process number and a new connection. The history reader rejects a
// reused process, so reading it checks the former.
func TestProcessesRetire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, _, err := run(t, t.Context(), newTest(t, harnesstest.New(harnesstest.Mistakes{}), "partition:halves=4s/1s"))
		require.NoError(t, err)
		infos, most := 0, 0
		for op := range h.Ops() {
			most = max(most, op.Call.Process)
			if op.Return.Kind == history.Info {
				infos++
				require.NotEqual(t, "read", op.Call.F, "a read that fails has failed")
			}
		}
		require.NotZero(t, infos)
		require.Greater(t, most, 15)
	})
}

func TestProgressIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		test := newTest(t, harnesstest.New(harnesstest.Mistakes{}), "kill@leader")
		var seen []harness.Progress
		test.Progress = func(p harness.Progress) { seen = append(seen, p) }
		_, _, err := run(t, t.Context(), test)
		require.NoError(t, err)
		last := seen[len(seen)-1]
		require.Greater(t, last.OK, int64(1000))
		require.NotEmpty(t, last.Leader)
		require.Greater(t, last.Term, uint64(1))
		var faults []string
		for _, p := range seen {
			faults = append(faults, p.Faults...)
		}
		require.Contains(t, faults, "kill")
	})
}

// The run waits for a slow cluster to recover after the last heal, up to RecoverTimeout.
func TestTheHealedClusterIsGivenTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake := harnesstest.New(harnesstest.Mistakes{SlowToElect: 5 * time.Second})
		test := newTest(t, fake, "partition:halves")
		test.RecoverTimeout, test.MinRate = 20*time.Second, 5
		_, results, err := run(t, t.Context(), test)
		require.NoError(t, err)
		require.Equal(t, checking.Valid, results["progress"].Verdict, results["progress"].Why)
	})
}

// panics is a workload that panics on a worker's fourth turn.
type panics struct{ workload.Workload }

func (p panics) Next(r *rand.Rand, t workload.Turn) workload.Call {
	if t.Seq == 3 {
		panic("it was not meant to be")
	}
	return p.Workload.Next(r, t)
}

// A panic in a worker ends the run, not the program. Faults are healed and the cluster is removed.
func TestAPanicEndsTheRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake := harnesstest.New(harnesstest.Mistakes{})
		test := newTest(t, fake, "partition")
		test.Workload = panics{test.Workload}
		_, results, err := run(t, t.Context(), test)
		require.ErrorContains(t, err, "a worker crashed: it was not meant to be")
		require.NotErrorIs(t, err, context.Canceled, "nobody has interrupted it")
		require.True(t, fake.Closed)
		require.Equal(t, checking.Unknown, results["progress"].Verdict)
	})
}

// Outside interference is reported as such, and not blamed on the cluster.
func TestOutsideInterferenceIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, results, err := run(t, t.Context(), newTest(t, harnesstest.New(harnesstest.Mistakes{Meddled: true}), "none"))
		require.ErrorContains(t, err, "another program has interfered with the cluster: n2 was disconnected")
		require.Equal(t, checking.Unknown, results["recovery"].Verdict)
		require.Equal(t, checking.Unknown, results["progress"].Verdict)
	})
}

// cutAfterRecovery is a cluster in which another program cuts off n2 just after the first inspection, which follows the
// recovery.
type cutAfterRecovery struct {
	*harnesstest.Fake
	cut *atomic.Bool
}

func (c cutAfterRecovery) Inspect(context.Context) error {
	if c.cut.Swap(true) {
		return errors.New("n2 was disconnected")
	}
	return nil
}

func (c cutAfterRecovery) Dial(ctx context.Context, n node.Node) (target.Client, error) {
	if n.Name() == "n2" && c.cut.Load() {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return c.Fake.Dial(ctx, n)
}

func TestInterferenceWithTheFinalReadsIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := cutAfterRecovery{harnesstest.New(harnesstest.Mistakes{}), new(atomic.Bool)}
		test := newTest(t, c.Fake, "none")
		test.Target = c
		test.Fleet = c
		_, results, err := run(t, t.Context(), test)
		for name, r := range results {
			require.NotEqual(t, checking.Invalid, r.Verdict, "%s: %s", name, r.Why)
		}
		require.Equal(t, checking.Unknown, results["progress"].Verdict)
		require.ErrorContains(t, err, "another program has interfered with the cluster: n2 was disconnected")
	})
}

// Only the state checker finds diverged states, by their hashes.
func TestDivergedStates(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, results, err := run(t, t.Context(), newTest(t, harnesstest.New(harnesstest.Mistakes{Diverged: true}), "mix"))
		require.NoError(t, err)
		require.Equal(t, checking.Invalid, results["state"].Verdict)
		require.Contains(t, results["state"].Why, "at revision")
		require.Equal(t, checking.Valid, results["linear"].Verdict)
	})
}

// A leaderless system can be run and is valid. Targeting its leader is an error.
func TestALeaderlessCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake := harnesstest.New(harnesstest.Mistakes{})
		test := newTest(t, fake, "mix")
		test.Target = harnesstest.Leaderless{Fake: fake}
		test.About.Checkers = append([]string{"linear"}, checkers.Always()...)
		h, results, err := run(t, t.Context(), test)
		require.NoError(t, err)
		for name, r := range results {
			require.Equal(t, checking.Valid, r.Verdict, "%s: %s", name, r.Why)
		}
		require.Empty(t, h.Notes().Claims)
		require.Empty(t, h.Notes().Statuses)
		require.NotEmpty(t, h.Notes().Faults)

		test = newTest(t, fake, "kill@leader")
		test.Target = harnesstest.Leaderless{Fake: fake}
		require.ErrorContains(t, test.Validate(), "nemesis kill@leader needs leader, which the target does not have")
	})
	synctest.Test(t, func(t *testing.T) {
		fake := harnesstest.New(harnesstest.Mistakes{NeverServes: true})
		test := newTest(t, fake, "none")
		test.Target = harnesstest.Leaderless{Fake: fake}
		_, _, err := run(t, t.Context(), test)
		require.ErrorContains(t, err, "is not ready: it reaches no majority")
	})
}

// settling is a workload whose final calls are delayed.
type settling struct{ workload.Workload }

func (settling) Settle() time.Duration { return 7 * time.Second }

func (s settling) Final(calls int) []workload.Call {
	return s.Workload.(workload.Finalizer).Final(calls)
}

// If a workload's state expires on its own, the final calls wait for that, with the cluster healthy and no other calls.
func TestDelayedFinalCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		test := newTest(t, harnesstest.New(harnesstest.Mistakes{}), "none")
		test.Workload = settling{test.Workload}
		h, _, err := run(t, t.Context(), test)
		require.NoError(t, err)
		final, ok := h.Notes().Phase(history.PhaseFinal)
		require.True(t, ok)
		last := 0
		for op := range h.Ops() {
			if op.Call.At >= final.From {
				require.GreaterOrEqual(t, op.Call.At, final.From+7*time.Second)
				last++
			}
		}
		require.Positive(t, last)
	})
}

// expiring is a workload whose state has expired at the given read.
type expiring struct {
	settling
	reads *int
}

func (e expiring) Expired(workload.Outcome) bool {
	*e.reads--
	return *e.reads <= 0
}

func TestFinalCallsWaitOnlyUntilAllHasExpired(t *testing.T) {
	for reads, want := range map[int]time.Duration{11: time.Second, 1000: 7 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			test := newTest(t, harnesstest.New(harnesstest.Mistakes{}), "none")
			test.Workload = expiring{settling{test.Workload}, &reads}
			h, _, err := run(t, t.Context(), test)
			require.NoError(t, err)
			final, _ := h.Notes().Phase(history.PhaseFinal)
			var last time.Duration
			for op := range h.Ops() {
				last = op.Call.At
			}
			require.InDelta(t, want, last-final.From, float64(time.Second/2))
		})
	}
}
