package cli

import (
	"bytes"
	"encoding/json"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/ledger"
	"github.com/sunder-dev/sunder/cmd/internal/memory"
	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
	"github.com/sunder-dev/sunder/cmd/internal/stored"
	"github.com/sunder-dev/sunder/cmd/internal/targetset"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/yamlfile"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/score"
)

// The tests in this file open the files that earlier releases wrote.

// eachStored runs a subtest for each file or directory of each release that matches a pattern. The subtest gets a
// copy, since commands write into their input.
func eachStored(t *testing.T, pattern string, test func(t *testing.T, path string)) {
	t.Setenv("GITHUB_ACTIONS", "")
	for _, path := range stored.Glob(t, pattern) {
		_, name, _ := strings.Cut(filepath.ToSlash(path), "/testdata/")
		t.Run(name, func(t *testing.T) {
			copied := filepath.Join(t.TempDir(), filepath.Base(path))
			if info, err := os.Stat(path); err == nil && info.IsDir() {
				require.NoError(t, os.CopyFS(copied, os.DirFS(path)))
			} else {
				require.NoError(t, os.WriteFile(copied, storedBytes(t, path), 0o644))
			}
			test(t, copied)
		})
	}
}

func storedBytes(t *testing.T, path ...string) []byte {
	t.Helper()
	b, err := os.ReadFile(filepath.Join(path...))
	require.NoError(t, err)
	return b
}

// requireWhole fails if re-encoding the decoded value loses any part of the stored document.
func requireWhole(t *testing.T, written []byte, read any) {
	t.Helper()
	rewritten, err := json.Marshal(read)
	require.NoError(t, err)
	former := func(text []byte) []byte { return []byte(history.FormerNemesis(string(text))) } // readers rename it
	lost, err := stored.Lost(former(written), former(rewritten))
	require.NoError(t, err)
	lost = slices.DeleteFunc(lost, func(path string) bool { return path == ".summary.new_leader_ns" }) // it was removed
	require.Empty(t, lost, "%T drops or changes these fields", read)
}

// requireExit runs a command line, checks its exit code, and returns what it printed.
func requireExit(t *testing.T, want int, args ...string) string {
	t.Helper()
	code, stdout, stderr := typed(t, args...)
	require.Equal(t, want, code, "%v: %s%s", args, stdout, stderr)
	require.NotContains(t, stderr, "warning")
	return stdout
}

// storedResults is results.json.
type storedResults struct {
	Schema  int               `json:"schema"`
	Verdict checking.Verdict  `json:"verdict"`
	Summary reports.Summary   `json:"summary"`
	Results []checking.Result `json:"results"`
}

func parseResults(t *testing.T, document []byte) (r storedResults, verdicts map[string]checking.Verdict) {
	require.NoError(t, json.Unmarshal(document, &r))
	verdicts = map[string]checking.Verdict{}
	for _, result := range r.Results {
		verdicts[result.Checker] = result.Verdict
	}
	return r, verdicts
}

var exitOfVerdict = map[checking.Verdict]int{checking.Valid: child.Valid, checking.Invalid: child.Invalid, checking.Unknown: child.Unknown}

func TestStoredRunsOpenWhole(t *testing.T) {
	eachStored(t, "run/*", func(t *testing.T, dir string) {
		h, warning, err := history.ReadDir(dir)
		require.NoError(t, err)
		require.Empty(t, warning)
		require.NoError(t, h.Notes().Err())
		decoder, err := zstd.NewReader(nil)
		require.NoError(t, err)
		defer decoder.Close()
		text, err := decoder.DecodeAll(storedBytes(t, dir, "history.jsonl.zst"), nil)
		require.NoError(t, err)
		lines := slices.Collect(bytes.Lines(text))
		require.Len(t, lines, h.Len())
		for i, line := range lines {
			e := h.Event(i)
			requireWhole(t, line, json.RawMessage(e.Line()))
		}

		test, ok := h.Test()
		require.True(t, ok)
		requireWhole(t, storedBytes(t, dir, "test.json"), test)

		document := storedBytes(t, dir, "results.json")
		results, _ := parseResults(t, document)
		results.Summary, err = reports.ReadSummary(dir)
		require.NoError(t, err)
		requireWhole(t, document, results)

		if exists(filepath.Join(dir, "schedule.json")) {
			schedule, err := Default().Nemeses.ReadSchedule(dir)
			require.NoError(t, err)
			require.Len(t, schedule.Faults, len(h.Notes().Faults))
			requireWhole(t, storedBytes(t, dir, "schedule.json"), schedule)
		}
	})
}

