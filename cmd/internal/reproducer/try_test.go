package reproducer

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/liveness"
	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/harness/wait"
	"github.com/sunder-dev/sunder/nemesis"
	"github.com/sunder-dev/sunder/reports"
)

const finding = "linear/stale-read"

// A standIn is a [Runner] whose runs end as a function of their flags and the names of their steps says.
type standIn struct {
	dir  string
	end  func(ctx context.Context, flags Flags, steps []string) child.Ended
	runs int
}

func (s *standIn) Begin([]string) (string, error) { return os.MkdirTemp(s.dir, "") }
func (s *standIn) Discard(dir string) error       { return os.RemoveAll(dir) }

func (s *standIn) Run(ctx context.Context, _ string, args []string) (child.Ended, error) {
	s.runs++
	flags := Flags{}
	for _, arg := range args {
		name, value, _ := strings.Cut(strings.TrimPrefix(arg, "--"), "=")
		flags[name] = value
	}
	var steps []string
	if flags["schedule"] != "" {
		schedule, err := nemesis.Default().ReadSchedule(flags["schedule"])
		if err != nil {
			return child.Ended{}, err
		}
		for _, f := range schedule.Faults {
			name, _, _ := strings.Cut(f.Name(), "@")
			steps = append(steps, name)
		}
	}
	return s.end(ctx, flags, steps), nil
}

func clean(change func(*reports.Summary)) child.Ended {
	s := &reports.Summary{Verdict: checking.Valid, Complete: []string{"linear"}, Conditions: &reports.Conditions{}}
	if change != nil {
		change(s)
	}
	codes := map[checking.Verdict]int{checking.Invalid: child.Invalid, checking.Unknown: child.Unknown}
	return child.Ended{Code: codes[s.Verdict], Summary: s}
}

func invalid(signature string) child.Ended {
	return clean(func(s *reports.Summary) {
		s.Verdict = checking.Invalid
		s.Signatures = []string{signature}
	})
}

// inTurn returns a stand-in whose runs have these ends. The last one repeats.
func inTurn(t *testing.T, ends ...child.Ended) *standIn {
	s := &standIn{dir: t.TempDir()}
	s.end = func(context.Context, Flags, []string) child.Ended { return ends[min(s.runs, len(ends))-1] }
	return s
}

