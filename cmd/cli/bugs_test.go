package cli

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/clitest"
	"github.com/sunder-dev/sunder/cmd/internal/input"
	"github.com/sunder-dev/sunder/cmd/internal/targetset"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
)

var (
	bugSeeds = flag.Int("bugs.seeds", 0, "look for every planted bug with this many seeds")
	soakRuns = flag.Int("soak.runs", 0, "run the correct Raft this many times, 20 s each")
)

// Every planted bug has a unique name and a valid reproduction command, and names only existing checkers.
func TestEveryBugHasAReproductionCommand(t *testing.T) {
	a := app{Catalogue: Default()}
	named := map[string]bool{}
	for _, b := range a.targets().Bugs() {
		require.False(t, named[b.Name], "%s twice", b.Name)
		named[b.Name] = true
		require.NoError(t, a.try(b.Args()), b.Name)
		require.NotEmpty(t, b.Layer)
		require.NotEmpty(t, b.Source)
		require.NotEmpty(t, b.About)
		for _, checker := range targetset.Finders(b.Bug) {
			_, _, err := a.Checkers.Find(checker)
			require.NoError(t, err, b.Name)
		}
	}
}

func TestTheBenchmarkHasNoHeldOutBugs(t *testing.T) {
	benchmark := slices.DeleteFunc(Default().targets().Bugs(), func(b targetset.Bug) bool { return !b.InBenchmark() })
	require.Len(t, benchmark, 20)
	require.False(t, slices.ContainsFunc(benchmark, func(b targetset.Bug) bool { return b.HeldOut }))
}

// leastSeeds is how many seeds a search tries before it gives up. Most bugs need a race, which one run may not win.
const leastSeeds = 3

// TestEveryBugIsFound runs the reproduction command of each planted bug, and logs how often it found the bug.
func TestEveryBugIsFound(t *testing.T) {
	if *bugSeeds == 0 {
		t.Skip("needs -bugs.seeds: make bugs")
	}
	for _, bug := range (app{Catalogue: Default()}).targets().Reproducible() {
		t.Run(bug.Name, func(t *testing.T) {
			if *bugSeeds == 1 { // with more seeds, the rates are a measurement, which needs the whole machine
				clitest.Parallel(t)
			}
			var durations []time.Duration
			runs := 0
			for runs < *bugSeeds || len(durations) == 0 && runs < leastSeeds {
				runs++
				args := append([]string{"run", "-q", "-o", t.TempDir(), "--seed", fmt.Sprint(runs)}, bug.Args()...)
				code, stdout, stderr := typed(t, append(args, "--fail-fast-on", targetset.Finders(bug.Bug)[0])...)
				if code == child.Unknown {
					t.Logf("seed %d: not found\n%s", runs, stdout)
					continue
				}
				require.Equal(t, child.Invalid, code, "seed %d\n%s%s", runs, stdout, stderr)
				at, by, why := firstFinding(t, lastLine(stdout))
				t.Logf("seed %d: found at %v by %v: %s", runs, at.Round(time.Millisecond), by, why)
				durations = append(durations, at)
				if !slices.ContainsFunc(by, func(name string) bool { return slices.Contains(targetset.Finders(bug.Bug), name) }) {
					t.Errorf("seed %d: found by %v, not by %v", runs, by, targetset.Finders(bug.Bug))
				}
			}
			require.NotEmpty(t, durations, "not found in %d runs", runs)
			slices.Sort(durations)
			t.Logf("found in %d of %d runs, after %v of load (median)", len(durations), runs, durations[len(durations)/2].Round(time.Millisecond))
		})
	}
}

// firstFinding returns the time from the start of the load until the first violation was complete, and the checkers
// that found violations. It also requires that the report draws the violation.
func firstFinding(t *testing.T, report string) (at time.Duration, by []string, why string) {
	t.Helper()
	page, err := os.ReadFile(report)
	require.NoError(t, err)
	h, dir, err := input.Open(filepath.Dir(report), input.Auto, os.Stderr)
	require.NoError(t, err)
	b, err := os.ReadFile(filepath.Join(dir, reports.ResultsFile))
	require.NoError(t, err)
	var found struct{ Results []checking.Result }
	require.NoError(t, json.Unmarshal(b, &found))
	at = history.Never
	for _, r := range found.Results {
		if r.Verdict != checking.Invalid {
			continue
		}
		by = append(by, r.Checker)
		if complete := completeAt(h, r); complete < at {
			at, why = complete, r.Why
		}
	}
	if len(by) > 0 {
		require.Regexp(t, "✓ FOUND AS EXPECTED|✗ INVALID", string(page))
	}
	if s, ok := h.Notes().Phase(history.PhaseLoad); ok && at != history.Never {
		at = max(0, at-s.From)
	}
	return at, by, why
}

// completeAt returns when the evidence of a finding was complete: at the impossible answer on the first key, or at the
// last event that the finding cites.
func completeAt(h *history.History, r checking.Result) time.Duration {
	at := history.Never
	for _, a := range r.Attach {
		var line checking.Timeline
		if a.Kind != checking.KindTimeline || json.Unmarshal(a.Data, &line) != nil {
			continue
		}
		for _, o := range line.Ops {
			if o.Culprit {
				at = min(at, o.Return)
			}
		}
	}
	if at != history.Never || len(r.Ops) == 0 {
		return at // the finding cites no event, for example a lack of progress
	}
	last := time.Duration(0)
	for _, i := range r.Ops {
		last = max(last, h.Event(i).At)
	}
	return last
}

// TestSoak runs the correct Raft with many seeds, so any violation is a false alarm.
func TestSoak(t *testing.T) {
	if *soakRuns == 0 {
		t.Skip("needs -soak.runs: make soak")
	}
	for seed := 1; seed <= *soakRuns; seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			stdout, _ := live(t, child.Valid, "run", "-q", "-o", t.TempDir(), "--time-limit", "20s", "--seed", fmt.Sprint(seed))
			for line := range strings.Lines(stdout) {
				if strings.HasPrefix(line, "progress") || strings.HasPrefix(line, "linear") {
					t.Log(strings.TrimSpace(line))
				}
			}
		})
	}
}
