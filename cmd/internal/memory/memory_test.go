package memory

import (
	"fmt"
	"html"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/internal/bugreport"
	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/cmd/internal/record/recordtest"
	"github.com/sunder-dev/sunder/cmd/internal/repeats"
	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
	"github.com/sunder-dev/sunder/cmd/internal/tracking"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
)

var (
	valid = recordtest.Run{}
	slow  = recordtest.Run{Reason: checking.TestedTooLittle}
	bugA  = recordtest.Run{Signatures: []string{"log/a"}}
	bugAB = recordtest.Run{Signatures: []string{"log/a", "log/b"}}
)

// A nightly job has one test case for each run that a night is given.
type nightly struct {
	*testing.T
	Options
	path, out, series, class string
	tickets                  []tracking.Ticket
	// repeat is what each repeat does; nil means that there are none. killed ends the night in its last run.
	repeat *recordtest.Run
	killed bool
	// firstRepeats replace the first repeats of a night.
	firstRepeats []recordtest.Run
	// shrinker makes reproducers, if it has a budget. tries has the arguments of the last night's tries and repeats.
	shrinker reproducer.Shrinker
	tries    [][]string
	// planErr keeps any finding from being repeated. classes replaces class, for each run.
	planErr error
	classes []string
	// repeatOf, if set, replaces repeat, by the class of a source.
	repeatOf map[string]recordtest.Run
	// anyRepeat, if set, replaces both, by the signature of the example. shard makes the night one of two shards.
	anyRepeat func(signature string) recordtest.Run
	shard     int
	// build and inputs are those of its test case.
	build  string
	inputs record.Identity
	// beforeWrite is that of the [recordtest.System].
	beforeWrite func(grows bool) error
}

func newNightly(t *testing.T) *nightly {
	return &nightly{T: t, Limit: 100 << 20, path: filepath.Join(t.TempDir(), "memory")}
}

func (n *nightly) night(runs ...recordtest.Run) record.Result {
	n.out = n.TempDir()
	return n.resume(runs...)
}

func (n *nightly) resume(runs ...recordtest.Run) record.Result {
	n.tries = nil
	sys := &recordtest.System{BeforeWrite: n.beforeWrite}
	var repeated tracking.Source
	sys.Next = func(args []string) recordtest.Run {
		if args != nil {
			n.tries = append(n.tries, args)
			if len(n.tries) <= len(n.firstRepeats) {
				return n.firstRepeats[len(n.tries)-1]
			}
			if n.anyRepeat != nil {
				return n.anyRepeat(repeated.Example.Signature)
			}
			if run, ok := n.repeatOf[repeated.Class]; ok {
				return run
			}
			return *n.repeat
		}
		return runs[len(sys.Calls)-1]
	}
	sys.Recorded = func(recordtest.Run) {
		if n.killed && len(sys.Calls) == len(runs) {
			sys.BeforeWrite = func(bool) error { return os.ErrProcessDone }
		}
	}
	plan := record.Plan{Kind: record.Suite, Name: "night", Series: n.series, Started: time.Now(), Tested: record.Identity{"target": "v1"}}
	plan.Builds = map[string]string{n.class: n.build}
	plan.Inputs = map[string]record.Identity{n.class: n.inputs}
	if n.shard > 0 {
		plan.Shard = n.shard
		plan.Shards = 2
	}
	for i := range runs {
		plan.Cases = append(plan.Cases, reports.Outcome{Name: fmt.Sprint("seed ", i), Class: n.class, Expect: "valid"})
		if n.classes != nil {
			plan.Cases[i].Class = n.classes[i]
		}
	}

	m := Open(n.Context(), sys, n.path, n.Options)
	defer m.Close()
	d, err := record.Open(n.Context(), sys, n.out)
	require.NoError(n, err)
	defer d.Close()
	d.Nights = record.Nights{Memory: m, Tickets: n.tickets}
	runner := record.Runner{Jobs: 1, Args: func(int) []string { return nil }, AtMost: func(int) time.Duration { return time.Hour }}
	err = runner.Run(n.Context(), d, plan)
	if err == nil && n.repeat != nil {
		repeater := repeats.Repeater{Budget: time.Hour, Shrinker: n.shrinker}
		repeater.Plan = func(target string, s tracking.Source, dir string) (repeats.Run, error) {
			if n.planErr != nil {
				return repeats.Run{}, n.planErr
			}
			require.NotEqual(n, reports.Passed, d.Result().Worst(), "a repeat may still fail")
			run, err := recordtest.Plan(target, s, dir)
			repeated = s
			run.Case = len(runs) - 1
			if i := slices.Index(n.classes, s.Class); i >= 0 {
				run.Case = i
			}
			return run, err
		}
		err = repeater.Run(n.Context(), d)
	}
	return d.Finish(n.Context(), err, nil)
}