func TestRepeat(t *testing.T) {
	idleStep := clean(func(s *reports.Summary) {
		s.Verdict = checking.Unknown
		s.Why = "step 1 acted in 0 of 9 rounds"
	})
	tolerated := clean(func(s *reports.Summary) { s.Tolerated = []string{finding} })
	cut := invalid("log/panic/x")
	cut.Summary.Conditions.FailedFast = true
	narrowed := clean(func(s *reports.Summary) { s.Conditions.Narrowed = map[string]string{"x#1": "disk-error"} })
	crashed := clean(nil)
	crashed.Code = child.Error

	for name, c := range map[string]struct {
		rate Rate
		ends []child.Ended
		want string
		runs int
	}{
		"a hit":           {Rate{Hits: 4, Tries: 5}, []child.Ended{clean(nil), invalid(finding)}, "reproduced: try 2", 2},
		"another anomaly": {Rate{}, []child.Ended{invalid("linear/lost-write")}, "reproduced: try 1", 1},
		"a fix":           {Rate{Hits: 4, Tries: 5}, []child.Ended{clean(nil)}, "not reproduced: 5 clean runs", 5},
		"a lower rate":    {Rate{Hits: 2, Tries: 5}, []child.Ended{clean(nil)}, "not reproduced: 16 clean runs", 16},
		"too low a rate":  {Rate{Hits: 1, Tries: 5}, []child.Ended{clean(nil)}, "cannot tell: 20 clean runs, but 95", 20},
		"no rate":         {Rate{}, []child.Ended{clean(nil)}, "cannot tell: 5 clean runs, but it is not known", 5},
		"fewer faults":    {Rate{Hits: 5, Tries: 5}, []child.Ended{narrowed}, "cannot tell: 5 clean runs, but it is not known", 5},
		"as few faults":   {Rate{Hits: 5, Tries: 5, Avoided: []string{"x#1"}}, []child.Ended{narrowed}, "not reproduced", 5},
		"one blind try":   {Rate{Hits: 5, Tries: 5}, []child.Ended{idleStep, clean(nil)}, "not reproduced: 5 clean", 6},
		"an idle step":    {Rate{Hits: 5, Tries: 5}, []child.Ended{idleStep}, "cannot tell: step 1 acted in 0", 3},
		"tolerated":       {Rate{Hits: 5, Tries: 5}, []child.Ended{tolerated}, "reproduced", 1},
		"a shorter load":  {Rate{Hits: 5, Tries: 5}, []child.Ended{cut}, "another violation: no try showed the bug, but 3", 3},
		"one other bug":   {Rate{Hits: 5, Tries: 5}, []child.Ended{invalid("log/panic/x"), clean(nil)}, "another violation", 5},
		"a crash":         {Rate{Hits: 5, Tries: 5}, []child.Ended{crashed}, "cannot tell: exit code 255", 3},
		"wrong flags":     {Rate{}, []child.Ended{{Code: child.Usage, Stderr: "sunder: no"}}, "cannot tell: exit code 254: no", 1},
	} {
		t.Run(name, func(t *testing.T) {
			runner := inTurn(t, c.ends...)
			tester := Tester{Runner: runner}
			answer, err := tester.Repeat(t.Context(), []Reproducer{{Finding: finding, Rate: c.rate}}, 20, nil)
			require.NoError(t, err)
			require.True(t, strings.HasPrefix(answer.String(), c.want), answer.String())
			require.Equal(t, c.runs, runner.runs)
		})
	}
}

func TestCleanTriesOfOneWayDoNotSpeakForAnother(t *testing.T) {
	runner := &standIn{dir: t.TempDir(), end: func(_ context.Context, _ Flags, steps []string) child.Ended {
		return clean(func(s *reports.Summary) {
			if steps != nil {
				s.Verdict = checking.Unknown
				s.Why = "step 1 acted in 0 of 9 rounds"
			}
		})
	}}
	replay := &Schedule{Faults: []Step{{sentence: "at 1s kill n1 for 1s"}}}
	ways := []Reproducer{{Finding: finding}, {Finding: finding, Schedule: replay}}
	tester := Tester{Runner: runner}
	answer, err := tester.Repeat(t.Context(), ways, 30, func(string) (Rate, error) { return Rate{Hits: 3, Tries: 5}, nil })
	require.NoError(t, err)
	require.Equal(t, "cannot tell: step 1 acted in 0 of 9 rounds", answer.String())
}

func TestAFindingWithoutAVariantStandsForAll(t *testing.T) {
	tester := Tester{Runner: inTurn(t, invalid("log/panic/nil-dereference/get"))}
	answer, err := tester.Repeat(t.Context(), []Reproducer{{Finding: "log/panic"}}, 20, nil)
	require.NoError(t, err)
	require.Equal(t, Reproduced, answer.Verdict, answer.Why)
	require.Empty(t, tester.Others)
}

func TestAPersistentRepeatNeedsNoRate(t *testing.T) {
	tester := Tester{Runner: inTurn(t, append(slices.Repeat([]child.Ended{clean(nil)}, 99), invalid(finding))...)}
	tester.Persistent = true
	answer, err := tester.Repeat(t.Context(), []Reproducer{{Finding: finding}}, 100, nil)
	require.NoError(t, err)
	require.Equal(t, "reproduced: try 100 showed "+finding, answer.String())
}

func TestATryWithAnExitIsKept(t *testing.T) {
	tester := Tester{Runner: inTurn(t, clean(func(s *reports.Summary) { s.Exits = []liveness.Exit{{Node: "n1"}} }))}
	answer, err := tester.Repeat(t.Context(), []Reproducer{{Finding: finding}}, 20, nil)
	require.NoError(t, err)
	require.Equal(t, "cannot tell: n1 exited unexpectedly", answer.String())
	require.DirExists(t, tester.Others[unexpectedExit])
}