// The exception is a known bug, with which earlier releases called a run valid.
func TestStoredRunsKeepTheirVerdicts(t *testing.T) {
	eachStored(t, "run/*", func(t *testing.T, dir string) {
		document := storedBytes(t, dir, "results.json")
		written, want := parseResults(t, document)
		requireExit(t, exitOfVerdict[written.Verdict], "check", dir, "--known-bugs", "tolerate")
		for _, r := range written.Results {
			if len(r.Tolerated) > 0 {
				want[r.Checker], written.Verdict = checking.Invalid, checking.Invalid
			}
		}
		exit := exitOfVerdict[written.Verdict]

		_, checked := parseResults(t, []byte(requireExit(t, exit, "check", dir, "--format", "json")))
		require.Subset(t, checked, want)

		requireExit(t, child.Valid, "compare", dir, storedPath("run/register-valid"))
		requireExit(t, child.Valid, "report", filepath.Dir(dir))
		require.Contains(t, string(storedBytes(t, filepath.Dir(dir), "index.html")), filepath.Base(dir)+"/report.html")

		requireExit(t, exit, "report", dir)
		require.FileExists(t, filepath.Join(dir, "report.html"))
		_, reported := parseResults(t, storedBytes(t, dir, "results.json"))
		require.Subset(t, reported, want)

		if verdict, ok := want["linear"]; ok && written.Summary.Workload == "register" {
			exported := filepath.Join(t.TempDir(), "history.edn")
			requireExit(t, child.Valid, "export", dir, "-o", exported)
			requireExit(t, exitOfVerdict[verdict], "check", exported)
		}
	})
}

// A run's recorded command is still accepted, also with its recorded schedule.
func TestStoredRunsCanBeRepeated(t *testing.T) {
	eachStored(t, "run/*", func(t *testing.T, dir string) {
		summary, err := reports.ReadSummary(dir)
		require.NoError(t, err)
		args := strings.Fields(strings.ReplaceAll(summary.Command, "'", ""))[2:]
		if i := slices.Index(args, "--target") + 1; filepath.Ext(args[i]) == ".yaml" {
			paths := stored.Glob(t, "*/"+args[i])
			args[i] = filepath.Join(t.TempDir(), args[i])
			require.NoError(t, os.WriteFile(args[i], storedBytes(t, paths[0]), 0o644))
			providePrograms(t, args[i])
		}
		for i, arg := range args {
			if arg == "--program" { // it must exist, but is never started
				args[i+1] = filepath.Join(t.TempDir(), filepath.Base(args[i+1]))
				require.NoError(t, os.WriteFile(args[i+1], nil, 0o755))
			}
			if arg == "--server-config" || arg == "--accept" {
				paths := stored.Glob(t, "inputs/"+args[i+1])
				args[i+1] = paths[0]
			}
		}
		if summary.Fleet == "netns" && runtime.GOOS != "linux" {
			t.Skip("the run needs network namespaces")
		}
		a := app{Catalogue: Default()}
		require.NoError(t, a.try(args))
		if summary.Faults > 0 && exists(filepath.Join(dir, "schedule.json")) {
			i := slices.Index(args, "--nemesis")
			require.NoError(t, a.try(slices.Replace(args, i, i+2, "--schedule", dir)))
		}
	})
}

