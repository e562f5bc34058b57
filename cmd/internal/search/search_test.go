package search

import (
	"context"
	"encoding/json"
	"fmt"
	"html"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/internal/ledger"
	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/cmd/internal/record/recordtest"
	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
)

var tested = record.Identity{"target": "v1"}

// standIn returns the run that some words describe: signatures, reasons, "error", "dies" or "valid". Signatures after
// a ">" are found only once the others are accepted.
func standIn(words string) (run recordtest.Run) {
	words, behind, _ := strings.Cut(words, ">")
	run.Behind = strings.Fields(behind)
	for word := range strings.FieldsSeq(words) {
		switch {
		case strings.Contains(word, "/"):
			run.Signatures = append(run.Signatures, word)
		case word == "error":
			run.CannotStart = true
		case word == "dies":
			run.Dies = true
		case word != "valid":
			run.Reason = checking.Reason(word)
		}
	}
	return run
}

// scripted returns a search whose runs have these results, and whose budget ends with the last of them. A try, also
// on the base, is invalid with the signature log/a unless it has three nodes.
func scripted(out string, results ...string) Search {
	made := 0
	sys := &recordtest.System{KnownBugs: []history.KnownBug{
		{Signatures: []string{"log/old"}, FixedIn: "v2"}, {Signatures: []string{"log/avoided"}, Avoided: "no such faults"},
	}}
	sys.Next = func(args []string) recordtest.Run {
		switch {
		case slices.Contains(args, "--nodes=3"):
			return standIn("valid")
		case slices.Contains(args, "--profile=fixed"):
			return standIn("log/a")
		}
		made++
		return standIn(results[made-1])
	}
	return Search{
		System: sys, Tested: tested, Target: "raft", Out: out, Budget: time.Hour, TimeLimit: time.Minute, Longest: time.Minute,
		Settings: func([]string) (map[string]string, error) { return nil, nil },
		Flags: func(options map[string]string) reproducer.Flags {
			return reproducer.Flags{"nemesis": "none", "nodes": options["nodes"]}
		},
		Shrinker: recordtest.Shrinker(),
		Enough:   func(r Run) bool { return r.Number == len(results) },
	}
}

func systemOf(s Search) *recordtest.System { return s.System.(*recordtest.System) }

// override gives the runs with an argument these results, the last one repeatedly.
func override(s Search, arg string, results ...string) {
	others := systemOf(s).Next
	systemOf(s).Next = func(args []string) recordtest.Run {
		if !slices.Contains(args, arg) {
			return others(args)
		}
		run := standIn(results[0])
		results = results[min(1, len(results)-1):]
		return run
	}
}

func calls(s Search) (all []string) {
	for _, args := range systemOf(s).Calls {
		all = append(all, strings.Join(args, " "))
	}
	return all
}

func read(t *testing.T, path ...string) string {
	text, err := os.ReadFile(filepath.Join(path...))
	require.NoError(t, err)
	return string(text)
}

func statuses(s reports.Suite) (all []string) {
	for _, o := range s.Outcomes {
		name := o.Name
		if len(strings.Fields(o.Signatures)) > 1 && o.Class == record.FindingsClass {
			name = o.Signatures
		}
		all = append(all, fmt.Sprint(name, " ", o.Status))
	}
	return all
}

func repeat(result string, n int) []string { return strings.Fields(strings.Repeat(result+" ", n)) }