func (n *nightly) page() string {
	text, err := os.ReadFile(filepath.Join(n.path, reports.IndexFile))
	require.NoError(n, err)
	_, body, _ := strings.Cut(string(text), "<body>")
	return body
}

// accepting returns entries as release e9c5298d had them.
func accepting(signatures ...string) (all []tracking.Ticket) {
	for _, signature := range signatures {
		all = append(all, tracking.Ticket{About: "ticket 7", Signatures: []string{signature}})
	}
	return all
}

func morning(r record.Result) string {
	text := string(r.Worst())
	for _, f := range r.Findings {
		text += fmt.Sprintf("; %s %s %d/%d", f.State, f.Signature, f.Hits, f.Runs)
	}
	return text
}

func TestTheLifeOfAFinding(t *testing.T) {
	n := newNightly(t)
	require.Equal(t, "unknown", morning(n.night(slow, valid)))
	require.Equal(t, "failed; new log/a 1/2", morning(n.night(bugA, valid)))
	require.Equal(t, "failed; new log/a 1/2", morning(n.resume(valid, valid)), "a night counts once")
	require.Equal(t, "passed; ongoing log/a 1/4", morning(n.night(valid, valid)))
	require.NotContains(t, n.page(), `<header class="valid"`)

	n.repeat = &bugA
	require.Equal(t, "failed; ongoing log/a 4/8", morning(n.night(valid)), "a repeat can fail the night")
	for _, inconclusive := range []recordtest.Run{slow, {CannotStart: true}} {
		n.repeat = &inconclusive
		f := n.night(valid).Findings[0]
		require.Zero(t, f.CleanRepeats)
		require.Equal(t, 5, f.NeededRepeats)
		require.NotEmpty(t, f.Blocked)
		require.Contains(t, n.page(), html.EscapeString(f.Progress()))
	}

	n.repeat = &valid
	closed := n.night(valid)
	require.Equal(t, "passed; no longer reproduced log/a 4/16", morning(closed))
	f := closed.Findings[0]
	require.Equal(t, 5, f.CleanRepeats)
	require.Equal(t, [2]int{3, 3}, [2]int{f.RateHits, f.RateRuns})
	require.Contains(t, strings.ToLower(n.page()), strings.ToLower(f.Progress()))
	require.Contains(t, n.page(), `<header class="valid"`)
	require.Equal(t, "passed", morning(n.night(valid)))

	require.Equal(t, "failed; returned log/a 1/11", morning(n.night(bugA)), "clean repeats do not close it at once")
}

// The run that discovers a bug says nothing about its rate, so no number of clean repeats rules the bug out.
func TestAFindingWithoutARateIsNeverCalledFixed(t *testing.T) {
	n := newNightly(t)
	n.night(bugA, bugA, bugA, bugA)
	n.repeat = &valid
	for night := 1; night < tracking.QuietNights; night++ {
		f := n.night(valid).Findings[0]
		require.Equal(t, reports.StateOngoing, f.State)
		require.Equal(t, fmt.Sprintf("not seen in %d runs", 11*night), f.Progress())
		require.NotContains(t, n.page(), green)
	}

	n.tickets = accepting("log/a")
	require.Equal(t, []string{"not seen log/a"}, rows(n.night(valid)))
	require.Contains(t, n.page(), green)
	require.NotContains(t, n.top(), "log/a")
	require.Contains(t, n.page(), "Not seen in 67 runs")
	_, row, _ := strings.Cut(n.page(), `<div class="finding">`)
	require.NotRegexp(t, "fixed|[Cc]losed|reproduced|clean", row)

	result := n.night(bugA)
	require.Equal(t, reports.Passed, result.Worst(), "nothing had said that the bug of the ticket is gone")
	require.True(t, result.Findings[0].Changed)
	require.Contains(t, n.top(), "log/a")
}