func TestStoredSuites(t *testing.T) {
	eachStored(t, "suite", func(t *testing.T, dir string) {
		requireExit(t, child.Valid, "suite", filepath.Join(dir, "suite.yaml"), "--list")
		upgradeSuite(t, filepath.Join(dir, "suite.yaml"))
		listed := requireExit(t, child.Valid, "suite", filepath.Join(dir, "suite.yaml"), "--list")
		shards, err := filepath.Glob(filepath.Join(dir, "shard-*"))
		require.NoError(t, err)
		var outcomes []reports.Outcome
		for _, shard := range shards {
			s, err := reports.ReadSuite(shard)
			require.NoError(t, err)
			requireWhole(t, storedBytes(t, shard, "suite.json"), s)
			outcomes = append(outcomes, s.Outcomes...)
		}
		require.Len(t, outcomes, strings.Count(listed, "\n"))
		for _, o := range outcomes {
			require.Contains(t, listed, o.Expect+" ")
			require.Contains(t, listed, o.Name+"\n")
		}

		merged := filepath.Join(t.TempDir(), "merged")
		requireExit(t, child.Valid, append([]string{"merge", merged}, shards...)...)
		s, err := reports.ReadSuite(merged)
		require.NoError(t, err)
		require.Equal(t, outcomes, s.Outcomes)
		runs, err := reports.ReadRuns(merged)
		require.NoError(t, err)
		require.Empty(t, runs.Unread)
		require.Len(t, runs.List, len(outcomes))
		for _, run := range runs.List {
			require.Equal(t, reports.Passed, run.Status, run.Dir)
		}

		for _, dir := range append(shards, merged) {
			requireReportKeeps(t, dir, "valid")
		}
	})
}

// requireReportKeeps checks that 'sunder report' keeps the outcomes of a suite or search, and gives its page a class.
func requireReportKeeps(t *testing.T, dir, class string) {
	t.Helper()
	before, err := reports.ReadSuite(dir)
	require.NoError(t, err)

	requireExit(t, child.Valid, "report", dir)

	after, err := reports.ReadSuite(dir)
	require.NoError(t, err)
	require.Equal(t, statusesByName(before), statusesByName(after))
	require.Contains(t, string(storedBytes(t, dir, "index.html")), `<header class="`+class+`"`)
}

// statusesByName also lists each signature of an outcome that stands for a row of findings.
func statusesByName(s reports.Suite) map[string]reports.Status {
	statuses := map[string]reports.Status{}
	for _, o := range s.Outcomes {
		statuses[o.Name] = o.Status
		for signature := range strings.FieldsSeq(o.Signatures) {
			if o.Class == record.FindingsClass {
				statuses[signature] = o.Status
			}
		}
	}
	return statuses
}

// The suite passed one run, and was killed after the next had recorded a violation.
func TestStoredKilledSuites(t *testing.T) {
	eachStored(t, "killed-suite/attempt", func(t *testing.T, dir string) {
		s, err := reports.ReadSuite(dir)
		require.NoError(t, err)
		requireWhole(t, storedBytes(t, dir, "suite.json"), s)

		merged := filepath.Join(t.TempDir(), "merged")
		requireExit(t, child.Invalid, "merge", merged, dir)
		requireReportKeeps(t, merged, "invalid")

		requireExit(t, child.Valid, "report", dir)
		require.Contains(t, string(storedBytes(t, dir, "index.html")), `<header class="invalid"`)
	})
}

func storedLedger(t *testing.T, dir string) *ledger.Ledger {
	l, err := ledger.Read(filepath.Join(dir, "ledger.json"))
	require.NoError(t, err)
	return l
}

func TestStoredSearches(t *testing.T) {
	eachStored(t, "search", func(t *testing.T, dir string) {
		shards, err := filepath.Glob(filepath.Join(dir, "shard-*"))
		require.NoError(t, err)
		merged := filepath.Join(t.TempDir(), "merged")
		requireExit(t, child.Invalid, append([]string{"merge", merged}, shards...)...)
		whole, err := reports.ReadSuite(merged)
		require.NoError(t, err)

		runs := 0
		for _, shard := range shards {
			s, err := reports.ReadSuite(shard)
			require.NoError(t, err)
			requireWhole(t, storedBytes(t, shard, "suite.json"), s)
			l := storedLedger(t, shard)
			runs += l.Runs()

			require.NotEmpty(t, l.Archive)
			require.Subset(t, storedLedger(t, merged).Archive, l.Archive)
			for _, a := range l.Archive {
				require.Equal(t, reports.Failed, statusesByName(whole)[a.Signature], a.Signature)
				require.Contains(t, string(storedBytes(t, merged, "search.html")), a.Signature)
			}
			requireReportKeeps(t, shard, "invalid")
		}
		require.Equal(t, runs, storedLedger(t, merged).Runs())
		requireReportKeeps(t, merged, "invalid")
	})
}