func TestResult(t *testing.T) {
	for name, c := range map[string]struct {
		runs, want []string
		kept       int // runs, and one try for each reproducer
	}{
		"all valid":          {repeat("valid", 3), []string{"runs passed"}, 0},
		"one in ten unknown": {append(repeat("valid", 9), "tested-too-little"), []string{"runs passed"}, 1},
		"more unknown":       {[]string{"valid", "tested-too-little"}, []string{"runs unknown", "unknown run 1 unknown"}, 1},
		"an error":           {[]string{"error", "valid"}, []string{"runs passed", "error run 1 error"}, 0},
		"no run can start": {repeat("error", 50), []string{
			"runs unknown", "error run 1 error", "error run 2 error", "error run 3 error",
		}, 0},
		"findings": {[]string{"log/a log/b", "valid", "log/a", "log/c"}, []string{
			"runs passed", "log/a failed", "log/b failed", "log/c failed",
		}, 4},
		"one in twenty undecided":      {append(repeat("valid", 19), "undecided"), []string{"runs passed", "unknown run 1 unknown"}, 1},
		"a run dies after a violation": {[]string{"log/a dies"}, []string{"runs passed", "log/a failed"}, 2},
		"an exit besides a finding":    {[]string{"log/a node-exited"}, []string{"runs passed", "log/a failed", "unknown run 1 unknown"}, 2},
	} {
		t.Run(name, func(t *testing.T) {
			out := t.TempDir()
			result, err := scripted(out, c.runs...).Run(t.Context())
			require.NoError(t, err)
			require.Equal(t, c.want, statuses(result))
			kept, err := filepath.Glob(filepath.Join(out, "run-*", history.File))
			require.NoError(t, err)
			require.Len(t, kept, c.kept)
		})
	}
}

func TestANewFindingIsShrunkOnce(t *testing.T) {
	out := t.TempDir()
	first := scripted(out, "log/a log/b", "log/a")
	result := finish(t, first)
	shrunk := reproducerIn(t, out, result.Outcomes[1].Command)
	require.Equal(t, "5", shrunk.Flags["nodes"], "with three it is valid")
	require.Equal(t, [2]int{5, 5}, [2]int{shrunk.Rate.Hits, shrunk.Rate.Tries})
	require.Equal(t, 2, result.Findings[0].Hits)
	require.Contains(t, result.Outcomes[1].Why, result.Findings[0].Sentence)
	require.Equal(t, "log/b", result.Findings[0].Others)
	require.Len(t, calls(first), 2+2+2+5, "two runs, two tries of the seed, two with fewer nodes, and five fresh ones")
	require.NotContains(t, calls(first)[1], "--profile=fixed", "the first runs come before any try")
	require.Equal(t, 2, result.Caveats["tolerated x"])

	second := scripted(out, "log/a")
	second.FailFast = true
	var runs []Run
	second.Ended = func(r Run) { runs = append(runs, r) }
	result = finish(t, second)
	require.Equal(t, []string{"runs passed", "log/a failed"}, statuses(result), "a known finding still fails")
	require.Len(t, calls(second), 1)
	require.Len(t, runs[0].New, 1, "only a memory knows earlier searches")
	require.Equal(t, 3, runs[0].Totals.Runs)
	require.NotEqual(t, strings.Fields(calls(first)[0])[0], strings.Fields(calls(second)[0])[0], "the seed is new")
	require.FileExists(t, strings.TrimPrefix(runs[0].Args[len(runs[0].Args)-1], "--ledger="), "the run can be repeated")
}

func TestAFindingHasItsOwnDescription(t *testing.T) {
	result := finish(t, scripted(t.TempDir(), "log/old", "log/old wire/c", "wire/c"))
	require.Regexp(t, "^In 2 runs: <b>wire/c</b> happened.", result.Outcomes[len(result.Outcomes)-1].Why)
}

func TestAFixedBugIsNotShrunk(t *testing.T) {
	s := scripted(t.TempDir(), "log/a log/old")
	require.Equal(t, []string{"runs passed", "log/a failed", "log/old failed"}, statuses(finish(t, s)))
	require.Len(t, calls(s), 1)
}

func TestAKnownBugIsNamedOnce(t *testing.T) {
	s := scripted(t.TempDir(), "valid", "valid")
	var named [][]string
	s.Ended = func(r Run) { named = append(named, r.KnownBugs) }
	finish(t, s)
	require.Equal(t, [][]string{{"tolerated x"}, nil}, named)
}

func TestFailFastAndTheRaceDetector(t *testing.T) {
	s := scripted(t.TempDir(), append(repeat("valid", 10), "log/a", "valid")...)
	s.FailFast = true
	s.Prepare = func(context.Context) ([]string, error) { return []string{"--race"}, nil }
	_, err := s.Run(t.Context())
	require.NoError(t, err)
	require.Len(t, calls(s), 11)
	require.Equal(t, 1, strings.Count(strings.Join(calls(s), " "), "--race"))
}