func TestANightWaitsForALockedMemory(t *testing.T) {
	n := newNightly(t)
	n.night(valid)
	other := Open(t.Context(), &recordtest.System{}, n.path, n.Options)
	n.Waiting = func() { require.NoError(t, other.Close()) }

	require.Equal(t, "failed; new log/a 1/1", morning(n.night(bugA)))
	require.Contains(t, n.top(), "log/a")
}

// requireReproducer requires that the memory has a finding's reproducer and report, and that its page names them.
func (n *nightly) requireReproducer(t tracking.Row) {
	dir := filepath.Join(n.path, evidenceOf(t.Sources[0].Example))
	r, err := reproducer.Read(filepath.Join(dir, reproducer.File))
	require.NoError(n, err)
	require.Equal(n, "5 of 5 tries", r.Rate.String())
	require.FileExists(n, filepath.Join(dir, bugreport.File))
	require.Contains(n, n.page(), "sunder repeat "+dir)
}

func TestAReproducerClosesItsFinding(t *testing.T) {
	n := newNightly(t)
	n.shrinker = recordtest.Shrinker()
	n.repeat = &bugA
	found := n.night(bugA, valid, valid).Rows[0]
	n.requireReproducer(found)
	require.Equal(t, 5, found.Sources[0].Needed())
	require.NoError(t, os.RemoveAll(n.out))

	require.Equal(t, reports.Failed, n.night(valid).Worst())
	require.Len(t, n.tries, 1, "it is neither shrunk nor measured again")
	require.Contains(t, n.tries[0], "--nodes=3", "shrinking has removed two")
	n.requireReproducer(found)

	n.repeat = &slow // as if a step did not act
	for range 2 {
		result := n.night(valid)
		require.Zero(t, result.Findings[0].CleanRepeats)
		require.Contains(t, result.Findings[0].Blocked, "its repeats are inconclusive")
	}

	n.repeat = &valid
	require.Equal(t, reports.StateClosed, n.night(valid).Findings[0].State)
	require.Len(t, n.tries, 5)
}

func TestAnotherAnomalyOfTheSameCheckerIsNoCleanRepeat(t *testing.T) {
	n := newNightly(t)
	n.shrinker = recordtest.Shrinker()
	n.repeat = &bugA
	n.night(bugA)
	n.repeat = &recordtest.Run{Signatures: []string{"log/b"}}
	n.shrinker.Budget = 0
	result := n.night(valid)
	require.Equal(t, reports.Failed, result.Worst())
	require.Zero(t, result.Findings[0].CleanRepeats)
	require.Equal(t, []string{"new log/b log/a"}, rows(result), "the reproducer's rate counts it as a hit")
}

func TestAnotherAnomalyOfTheSameCheckerUndoesCleanRepeats(t *testing.T) {
	n := newNightly(t)
	n.shrinker = recordtest.Shrinker()
	n.repeat = &bugA
	n.night(bugA)

	n.shrinker.Budget = 0
	n.firstRepeats = []recordtest.Run{valid, valid, valid, valid}
	n.repeat = &slow
	require.Equal(t, 4, n.night(valid).Findings[0].CleanRepeats)

	n.firstRepeats = []recordtest.Run{{Signatures: []string{"log/b"}}}
	n.repeat = &valid
	found := n.night(valid).Findings[1]
	require.Equal(t, "log/a", found.Signature)
	require.True(t, found.Open(), "its reproducer has just had a hit")
	require.Zero(t, found.CleanRepeats)
}

func TestAFindingThatDoesNotReproduceIsShrunkOnce(t *testing.T) {
	n := newNightly(t)
	n.shrinker = recordtest.Shrinker()
	n.repeat = &slow
	example := n.night(bugA).Rows[0].Sources[0].Example
	require.True(t, example.Shrunk)
	require.False(t, example.Measured)

	n.night(valid)
	require.Len(t, n.tries, reproducer.MostInconclusive)
}

func TestReproducersRunBeforeAnotherFindingIsShrunk(t *testing.T) {
	n := newNightly(t)
	n.shrinker = recordtest.Shrinker()
	n.repeat = &bugA
	n.night(bugA)

	n.repeat = &valid
	result := n.night(recordtest.Run{Signatures: []string{"log/panic/f"}})
	require.Equal(t, reports.StateClosed, result.Findings[1].State)
	require.True(t, result.Rows[1].Sources[0].Example.Shrunk, "it gets the rest of the time")
	require.Contains(t, n.tries[1], "--nodes=3", "the reproducer runs before the other finding is shrunk")
}