// After the bug is fixed, a search in the same directory passes, and its ledger keeps the earlier findings.
func TestStoredSearchesContinue(t *testing.T) {
	eachStored(t, "search/shard-1", func(t *testing.T, dir string) {
		before := storedLedger(t, dir)
		flags := "--profile fixed --nodes 1 --nemesis none --rate 400 --min-rate 1 --time-limit 1s --time-budget 1ms"

		requireExit(t, child.Valid, append([]string{"search", "-o", dir}, strings.Fields(flags)...)...)

		after := storedLedger(t, dir)
		require.Equal(t, before.Runs()+1, after.Runs())
		require.NotEmpty(t, after.Archive)
		require.Equal(t, before.Archive, after.Archive)
		for _, a := range after.Archive {
			require.Contains(t, string(storedBytes(t, dir, "search.html")), a.Signature)
		}
	})
}

// A search of a Go program has counted its blocks.
func TestStoredBlockCounts(t *testing.T) {
	eachStored(t, "blocks/night", func(t *testing.T, dir string) {
		s, err := reports.ReadSuite(dir)
		require.NoError(t, err)
		requireWhole(t, storedBytes(t, dir, "suite.json"), s)
		merged := filepath.Join(t.TempDir(), "merged")

		requireExit(t, child.Valid, "merge", merged, dir)

		require.NotEmpty(t, storedLedger(t, dir).Blocks)
		require.Equal(t, storedLedger(t, dir), storedLedger(t, merged))
		require.JSONEq(t, string(storedBytes(t, dir, "blocks.json")), string(storedBytes(t, merged, "blocks.json")))
		after, err := reports.ReadSuite(merged)
		require.NoError(t, err)
		require.Subset(t, after.Totals, s.Totals)
	})
}

// The memory has two nights of one bug: the first made its reproducer, and the second had its ticket. The third knows
// both, although the test case has another name today.
func TestStoredTickets(t *testing.T) {
	eachStored(t, "tickets", func(t *testing.T, dir string) {
		t.Chdir(dir)
		before, err := reports.ReadSuite("night")
		require.NoError(t, err)
		requireWhole(t, storedBytes(t, "night", "suite.json"), before)
		was := before.Findings[0]

		// The bug has several symptoms, so the night may also fail for one without a ticket.
		code, stdout, stderr := typed(t, "suite", "nightly.yaml", "-o", "next", "--memory", "memory",
			"--pass-despite", "findings.yaml", "--repeat-budget", "0s")

		require.Contains(t, []int{child.Valid, child.Invalid}, code, stdout+stderr)
		require.NotContains(t, stderr, "warning")
		after, err := reports.ReadSuite("next")
		require.NoError(t, err)
		i := slices.IndexFunc(after.Findings, func(f reports.SuiteFinding) bool { return f.Signature == was.Signature })
		require.GreaterOrEqual(t, i, 0, stdout)
		f := after.Findings[i]
		require.Equal(t, reports.StateAccepted, f.State)
		require.Equal(t, "OPS-7", f.Accepted)
		require.Equal(t, was.First, f.First)
		require.Equal(t, "nightly: "+after.Outcomes[0].Class, f.FoundBy)
		require.FileExists(t, filepath.Join("next", f.Reproducer, reproducer.File))
		require.GreaterOrEqual(t, f.RateHits, 5)

		a := app{Catalogue: Default()}
		r, err := record.Load(t.Context(), a.system(), "next")
		require.NoError(t, err)
		example := r.Background.Rows[0].Sources[0].Example
		require.True(t, example.Measured)
		tonight := strings.Fields(r.Jobs[0].Cases[0].Command)[2:]
		repeat, err := a.repeatOf(example, filepath.Join("next", f.Reproducer), tonight)
		require.NoError(t, err)
		require.Equal(t, was.Signature, repeat.Reproducer.Finding)
	})
}