func TestAnEarlyRaceDetectorReplacesTheTarget(t *testing.T) {
	s := scripted(t.TempDir(), repeat("valid", 7)...)
	s.Args = append(s.Args, "--target=kv.yaml")
	s.EarlyRace = true
	s.Prepare = func(context.Context) ([]string, error) { return []string{"--target=kv.yaml+race"}, nil }
	_, err := s.Run(t.Context())
	require.NoError(t, err)

	var raced []int
	for i, call := range calls(s) {
		require.Equal(t, 1, strings.Count(call, "--target="))
		if strings.Contains(call, "+race") {
			raced = append(raced, i+1)
		}
	}
	require.Equal(t, []int{2, 6}, raced)
}

func TestARunWithTheRaceDetectorTakesNoTurnOfASize(t *testing.T) {
	s := scripted(t.TempDir(), repeat("valid", raceOneIn)...)
	s.Prepare = func(context.Context) ([]string, error) { return []string{"--race"}, nil }
	st, damage, err := s.open(t.Context())
	require.NoError(t, err)
	defer st.dir.Close()

	require.NoError(t, st.recordPlan(t.Context(), damage))
	require.NoError(t, st.search(t.Context()))
	require.Len(t, calls(s), raceOneIn)
	require.Equal(t, raceOneIn-1, st.sizes.runs)
}

func TestAnInterruptedSearchDoesNotPass(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	s := scripted(t.TempDir(), repeat("valid", 5)...)
	s.Ended = func(Run) { cancel() }
	result, err := s.Run(ctx)
	require.NoError(t, err)
	require.Equal(t, []string{"runs not run"}, statuses(result))
	l, err := ledger.Read(s.Out)
	require.NoError(t, err)
	require.Equal(t, 1, l.Runs())
}

func TestUnusableDirectories(t *testing.T) {
	for want, files := range map[string]map[string]string{
		"contains a suite":     {reports.SuiteFile: "{}"},
		"is not a ledger":      {ledger.File: "{"},
		"is for etcd, not for": {ledger.File: `{"version":1,"target":"etcd"}`},
	} {
		out := t.TempDir()
		for name, text := range files {
			require.NoError(t, os.WriteFile(filepath.Join(out, name), []byte(text), 0o644))
		}
		_, err := scripted(out, "valid").Run(t.Context())
		require.ErrorIs(t, err, errDirectory)
		require.ErrorContains(t, err, want)
		for name, text := range files {
			stored, err := os.ReadFile(filepath.Join(out, name))
			require.NoError(t, err)
			require.Equal(t, text, string(stored))
		}
	}
	s := scripted(t.TempDir(), "valid")
	s.Ended = func(Run) {
		_, err := scripted(s.Out, "valid").Run(t.Context())
		require.ErrorContains(t, err, "another search is using")
	}
	_, err := s.Run(t.Context())
	require.NoError(t, err)
}

// The first attempt of shard 1 is interrupted after a finding. Its retry finds nothing.
func TestShardsAndTheirRetriesMerge(t *testing.T) {
	var dirs []string
	for i, results := range [][]string{{"log/a", "valid"}, {"valid"}, {"valid", "valid"}} {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		s := scripted(t.TempDir(), results...)
		s.Shard, s.Shards, dirs = max(1, i), 2, append(dirs, s.Out)
		if i == 0 {
			s.Ended = func(Run) { cancel() }
		}
		_, err := s.Run(ctx)
		require.NoError(t, err)
	}
	out := t.TempDir()
	require.Equal(t, []string{"runs passed", "runs passed", "log/a failed"}, statuses(merge(t, out, dirs...)))
	l, err := ledger.Read(out)
	require.NoError(t, err)
	require.Equal(t, ledger.Sample{Runs: 4}, l.Totals())
}

func TestPage(t *testing.T) {
	s := scripted(t.TempDir(), "log/a", "valid")
	var err error
	s.Earlier, err = ledger.Read("../ledger/testdata/ledger-v1.json")
	require.NoError(t, err)
	s.Target = "etcd"
	_, err = s.Run(t.Context())
	require.NoError(t, err)
	text, err := os.ReadFile(filepath.Join(s.Out, record.SearchPageFile))
	require.NoError(t, err)
	current, earlier, _ := strings.Cut(string(text), "Findings in the ledgers of earlier releases")
	require.Contains(t, current, "1 finding")
	require.Contains(t, current, "5 of 5")
	require.Contains(t, current, "&lt;b&gt;log/a")
	require.Regexp(t, `href="run-\d+/report.html"`, current)
	require.Contains(t, earlier, "state/diverged")
	require.Contains(t, earlier, "4 of 5")
	require.NotContains(t, earlier, "report of a run", "its directory is not here")
	require.Contains(t, earlier, "No run of this search has counted the blocks")
}