func TestTheMergeKeepsTheReproducerOfAShard(t *testing.T) {
	n := newNightly(t)
	n.shrinker = recordtest.Shrinker()
	n.repeat = &bugA
	n.ReadOnly = true
	n.night(bugA)
	n.ReadOnly = false
	n.requireReproducer(n.merge(n.out).Rows[0])
}

func TestAnUnreportedTryOutlivesItsTestCase(t *testing.T) {
	n := newNightly(t)
	n.shrinker = recordtest.Shrinker()
	n.repeat = &bugAB
	n.night(valid, valid, bugA)
	path := filepath.Join(n.out, reports.RecordFile)
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	lastLine := strings.LastIndex(strings.TrimSpace(string(text)), "\n") + 1
	require.Contains(t, string(text[lastLine:]), `"reported":true`)
	require.NoError(t, os.Truncate(path, int64(lastLine)))

	n.repeat = nil
	require.Equal(t, reports.Failed, n.resume(valid).Worst(), "the new suite has fewer test cases")
}

func (n *nightly) merge(dirs ...string) record.Result {
	sys := &recordtest.System{}
	parts, err := record.LoadParts(n.Context(), sys, dirs)
	require.NoError(n, err)
	m := Open(n.Context(), sys, n.path, n.Options)
	defer m.Close()
	d, err := record.Open(n.Context(), sys, n.TempDir())
	require.NoError(n, err)
	defer d.Close()
	d.Nights = record.Nights{Memory: m, Tickets: n.tickets}
	return d.Merge(n.Context(), parts, nil, nil)
}

func TestMergingAgainNeitherErasesNorRepeatsAHit(t *testing.T) {
	var dirs []string
	for _, run := range []recordtest.Run{valid, bugA, valid} {
		part := newNightly(t)
		part.night(run)
		dirs = append(dirs, part.out)
	}
	n := newNightly(t)
	require.Equal(t, "failed; new log/a 1/2", morning(n.merge(dirs[0], dirs[1])))
	require.Equal(t, "passed; new log/a 1/3", morning(n.merge(dirs[0], dirs[2])))
	require.Equal(t, "failed; new log/a 1/3", morning(n.merge(dirs...)))

	n.repeat = &bugA
	n.night(valid)
	n.repeat = &valid
	require.Equal(t, reports.StateClosed, n.night(valid).Findings[0].State)
	require.Equal(t, reports.StateClosed, n.merge(dirs[1]).Findings[0].State, "an old hit is no return")
}

func TestOnlyWhatShowedAFindingCanCloseIt(t *testing.T) {
	n := newNightly(t)
	n.repeat = &bugA
	n.night(bugA)

	n.repeat = &valid
	n.series = "another deployment"
	require.Equal(t, "passed", morning(n.night(recordtest.Run{Variant: "tls=true"})))
	require.Contains(t, n.page(), `<header class="invalid"`)

	n.repeat = nil
	n.series = ""
	n.class = "another version"
	found := n.night(bugA, valid).Rows[0]
	added := found.Sources[1]
	require.Equal(t, n.class, added.Example.Class)
	require.Zero(t, added.Needed(), "the rate of another test case does not hold here")
}

func TestAKilledNightThatIsGoneIsNamedOnce(t *testing.T) {
	n := newNightly(t)
	n.killed = true
	n.night(bugA)
	require.NoError(t, os.RemoveAll(n.out))
	n.killed = false
	require.Contains(t, n.night(valid).Warnings[0], "could not be checked")
	require.Empty(t, n.night(valid).Warnings)
}

func TestTheNextNightCompletesAKilledOne(t *testing.T) {
	n := newNightly(t)
	n.night(valid)
	n.killed = true
	n.night(valid, bugA)
	require.Contains(t, n.page(), "did not finish")

	n.killed = false
	result := n.night(valid)
	require.Equal(t, "failed; new log/a 1/3", morning(result), "no night has failed for it yet")
	require.FileExists(t, filepath.Join(n.out, result.Findings[0].Dir, reports.ResultsFile))
	require.Equal(t, "failed; new log/a 1/3", morning(n.resume(valid)))
	require.Equal(t, "passed; ongoing log/a 1/4", morning(n.night(valid)))
}