func TestAnInconclusiveTryIsKeptOnRequest(t *testing.T) {
	tester := Tester{Runner: inTurn(t, clean(func(s *reports.Summary) { s.Complete = []string{"kv"} })), KeepInconclusive: true}
	answer, err := tester.Repeat(t.Context(), []Reproducer{{Finding: finding}}, 20, nil)
	require.NoError(t, err)
	require.Equal(t, "cannot tell: the run has no checker linear", answer.String())
	require.DirExists(t, answer.Dir)
}

func TestAnotherFindingIsKeptAndFails(t *testing.T) {
	runner := inTurn(t, invalid("log/panic/x"))
	tester := Tester{Runner: runner}
	measured := 0
	answer, err := tester.Repeat(t.Context(), []Reproducer{{Finding: finding}}, 20, func(string) (Rate, error) {
		measured++
		return Rate{Hits: 5, Tries: 5}, nil
	})
	require.NoError(t, err)
	require.Equal(t, OtherViolation, answer.Verdict)
	require.Equal(t, 1, measured)

	kept, err := filepath.Glob(filepath.Join(runner.dir, "*"))
	require.NoError(t, err)
	require.Equal(t, map[string]string{"log/panic/x": kept[0]}, tester.Others)
	require.Len(t, kept, 1)
	own, err := Read(filepath.Join(kept[0], File))
	require.NoError(t, err)
	require.Equal(t, "log/panic/x", own.Finding)
}

// The server still has the bug. Each experiment measures a rate as shrink does, and then asks whether the bug is fixed.
func TestNotReproducedIsWrongNoMoreOftenThanItSays(t *testing.T) {
	const experiments, mostTries = 100_000, 100
	random := rand.New(rand.NewPCG(1, 2))
	for percent := 5; percent <= 100; percent += 5 {
		hit := func() bool { return random.IntN(100) < percent }
		var claims []float64
		for range experiments {
			rate := Rate{Tries: FreshTries}
			for range FreshTries {
				if hit() {
					rate.Hits++
				}
			}
			var a Answer
			for a.Verdict != NotReproduced && a.Clean < mostTries && rate.Hits > 0 && !hit() {
				a.Clean++
				if rate.rulesOut(a.Clean, mostLuck) {
					a.conclude(rate, Try{})
					claims = append(claims, a.Luck)
				}
			}
		}

		t.Logf("at %d %%, %.2f %% are wrong", percent, 100*float64(len(claims))/experiments)
		slices.Sort(claims)
		for i, luck := range claims {
			if wrong := float64(i+1) / experiments; wrong > luck {
				t.Fatalf("at %d %%, %v of the answers are wrong with a chance of at most %v", percent, wrong, luck)
			}
		}
	}
}