// ctrlC interrupts a search after its first run.
func ctrlC(t *testing.T, s Search) reports.Suite {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	s.Ended = func(Run) { cancel() }
	result, err := s.Run(ctx)
	require.NoError(t, err)
	return result
}

// killIn kills a search when its n-th process has written its history.
func killIn(t *testing.T, n int, s Search) {
	sys := systemOf(s)
	sys.Recorded = func(recordtest.Run) {
		if len(sys.Calls) == n {
			sys.BeforeWrite = func(bool) error { return os.ErrProcessDone }
		}
	}
	finish(t, s)
}

func finish(t *testing.T, s Search) reports.Suite {
	result, err := s.Run(t.Context())
	require.NoError(t, err)
	return result
}

func merge(t *testing.T, out string, dirs ...string) reports.Suite {
	parts, err := record.LoadParts(t.Context(), &recordtest.System{}, dirs)
	require.NoError(t, err)
	result, err := Merge(t.Context(), &recordtest.System{}, record.Nights{}, out, parts, nil)
	require.NoError(t, err)
	return result
}

func TestTheFindingsOfAKilledSearchAreNotLost(t *testing.T) {
	out := t.TempDir()
	finish(t, scripted(out, "valid"))
	killIn(t, 2, scripted(out, "log/a", "log/b"))
	require.Contains(t, read(t, out, reports.JUnitFile), `failures="1"`)

	next := scripted(out, "valid")
	result := finish(t, next)
	require.Equal(t, []string{"runs passed", "log/a failed", "log/b failed"}, statuses(result))
	require.Contains(t, result.Outcomes[1].Why, "From an earlier search")
	require.Contains(t, read(t, out, record.SearchPageFile), "From an earlier search")
	require.Equal(t, []string{result.Outcomes[2].Dir}, systemOf(next).Swept)
	require.Equal(t, []string{"runs passed"}, statuses(finish(t, scripted(out, "valid"))), "they have been reported")

	killIn(t, 1, scripted(out, "valid"))
	require.Equal(t, []string{"runs not run"}, statuses(merge(t, t.TempDir(), out)), "the invalid runs are from earlier nights")
}

func TestAReportedFindingIsNotCarriedOver(t *testing.T) {
	out := t.TempDir()
	require.Equal(t, reports.Failed, ctrlC(t, scripted(out, "log/a", "valid")).Worst())
	require.Equal(t, []string{"runs passed"}, statuses(finish(t, scripted(out, "valid"))))
}

func TestAnotherServerInheritsNoFinding(t *testing.T) {
	out := t.TempDir()
	killIn(t, 1, scripted(out, "log/a"))
	fixed := scripted(out, "valid")
	fixed.Tested = record.Identity{"target": "v2"}
	result := finish(t, fixed)
	require.Equal(t, []string{"runs passed"}, statuses(result))
	require.Len(t, result.Warnings, 1)
	require.Contains(t, result.Warnings[0], "log/a")
	require.Contains(t, read(t, out, record.SearchPageFile), "log/a")
}

func TestEveryExitIsListed(t *testing.T) {
	if testing.Short() {
		t.Skip("slow under the race detector")
	}
	out := t.TempDir()
	const exits = record.MaxExamples + 2
	result := finish(t, scripted(out, append(repeat("valid", 10*exits), repeat("node-exited", exits)...)...))
	require.Equal(t, exits, result.Count(reports.Unknown))
	require.Equal(t, checking.NodeExited, result.Outcomes[exits].Reason)
	for _, name := range []string{reports.JUnitFile, reports.SummaryFile, reports.IndexFile, record.SearchPageFile} {
		require.GreaterOrEqual(t, strings.Count(read(t, out, name), lastWords), exits, name)
	}
}