func TestPassDespite(t *testing.T) {
	for want, run := range map[string]recordtest.Run{
		"passed; accepted log/a 1/1":                {Signatures: bugA.Signatures, Reason: checking.StoppedAtFinding},
		"unknown; accepted log/a 1/1":               {Signatures: bugA.Signatures, Reason: checking.NodeExited},
		"not run; accepted log/a 1/1":               {Signatures: bugA.Signatures, Dies: true},
		"failed; new log/b 1/1; accepted log/a 1/1": bugAB,
		"failed; new log/c 1/1; accepted log/a 1/1": {Signatures: bugA.Signatures, Behind: []string{"log/c"}},
	} {
		n := newNightly(t)
		n.tickets = accepting("log/a")
		result := n.night(run)
		require.Equal(t, want, morning(result))
		require.Contains(t, n.page(), "ticket 7")
		accepted := result.Findings[len(result.Findings)-1]
		require.Equal(t, run.Reason == checking.StoppedAtFinding, accepted.Unchecked != "", want)
		require.Contains(t, n.page(), accepted.Unchecked)
	}
}

func TestADamagedMemoryHidesNothing(t *testing.T) {
	const emptyRow = `{"version":2,"latest":{},"sizes":{},"rows":[{}]}`
	for name, c := range map[string]struct {
		files       map[string]string
		state, says string
		kept        bool
	}{
		"one copy":        {map[string]string{File: "{"}, "ongoing", "is damaged", false},
		"both copies":     {map[string]string{File: "{", backupFile: ""}, "new", "has no earlier nights", false},
		"a path":          {map[string]string{File: `{"version":1,"latest":{},"sizes":{},"findings":[{"example":{"id":"../x"}}]}`}, "ongoing", "is damaged", false},
		"an empty row":    {map[string]string{File: emptyRow}, "ongoing", "is damaged", false},
		"a later release": {map[string]string{File: `{"version":3}`}, "new", "was not added", true},
		"a foreign page":  {map[string]string{reports.IndexFile: "<h1>mine</h1>"}, "ongoing", "was not added", true},
	} {
		n := newNightly(t)
		n.night(bugA)
		for file, text := range c.files {
			require.NoError(t, os.WriteFile(filepath.Join(n.path, file), []byte(text), 0o644))
		}
		result := n.night(bugA)
		require.Contains(t, morning(result), "failed; "+c.state, name)
		require.Contains(t, fmt.Sprint(result.Warnings, result.Outcomes), c.says, name)
		for file, text := range c.files {
			if !c.kept {
				file += ".damaged"
			}
			stored, err := os.ReadFile(filepath.Join(n.path, file))
			require.NoError(t, err)
			require.Equal(t, text, string(stored), name)
		}
	}
}

func TestAShardOnlyReads(t *testing.T) {
	n := newNightly(t)
	n.ReadOnly = true
	require.Equal(t, "failed; new log/a 1/1", morning(n.night(bugA)))
	require.NoDirExists(t, n.path)
}

func TestTheLimitSparesEvidenceAndForeignFiles(t *testing.T) {
	n := newNightly(t)
	n.Limit = 200 << 10
	n.repeat = &bugA // a finding with a rate stays open until repeats rule it out
	first := filepath.Join(n.path, nightOf(n.night(bugA).Suite, record.Tally{}).dir())
	n.repeat = nil
	foreign := []string{filepath.Join(first, "notes"), filepath.Join(n.path, nightsDir, "1-mine", "notes")}
	for _, path := range foreign {
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
		require.NoError(t, os.WriteFile(path, nil, 0o644))
	}

	var last record.Result
	for range 15 {
		last = n.night(valid)
	}
	require.NoFileExists(t, filepath.Join(first, reports.SuiteFile))
	require.FileExists(t, filepath.Join(n.path, nightOf(last.Suite, record.Tally{}).dir(), reports.SuiteFile))
	require.FileExists(t, filepath.Join(n.out, last.Findings[0].Dir, "history.jsonl"))
	for _, path := range foreign {
		require.FileExists(t, path)
	}
	var size int64
	require.NoError(t, filepath.Walk(n.path, func(_ string, info fs.FileInfo, err error) error {
		if info.Mode().IsRegular() {
			size += info.Size()
		}
		return err
	}))
	require.LessOrEqual(t, size, n.Limit)
}