// shrinkInBubble shrinks a run of twelve faults, two workloads and some settings. A try takes simulated time. meanTime
// returns its mean time to the violation, or 0.
func shrinkInBubble(
	t *testing.T, s Shrinker, stopAfter time.Duration, meanTime func(flags Flags, steps []string) time.Duration,
) (result Result, elapsed time.Duration, err error) {
	h := newRecording(t)
	for i, name := range strings.Fields("kill unplug kill unplug kill unplug kill unplug pause restart compact unplug") {
		h.fault(300*time.Duration(i), 100, name, fmt.Sprintf(`"deed":%q,"nodes":["n1"]`, name))
	}
	run := &Run{round: roundOf(&h.History, 4*time.Second, nil), elapsed: 4 * time.Second}
	seeded := Reproducer{Finding: finding}.With(Flags{
		"nodes": "5", "workload": "register,kv", "nemesis": "search", "ledger": "l.json", "tls": "true",
		"target-flag": "a=1,b=2", "time-limit": "30s", "bug": "x",
	})

	random := rand.New(rand.NewPCG(1, 2))
	dir := t.TempDir()
	s.Runner = &standIn{dir: dir, end: func(ctx context.Context, flags Flags, steps []string) child.Ended {
		load, _ := time.ParseDuration(flags["time-limit"])
		end := clean(nil)
		if first := time.Duration(random.ExpFloat64() * float64(meanTime(flags, steps))); first > 0 && first < load {
			load = first
			end = invalid(finding)
			end.Summary.Conditions.FailedFast = true
		}
		if !wait.Sleep(ctx, load+2*time.Second) {
			return child.Ended{Code: child.Interrupted}
		}
		end.Summary.Conditions.Load = load
		return end
	}}
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer time.AfterFunc(stopAfter, cancel).Stop()
		defer cancel()
		began := time.Now()
		result, err = s.Shrink(ctx, seeded, run)
		elapsed = time.Since(began)
	})

	left, _ := filepath.Glob(filepath.Join(dir, "*"))
	require.Equal(t, strings.Fields(result.Hit.Dir), append([]string{}, left...), "only the evidence stays")
	return result, elapsed, err
}

func needsTwoSteps(flags Flags, steps []string) time.Duration {
	hasSteps := slices.Contains(steps, "pause") && slices.Contains(steps, "compact")
	if hasSteps && strings.Contains(flags["workload"], "kv") && strings.Contains(flags["target-flag"], "b=2") {
		return time.Second
	}
	return 0
}

func TestShrinkKeepsWhatIsNecessary(t *testing.T) {
	s := Shrinker{Budget: DefaultBudget, Tries: DefaultTries, Need: DefaultNeed}
	r, _, err := shrinkInBubble(t, s, time.Hour, needsTwoSteps)
	require.NoError(t, err)

	require.Equal(t, "5 of 5 tries", r.Rate.String())
	require.True(t, r.IsMeasured())
	require.Equal(t, Flags{"nodes": "3", "workload": "kv", "target-flag": "b=2", "bug": "x"},
		r.Settings().without("time-limit"))
	require.Equal(t, []string{
		"step 1 (pause); without that, the bug showed in 0 of 2 tries",
		"step 2 (compact); without that, the bug showed in 0 of 2 tries",
		"--target-flag b; without that, the bug showed in 0 of 2 tries",
	}, r.Necessary)
	require.Empty(t, r.Doubtful)
	require.Empty(t, r.Untried)
}

func TestShrinkKeepsTheServerSettingsThatTheUserGave(t *testing.T) {
	settings := Flags{"target-flag": "sync=true", "server-config": "prod.yaml", "tls": "true", "speed": "2"}
	for name, tt := range map[string]struct {
		random []string
		want   Flags
	}{
		"all are given":   {nil, settings},
		"some are random": {[]string{"speed", "tls"}, Flags{"target-flag": "sync=true", "server-config": "prod.yaml"}},
		"pairs are random": {
			[]string{"target-flag"}, Flags{"server-config": "prod.yaml", "tls": "true", "speed": "2"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := Shrinker{Budget: time.Hour, Tries: DefaultTries, Need: DefaultNeed}
			s.Runner = &standIn{dir: t.TempDir(), end: func(_ context.Context, flags Flags, _ []string) child.Ended {
				require.Subset(t, flags, tt.want, "no try lacks them")
				return invalid(finding)
			}}
			run := &Run{finding: checking.Finding{Signature: finding}}
			run.Test.Randomized = tt.random
			seeded := run.Seeded(settings.with("nemesis", "none").with("no-tap", "true"))

			r, err := s.Shrink(t.Context(), seeded, run)
			require.NoError(t, err)
			require.Equal(t, tt.want, r.Flags.without("time-limit"))
			require.Empty(t, r.Untried)
		})
	}
}