func TestADamagedLedgerCostsOnlyItself(t *testing.T) {
	cut, other := t.TempDir(), t.TempDir()
	finish(t, scripted(cut, "valid"))
	finish(t, scripted(other, "log/a"))
	path := filepath.Join(cut, ledger.File)
	require.NoError(t, os.Truncate(path, 100))
	want := []string{path + " error", "runs passed", "runs passed", "log/a failed"}
	require.Equal(t, want, statuses(merge(t, t.TempDir(), cut, other)))

	require.Equal(t, want[:2], statuses(finish(t, scripted(cut, "valid"))))
	require.Len(t, read(t, path+damagedSuffix), 100)
	require.Equal(t, want[1:2], statuses(finish(t, scripted(cut, "valid"))))

	require.NoError(t, os.Remove(path))
	require.Equal(t, want, statuses(merge(t, t.TempDir(), cut, other)))
}

func TestASearchThatCannotBeginLeavesNothingGreen(t *testing.T) {
	for name, fail := range map[string]func(out string){
		"bad flags": func(out string) { require.NoError(t, Abandon(t.Context(), &recordtest.System{}, out, os.ErrInvalid)) },
		"a failed build": func(out string) {
			s := scripted(out)
			s.Prepare = func(context.Context) ([]string, error) { return nil, os.ErrInvalid }
			finish(t, s)
		},
	} {
		out := t.TempDir()
		finish(t, scripted(out, "valid"))
		fail(out)
		for file, green := range greenMarks {
			require.NotContains(t, read(t, out, file), green, name)
			require.Contains(t, read(t, out, file), os.ErrInvalid.Error(), name)
		}
		require.Equal(t, reports.Passed, finish(t, scripted(out, "valid")).Worst(), name)
	}
}

func TestATryMayShowAnotherAnomalyOfTheBug(t *testing.T) {
	result := finish(t, scripted(t.TempDir(), "log/z"))
	require.Equal(t, []string{"runs passed", "log/a failed", "log/z failed"}, statuses(result))
	require.Equal(t, "log/a", result.Findings[0].Others)
	require.Contains(t, result.Outcomes[2].Why, "Its reproducer showed it in 5 of 5 tries")
}

func TestATryMayFindSomethingElse(t *testing.T) {
	for _, signature := range []string{"log/panic/f", "wire/z"} {
		s := scripted(t.TempDir(), signature)
		result := finish(t, s)
		require.Equal(t, []string{"runs passed", "log/a failed", signature + " failed"}, statuses(result))
		require.FileExists(t, filepath.Join(s.Out, result.Outcomes[1].Dir, reports.ResultsFile))
		require.Contains(t, result.Outcomes[2].Why, "None of 3 tries")
		for _, f := range result.Findings {
			require.Empty(t, f.Reproducer, f.Signature)
		}
	}
}

func TestTheLedgerOnlyCountsFindings(t *testing.T) {
	out := t.TempDir()
	finish(t, scripted(out, "log/a"))
	finish(t, scripted(out, "log/old"))

	l, err := ledger.Read(out)
	require.NoError(t, err)
	require.Equal(t, map[string]int{"log/old": 1}, l.Searches[1].Found)
	require.Empty(t, l.Archive)
}

func TestTheFindingsOfStoredLedgersSurvive(t *testing.T) {
	paths, err := filepath.Glob("../stored/testdata/*/search/shard-*/" + ledger.File)
	require.NoError(t, err)
	require.GreaterOrEqual(t, len(paths), 4)

	var dirs []string
	var want []ledger.Archived
	for _, path := range paths {
		text := read(t, path)
		var stored struct{ Findings map[string]ledger.Finding }
		require.NoError(t, json.Unmarshal([]byte(text), &stored))
		for signature, f := range stored.Findings {
			want = append(want, ledger.Archived{Signature: signature, Finding: f})
		}

		// The first search finds one of them again, and the second rewrites the ledger without it.
		out := t.TempDir()
		require.NoError(t, os.WriteFile(filepath.Join(out, ledger.File), []byte(text), 0o644))
		finish(t, scripted(out, want[len(want)-1].Signature))
		finish(t, scripted(out, "valid"))
		dirs = append(dirs, out)
	}

	merged := t.TempDir()
	require.Equal(t, reports.Passed, merge(t, merged, dirs...).Worst())
	l, err := ledger.Read(merged)
	require.NoError(t, err)
	require.ElementsMatch(t, want, l.Archive)
	page := html.UnescapeString(read(t, merged, record.SearchPageFile))
	for _, a := range want {
		require.Contains(t, page, a.Signature)
		require.Contains(t, page, a.Finding.Command)
	}
}