// A rate counts only while its checksum matches. [TestReproducersInDocs] checks the other reproducers of the manual.
func TestStoredRatesStayValid(t *testing.T) {
	paths := stored.Glob(t, "tickets/memory/findings/*/"+reproducer.File)
	paths = append(paths, "../../docs/examples/hashicorp-raft/stale-candidate.yaml")
	checked := 0
	for _, path := range paths {
		r, err := reproducer.ReadStored(path)
		require.NoError(t, err)
		if r.Rate.Of != "" { // release 0755a3ee wrote none
			require.True(t, r.IsMeasured(), path)
			checked++
		}
	}
	require.GreaterOrEqual(t, checked, 3)
}

// filesIn returns the content of each file below a directory.
func filesIn(t *testing.T, dir string) map[string]string {
	files := map[string]string{}
	require.NoError(t, filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err == nil && e.Type().IsRegular() {
			files[path] = string(storedBytes(t, path))
		}
		return err
	}))
	return files
}

func TestNewerFilesAreRefusedAndStay(t *testing.T) {
	t.Setenv("GITHUB_ACTIONS", "")
	const (
		search = "search --profile fixed --nodes 1 --nemesis none --min-rate 1 --time-limit 1s --time-budget 1ms "
		suite  = "suite tickets/nightly.yaml --repeat-budget 0s --memory "
	)
	ofSuite := []string{
		"report tickets/night", "merge out tickets/night", "suite tickets/nightly.yaml -o tickets/night",
		"suite tickets/nightly.yaml -o tickets/night --resume", search + "-o tickets/night",
	}
	for file, commands := range map[string][]string{
		"tickets/night/" + reports.RecordFile: ofSuite,
		"tickets/night/" + reports.SuiteFile:  ofSuite,
		"search/shard-1/" + ledger.File: {
			"report search/shard-1", "merge out search/shard-1 search/shard-2", search + "-o search/shard-1",
			search + "-o out --ledger search/shard-1/ledger.json",
		},
		"tickets/memory/" + memory.File: {
			"report tickets/night --memory tickets/memory", "merge out tickets/night --memory tickets/memory",
			suite + "tickets/memory -o out", search + "-o out --memory tickets/memory",
		},
	} {
		for _, command := range commands {
			t.Run(filepath.Base(file)+"/"+command, func(t *testing.T) {
				dir := t.TempDir()
				require.NoError(t, os.CopyFS(dir, os.DirFS(stored.Path("f5fad85c"))))
				t.Chdir(dir)
				requireExit(t, child.Valid, "report", "tickets/night") // it writes the pages
				requireExit(t, child.Valid, "report", "search/shard-1")
				newer := `{"version":3,"outcomes":1,"rows":1,"searches":1,"lines":"all"}` + "\n"
				require.NoError(t, os.WriteFile(file, []byte(newer), 0o644))
				before := filesIn(t, filepath.Dir(file))

				code, stdout, stderr := typed(t, strings.Fields(command)...)

				require.NotEqual(t, child.Valid, code)
				require.Contains(t, stdout+stderr, "has format version 3, but this sunder reads only up to version 2; upgrade sunder")
				require.NotContains(t, stdout+stderr, "damaged")
				require.Equal(t, before, filesIn(t, filepath.Dir(file)))
			})
		}
	}
}

// The night in the directory nightly had two findings: a crash of the target crashing, and a lost update of raft.
const storedCrash = "log/panic/panic-runtime-error-invalid-memory-address-or-nil-pointer-dereference"