func TestShrinkSaysWhatATryLacks(t *testing.T) {
	var output strings.Builder
	s := Shrinker{Budget: DefaultBudget, Tries: DefaultTries, Need: DefaultNeed}
	s.Say = func(format string, args ...any) { fmt.Fprintf(&output, format+"\n", args...) }
	_, _, err := shrinkInBubble(t, s, time.Hour, needsTwoSteps)
	require.NoError(t, err)
	require.Regexp(t, `Trying without --target-flag b\.\n2 steps every`, output.String())
}

func TestShrinkKeepsItsBudget(t *testing.T) {
	s := Shrinker{Budget: time.Minute, Tries: DefaultTries, Need: DefaultNeed}
	r, elapsed, err := shrinkInBubble(t, s, time.Hour, needsTwoSteps)
	require.NoError(t, err)
	require.LessOrEqual(t, elapsed, s.Budget)
	require.Equal(t, "5 of 5 tries", r.Rate.String())
	require.True(t, r.IsMeasured())
	require.Contains(t, r.Untried, "--tls")
	require.NotContains(t, r.Doubtful, "--tls")

	r, elapsed, err = shrinkInBubble(t, s, time.Hour, func(Flags, []string) time.Duration { return 0 })
	require.NoError(t, err)
	require.Equal(t, s.Budget, elapsed)
	require.Zero(t, r.Hit)
}

func TestAStoppedShrinkHasItsBestSoFar(t *testing.T) {
	var saved Result
	s := Shrinker{Budget: DefaultBudget, Tries: DefaultTries, Need: DefaultNeed, Improved: func(r Result) error {
		saved = r
		return nil
	}}
	r, _, err := shrinkInBubble(t, s, 20*time.Second, needsTwoSteps)
	require.ErrorIs(t, err, context.Canceled)
	require.Zero(t, r.Rate, "the tries that chose it are no measure")
	require.NotEmpty(t, r.Schedule.Faults)
	require.Equal(t, saved.Schedule, r.Schedule)
}

func TestShrinkFallsBackOnTheSeed(t *testing.T) {
	s := Shrinker{Budget: 10 * time.Minute, Tries: DefaultTries, Need: DefaultNeed}
	r, _, err := shrinkInBubble(t, s, time.Hour, func(flags Flags, _ []string) time.Duration {
		if flags["nemesis"] == "search" {
			return time.Second
		}
		return 0
	})
	require.NoError(t, err)
	require.Nil(t, r.Schedule)
	require.Equal(t, "search", r.Nemesis)
	require.NotContains(t, r.Flags, "ledger")
	require.Equal(t, []string{"the faults; without that, the bug showed in 0 of 2 tries"}, r.Necessary)
}

func TestARunningClusterGetsNoMoreThanItHad(t *testing.T) {
	given := Flags{"attach": "prod.yaml", "nemesis": "kill", "clients": "2", "time-limit": "3s"}
	h := newRecording(t)
	h.kill(100, "n1")
	s := Shrinker{Budget: time.Hour, Tries: DefaultTries, Need: DefaultNeed}
	s.Runner = &standIn{dir: t.TempDir(), end: func(_ context.Context, flags Flags, steps []string) child.Ended {
		require.Empty(t, steps)
		require.Equal(t, given.without("nemesis"), flags.without("nemesis", "profile", "fail-fast-on"))
		return invalid(finding)
	}}
	r, err := s.Shrink(t.Context(), Reproducer{Finding: finding}.With(given), &Run{round: roundOf(&h.History, time.Second, nil)})
	require.NoError(t, err)
	require.Equal(t, "none", r.Nemesis)
}

func TestNeededCleanTries(t *testing.T) {
	for _, tt := range []struct{ hits, tries, want int }{
		{5, 5, LeastClean},
		{4, 8, 8},
		{1, 8, 152},
		{1, 5000, 95_000},
		{0, 8, mostClean},
	} {
		require.Equal(t, tt.want, Rate{Hits: tt.hits, Tries: tt.tries}.Needed(), "%d of %d", tt.hits, tt.tries)
	}
}