// withBase gives a search a base, whose build fails with an error if that is not nil.
func withBase(s Search, broken error) Search {
	s.Pin = []string{"--pin=change"}
	s.Base = &Base{Name: "main", Pin: []string{"--pin=base"}, Changed: []string{"a.f.1"}, Prepare: func(context.Context) error { return broken }}
	return s
}

func TestFindingsOfTheBaseAreLeftOut(t *testing.T) {
	for name, c := range map[string]struct {
		runs, want []string
		broken     error
		tries      int
		why        string
	}{
		"the base has it":    {[]string{"log/a", "log/a"}, []string{"runs passed"}, nil, 1, "in 2, the base also has log/a"},
		"it may hide others": {[]string{"log/a stopped-at-finding"}, []string{"runs unknown", "unknown run 1 unknown"}, nil, 1, checking.StoppedAtFinding.Remedy()},
		"it hides another":   {[]string{"log/a > log/b"}, []string{"runs passed", "log/b failed"}, nil, 1 + baseTries, "did not show it"},
		"it has a part":      {[]string{"log/a log/b"}, []string{"runs passed", "log/b failed"}, nil, 1 + baseTries, "The base main did not show it in 4 runs."},
		"it is not tested":   {[]string{"log/a"}, []string{"runs passed", "log/a failed"}, os.ErrInvalid, 0, "The base main could not be tested"},
	} {
		t.Run(name, func(t *testing.T) {
			s := withBase(scripted(t.TempDir(), c.runs...), c.broken)
			s.FailFast = true
			s.Ended = func(r Run) {
				input, err := ledger.Read(strings.TrimPrefix(r.Args[len(r.Args)-1], "--ledger="))
				require.NoError(t, err)
				require.Equal(t, s.Base.Changed, input.Preferred)
			}
			result := finish(t, s)
			require.Equal(t, c.want, statuses(result))
			require.Contains(t, result.Outcomes[len(c.want)-1].Why, c.why)
			all := strings.Join(calls(s), " ")
			require.Equal(t, c.tries, strings.Count(all, "--pin=base"))
			require.Equal(t, len(c.runs), strings.Count(all, "--pin=change"))
			require.NotContains(t, strings.Fields(all), "--fail-fast")
			require.Equal(t, c.tries, strings.Count(all, "--pin=base "+reproducer.WholeLoad), "the last value counts")
			require.NotContains(t, result.Outcomes[0].Command, "--pin")
		})
	}
}

func TestTheOrderOfEventsDoesNotMatterToTheBase(t *testing.T) {
	t.Run("it shows a finding later", func(t *testing.T) {
		s := withBase(scripted(t.TempDir(), "log/a", "log/a", "log/b"), nil)
		override(s, "--pin=base", append(repeat("valid", baseTries), "log/a log/b")...)
		result := finish(t, s)
		require.Equal(t, []string{"runs passed"}, statuses(result))
		require.Contains(t, result.Outcomes[0].Why, "3 valid, 0 invalid")
		l, err := ledger.Read(s.Out)
		require.NoError(t, err)
		require.Empty(t, l.Searches[0].Found)
	})
	t.Run("it shows it in another shard", func(t *testing.T) {
		var dirs []string
		for i, ofBase := range []string{"valid", "log/a"} {
			s := withBase(scripted(t.TempDir(), "log/a"), nil)
			s.Shard = i + 1
			s.Shards = 2
			override(s, "--pin=base", ofBase)
			finish(t, s)
			dirs = append(dirs, s.Out)
		}
		require.Equal(t, reports.Passed, merge(t, t.TempDir(), dirs...).Worst())
		require.Equal(t, reports.Passed, merge(t, t.TempDir(), dirs[1], dirs[0]).Worst())
	})
	for n := 1; n <= 3; n++ {
		t.Run(fmt.Sprint("a kill in process ", n), func(t *testing.T) {
			out := t.TempDir()
			killIn(t, n, withBase(scripted(out, "log/a", "valid"), nil))
			require.Equal(t, []string{"runs passed"}, statuses(finish(t, withBase(scripted(out, "valid"), nil))))
		})
	}
}