// findingsOf returns the findings of a suite's result, which must have one for each target.
func findingsOf(t *testing.T, dir string) map[string]reports.SuiteFinding {
	t.Helper()
	s, err := reports.ReadSuite(dir)
	require.NoError(t, err)
	byTarget := map[string]reports.SuiteFinding{}
	for _, f := range s.Findings {
		require.NotContains(t, byTarget, f.Target, "a second finding, %s", f.Signature)
		byTarget[f.Target] = f
	}
	return byTarget
}

// A record alone gives the result of its night, and a resumed suite does not repeat what it has finished.
func TestStoredRecords(t *testing.T) {
	eachStored(t, "nightly", func(t *testing.T, dir string) {
		t.Chdir(dir)
		providePrograms(t, filepath.Join(dir, "crashing.yaml"))
		written, err := reports.ReadSuite("night")
		require.NoError(t, err)
		require.NoError(t, os.Remove("night/suite.json"))
		upgradeSuite(t, "nightly.yaml") // a suite resumes only with the same test cases

		for out, args := range map[string][]string{
			"merged": {"merge", "merged", "night"},
			"night":  {"suite", "nightly.yaml", "-o", "night", "--resume"},
		} {
			code, stdout, stderr := typed(t, args...)
			require.Equal(t, child.Invalid, code, stdout+stderr)
			s, err := reports.ReadSuite(out)
			require.NoError(t, err)
			require.Equal(t, written.Outcomes, s.Outcomes, out)
			require.Equal(t, storedCrash, findingsOf(t, out)["crashing"].Signature)
		}
	})
}

// skipWithoutPython skips a test that runs the target crashing.
func skipWithoutPython(t *testing.T) {
	if _, err := exec.LookPath("python3"); err != nil && os.Getenv("CI") != "true" {
		t.Skip("python3 is not installed")
	}
}

// The next night shows the crash again, and knows it from the memory.
func TestStoredMemoriesContinue(t *testing.T) {
	skipWithoutPython(t)
	eachStored(t, "nightly", func(t *testing.T, dir string) {
		t.Chdir(dir)
		before := findingsOf(t, "night")

		code, stdout, stderr := typed(t, "suite", "nightly.yaml", "--only", "crash", "-o", "next", "--memory", "memory",
			"--repeat-budget", "0s")

		require.Equal(t, child.Invalid, code, stdout+stderr)
		after := findingsOf(t, "next")
		for target, hits := range map[string]int{"crashing": 2, "raft": 1} {
			require.Equal(t, reports.StateOngoing, after[target].State, target)
			require.Equal(t, before[target].First, after[target].First, target)
			require.Equal(t, hits, after[target].Hits, target)
		}
	})
}

// An accept file tolerates its crash in the run that it was written for, and in a new one.
func TestStoredAcceptFiles(t *testing.T) {
	skipWithoutPython(t)
	eachStored(t, "nightly", func(t *testing.T, dir string) {
		t.Chdir(dir)
		runs, err := filepath.Glob("night/*-crashing-*")
		require.NoError(t, err)
		require.Len(t, runs, 1)
		summary, err := reports.ReadSummary(runs[0])
		require.NoError(t, err)

		for _, args := range [][]string{{"check", runs[0]}, strings.Fields(summary.Command)[1:]} {
			_, stdout, stderr := typed(t, append(args, "--accept", "accept.yaml", "--format", "json")...)
			r, verdicts := parseResults(t, []byte(stdout))
			require.Equal(t, checking.Invalid, verdicts["log"], stdout+stderr)
			log := r.Results[slices.IndexFunc(r.Results, func(r checking.Result) bool { return r.Checker == "log" })]
			require.Len(t, log.Tolerated, 1)
			require.Equal(t, checking.Valid, log.Counted().Verdict)
			require.Contains(t, stdout, "ticket STORE-12")
		}
	})
}

func TestStoredScores(t *testing.T) {
	eachStored(t, "scores/*", func(t *testing.T, path string) {
		s, err := score.Read(path)
		require.NoError(t, err)
		requireWhole(t, storedBytes(t, path), s)

		out := t.TempDir()
		requireExit(t, child.Valid, "score", "--list", "--baseline", path, "-o", out, path)
		requireWhole(t, storedBytes(t, path), json.RawMessage(storedBytes(t, out, "score.json")))
	})
}