// Each night has 200 test cases with a report each. Every week brings a finding that stays open. The limit holds about
// 25 nights, so that both cases remove one.
func BenchmarkAddANight(b *testing.B) {
	const runs = 200
	out, path := b.TempDir(), b.TempDir()
	sys := &recordtest.System{Next: func([]string) recordtest.Run { return valid }}
	for i := range runs {
		dir := filepath.Join(out, fmt.Sprint(i))
		require.NoError(b, os.Mkdir(dir, 0o755))
		_, err := sys.Run(b.Context(), dir, nil)
		require.NoError(b, err)
	}

	nights := 0
	add := func() {
		nights++
		j := record.Job{State: record.Finished}
		j.Name = "night"
		j.Started = time.Unix(0, 0).AddDate(0, 0, nights)
		for i := range runs {
			name := fmt.Sprint("etcd@v3.7.5/docker/kv,register/partition,kill ", i)
			j.Cases = append(j.Cases, reports.Outcome{Name: name, Class: name})
			end := &record.End{Status: reports.Passed, Server: "etcd@v3.7.5"}
			if i == 0 {
				end.Status = reports.Failed
				end.Violations = []record.Violation{{Signature: fmt.Sprint("log/", nights/7), Why: strings.Repeat("word ", 50)}}
			}
			j.Attempts = append(j.Attempts, record.Attempt{Role: record.OfCase, Case: i, Dir: fmt.Sprint(i), Started: j.Started, End: end})
		}
		m := Open(b.Context(), record.Machine{}, path, Options{Limit: 10 << 20})
		defer m.Close()
		r := record.Record{Jobs: []record.Job{j}, Background: m.Recall(out, fmt.Sprint(nights), nil)}
		require.NoError(b, m.Keep(out, r.Result(), true))
	}

	for _, after := range []int{30, 365} {
		b.Run(fmt.Sprint("after=", after), func(b *testing.B) {
			for nights < after {
				add()
			}
			for b.Loop() {
				add()
			}
			var usage syscall.Rusage
			require.NoError(b, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
			b.ReportMetric(float64(usage.Maxrss)/1024, "peak-MiB") // Linux counts in KiB
			b.ReportMetric(float64(sizeOf(path, []string{reports.IndexFile}))/1024, "page-KiB")
		})
	}
}

func TestARepeatNeedsTheFaultsOfItsExample(t *testing.T) {
	n := newNightly(t)
	bug := recordtest.Run{Signatures: []string{"log/a"}, Faults: []string{"kill", "power"}}
	n.repeat = &bug
	n.night(bug)

	n.repeat = &recordtest.Run{Faults: []string{"kill"}}
	result := n.night(valid)
	require.Zero(t, result.Findings[0].CleanRepeats)
	require.Contains(t, result.Findings[0].Blocked, "no confirmed fault power")

	n.repeat = &recordtest.Run{Faults: []string{"kill", "pause", "power"}}
	require.Equal(t, reports.StateClosed, n.night(valid).Findings[0].State)
}

// Release e9c5298d did not record what an example had, and its seed may give other faults today.
func TestARepeatNeedsTheFaultsInAnOldExamplesHistory(t *testing.T) {
	const stored = "../stored/testdata/8b19a79/run/register-invalid"
	n := newNightly(t)
	found := n.night(bugA, bugA, bugA, bugA, bugA).Rows[0]
	example := filepath.Join(n.path, evidenceOf(found.Sources[0].Example))
	require.NoError(t, os.RemoveAll(example))
	require.NoError(t, os.CopyFS(example, os.DirFS(stored)))

	path := filepath.Join(n.path, File)
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(path, []byte(strings.ReplaceAll(string(text), `"had"`, `"unknown"`)), 0o644))

	n.repeat = &valid
	result := n.night(valid)
	require.Zero(t, result.Findings[0].CleanRepeats)
	require.Contains(t, result.Findings[0].Blocked, "no confirmed fault partition")

	require.NoError(t, os.RemoveAll(example))
	result = n.night(valid)
	require.Zero(t, result.Findings[0].CleanRepeats)
	require.Contains(t, result.Findings[0].Blocked, "the faults that showed it are not known")
}