// A replayed schedule can trigger a known bug that the search avoids. That says nothing about the search's finding.
func TestAnAvoidedBugOfTheBaseExcusesNothing(t *testing.T) {
	s := withBase(scripted(t.TempDir(), "log/avoided"), nil)
	s.FailFast = true
	s.Flags = func(map[string]string) reproducer.Flags { return reproducer.Flags{"schedule": "short.json"} }
	override(s, "--pin=base", "log/avoided")
	require.Equal(t, []string{"runs passed", "log/avoided failed"}, statuses(finish(t, s)))
}

func TestToleratedFindingsAreComparedWithTheBase(t *testing.T) {
	const rose = recordtest.Tolerated + " (tolerated) "
	episodes := func(counts ...int) (runs []recordtest.Run) {
		for _, n := range counts {
			runs = append(runs, recordtest.Run{Episodes: n})
		}
		return runs
	}
	for name, c := range map[string]struct {
		change, base []recordtest.Run
		want         []string
		says         string
	}{
		"a rise": {
			episodes(8, 7, 9), episodes(1, 0, 0), []string{"runs passed", rose + "failed"},
			"72 times in 24 episodes during 3m0s of load (8.0 episodes a minute); with the same seeds, the base showed it 3",
		},
		"too few to tell":  {episodes(2, 0, 1), nil, []string{"runs passed"}, ""},
		"only the base":    {episodes(0, 0, 0), nil, []string{"runs passed"}, ""},
		"the same rate":    {episodes(7, 9, 8, 8, 7, 9), episodes(8, 7, 9), []string{"runs passed"}, ""},
		"an untested base": {episodes(9, 9), []recordtest.Run{{CannotStart: true}, {Reason: checking.NotServing}}, []string{"runs passed", rose + "unknown"}, "could have missed it"},
	} {
		t.Run(name, func(t *testing.T) {
			s := withBase(scripted(t.TempDir(), repeat("valid", len(c.change))...), nil)
			left := slices.Concat(c.change, c.base)
			systemOf(s).Next = func([]string) (run recordtest.Run) {
				require.NotEmpty(t, left, "too many runs")
				run, left = left[0], left[1:]
				return run
			}
			result := finish(t, s)
			require.Equal(t, c.want, statuses(result))
			require.Empty(t, left)
			for _, o := range result.Outcomes[1:] {
				require.FileExists(t, filepath.Join(s.Out, o.Dir, ledger.InputFile), "its command names it")
			}
			require.Contains(t, fmt.Sprint(result.Outcomes, result.Warnings), c.says)
			for i := range c.base {
				require.Equal(t, systemOf(s).Calls[i][0], systemOf(s).Calls[len(c.change)+i][0], "the seeds")
			}
			require.Equal(t, c.want, statuses(merge(t, t.TempDir(), s.Out)))
		})
	}
}

func TestCrashesWithOneFormerSignatureAreDistinct(t *testing.T) {
	crashes := func(s Search) {
		systemOf(s).Next = func(args []string) recordtest.Run {
			if slices.Contains(args, "--pin=base") {
				return recordtest.Run{Signatures: []string{"log/here"}, Formerly: "log/nil"}
			}
			return recordtest.Run{Signatures: []string{"log/here", "log/there"}, Formerly: "log/nil"}
		}
	}
	s := withBase(scripted(t.TempDir(), "valid"), nil)
	s.FailFast = true
	crashes(s)
	require.Equal(t, []string{"runs passed", "log/there failed"}, statuses(finish(t, s)))

	s = scripted(t.TempDir(), "valid")
	s.FailFast = true
	crashes(s)
	finish(t, s)
	l, err := ledger.Read(s.Out)
	require.NoError(t, err)
	require.Len(t, l.Searches[0].Found, 2)
}

func TestNoShrink(t *testing.T) {
	s := scripted(t.TempDir(), "log/a", "valid")
	s.NoShrink = true
	finish(t, s)
	require.Len(t, calls(s), 2)
	require.NotContains(t, calls(s)[0], "--fail-fast")
}