// Schedules and target files are parsed strictly, so a field that is no longer known is an error.
func TestStoredSchedules(t *testing.T) {
	eachStored(t, "schedules/*", func(t *testing.T, path string) {
		s, err := Default().Nemeses.ReadSchedule(path)
		require.NoError(t, err)
		require.Len(t, s.Faults, bytes.Count(storedBytes(t, path), []byte("\n  - ")))
		require.NoError(t, app{Catalogue: Default()}.try([]string{"--profile", "fixed", "--schedule", path}))
	})
}

func TestStoredTargetFiles(t *testing.T) {
	eachStored(t, "targets/*", func(t *testing.T, path string) {
		providePrograms(t, path)
		require.NoError(t, app{Catalogue: Default()}.try([]string{"--profile", "fixed", "--nemesis", "partition", "--target", path}))
	})
}

// The files that flags name keep their meaning. No host or cluster is contacted.
func TestStoredInputs(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("the runs need Linux")
	}
	eachStored(t, "inputs", func(t *testing.T, dir string) {
		t.Chdir(dir)
		for flags, setting := range map[string]history.Setting{
			"--target etcd --auth --server-config etcd.yaml --hosts hosts.yaml": {Name: "quota-backend-bytes", Value: "4294967296"},
			"--target consul --server-config consul.hcl --accept accept.yaml":   {Name: "autopilot.cleanup_dead_servers", Value: "false", Unverified: true},
			"--target consul --server-config consul.json":                       {Name: "performance.raft_multiplier", Value: "2", Unverified: true},
		} {
			setting.Source = history.FromFile
			_, test := planRun(t, strings.Fields(flags)...)
			require.Contains(t, test.About.Settings, setting)
		}
		require.Contains(t, requireExit(t, child.Valid, "run", "--dry-run"), "kill, undo:", "from sunder.yaml and attach.yaml")
		require.Contains(t, requireExit(t, child.Valid, "run", "--dry-run", "--attach", "chaos-mesh.yaml", "--nemesis", "partition"), "partition, check:")
	})
}

// Each file has the same stale read, in another format.
func TestStoredHistories(t *testing.T) {
	eachStored(t, "histories/*", func(t *testing.T, path string) {
		require.Contains(t, requireExit(t, child.Invalid, "check", path), "finding: linear/stale-read\n")
	})
}

// planRun returns the flags and the test of a run, without starting it.
func planRun(t *testing.T, args ...string) (*runFlags, *harness.Test) {
	t.Helper()
	f := &runFlags{Catalogue: Default()}
	cmd := f.newRun(f)
	require.NoError(t, cmd.ParseFlags(args))
	p, err := f.plan()
	require.NoError(t, err)
	require.NoError(t, targetset.Close(p.Test.Target))
	return f, p.Test
}

// providePrograms creates the programs that a target file names. They must exist, but are never started.
func providePrograms(t *testing.T, path string) {
	dir := filepath.Dir(path)
	t.Setenv("PATH", dir)
	for _, m := range regexp.MustCompile(`\bprogram: ([^\s,}]+)`).FindAllSubmatch(storedBytes(t, path), -1) {
		require.NoError(t, os.WriteFile(filepath.Join(dir, string(m[1])), nil, 0o755))
	}
}

// upgradeSuite applies the changelog's upgrade step, with which the entries of a stored suite keep their test cases.
func upgradeSuite(t *testing.T, path string) {
	var suite map[string]any
	_, err := yamlfile.Load(path, &suite)
	require.NoError(t, err)
	if suite["defaults"] != nil {
		return
	}
	for _, run := range suite["runs"].([]any) {
		entry := run.(map[string]any)
		for field, former := range map[string]string{"workload": "register", "nemesis": "mix"} {
			if entry[field] == nil {
				entry[field] = former
			}
		}
	}
	text, err := json.Marshal(suite) // JSON is YAML
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(path, text, 0o644))
}

// storedPath returns the path of a file that 8b19a79 wrote, as a fixed input of commands.
func storedPath(name string) string { return stored.Path("8b19a79/" + name) }