func TestARowNamesItsKnownBug(t *testing.T) {
	const want = "This has the same symptom as db#1 (it panics), but may have another cause; see https://example.com/1."
	known := bugA
	known.Known = &history.KnownBug{Ref: "db#1", About: "it panics", Link: "https://example.com/1"}
	n := newNightly(t)
	result := n.night(known)
	require.Equal(t, "failed; new log/a 1/1", morning(result))
	require.Equal(t, want, result.Findings[0].KnownBug)

	page, err := os.ReadFile(filepath.Join(n.path, "index.html"))
	require.NoError(t, err)
	require.Contains(t, string(page), want)
	require.NotContains(t, string(page), "Fix it")
	require.Equal(t, want, n.night(valid).Findings[0].KnownBug, "the memory keeps it")
}

func TestACrashOfAnEarlierReleaseContinues(t *testing.T) {
	crash := func(signatures ...string) recordtest.Run {
		return recordtest.Run{Signatures: signatures, Formerly: "log/a log/b"}
	}
	t.Run("one crash had two signatures", func(t *testing.T) {
		n := newNightly(t)
		n.night(bugAB)
		result := n.night(crash("log/here"))
		require.Equal(t, "failed; ongoing log/here 2/2", morning(result))
		require.Contains(t, result.Warnings, "the finding log/a continues as log/here")
		require.Equal(t, morning(result), morning(n.resume(valid)))
		require.Equal(t, "passed; ongoing log/here 2/3", morning(n.night(valid)))
	})
	t.Run("two crashes had one signature", func(t *testing.T) {
		n := newNightly(t)
		n.night(bugA)
		result := n.night(crash("log/here"), crash("log/there"))
		require.Equal(t, "failed; new log/there 1/2; ongoing log/here 2/3", morning(result))
	})
	t.Run("its repeat decides, and is not clean", func(t *testing.T) {
		n := newNightly(t)
		n.night(bugA)
		n.repeat = new(crash("log/here"))
		findings := n.night(valid).Findings
		require.Len(t, findings, 1)
		require.Equal(t, "log/here", findings[0].Signature)
		require.Equal(t, reports.StateOngoing, findings[0].State)
		require.Zero(t, findings[0].CleanRepeats)
	})
	t.Run("one of its signatures did not pass it", func(t *testing.T) {
		n := newNightly(t)
		n.tickets = accepting("log/a")
		require.Equal(t, "failed; new log/here 1/1", morning(n.night(crash("log/here"))))
	})
	t.Run("it stays accepted", func(t *testing.T) {
		n := newNightly(t)
		n.tickets = accepting("log/a", "log/b")
		result := n.night(crash("log/here"))
		require.Equal(t, "passed; accepted log/here 1/1", morning(result))
		require.Contains(t, strings.Join(result.Warnings, " "), "replace it with log/here")
		require.Equal(t, "passed; accepted log/here 1/2", morning(n.night(valid)))
	})
}

func TestAFindingIsAcceptedOnlyForItsTargetAndVersions(t *testing.T) {
	for want, entries := range map[string][]history.KnownBug{
		"passed; accepted log/a 1/1": {{Target: "raft"}},
		"failed; new log/a 1/1":      {{Target: "etcd"}, {Target: "raft", Since: "v1.0.0"}},
	} {
		for _, b := range entries {
			b.About = "ticket 7"
			b.Signatures = bugA.Signatures
			n := newNightly(t)
			n.tickets = []tracking.Ticket{{KnownBug: b}}
			require.Equal(t, want, morning(n.night(bugA)))
		}
	}
}

// A former signature that is still in use may be another bug, which this night did not show.
func TestAFindingWithAFormerSignatureInUseStays(t *testing.T) {
	const former, narrower = "watch/broken-watch/events-go-back", "watch/broken-watch/event-after-progress"
	n := newNightly(t)
	n.night(recordtest.Run{Signatures: []string{former}})
	result := n.night(recordtest.Run{Signatures: []string{narrower}, Formerly: former})
	var signatures []string
	for _, f := range result.Findings {
		signatures = append(signatures, f.Signature)
	}
	require.ElementsMatch(t, []string{former, narrower}, signatures)
}

func TestANightEndsAlthoughItsMemoryIsInUse(t *testing.T) {
	n := newNightly(t)
	other := Open(t.Context(), &recordtest.System{}, n.path, n.Options)
	defer other.Close()
	n.Patience = time.Millisecond
	require.Equal(t, reports.Broken, n.night(valid).Worst())
}
