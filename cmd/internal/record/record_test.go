package record_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/cmd/internal/record/recordtest"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
)

var (
	valid   = recordtest.Run{}
	invalid = recordtest.Run{Signatures: []string{"log/a"}}
)

func planOf(expectations ...string) record.Plan {
	p := record.Plan{Kind: record.Suite, Name: "night", Started: time.Now(), Tested: record.Identity{"target": "v1"}}
	for i, expect := range expectations {
		p.Cases = append(p.Cases, reports.Outcome{Name: fmt.Sprint("case ", i), Expect: expect})
	}
	return p
}

// always returns a system whose runs all do the same.
func always(run recordtest.Run) *recordtest.System {
	return &recordtest.System{Next: func([]string) recordtest.Run { return run }}
}

// killed returns a system that is killed once a run has written its history.
func killed(run recordtest.Run) *recordtest.System {
	sys := always(run)
	sys.Recorded = func(recordtest.Run) { sys.BeforeWrite = func(bool) error { return os.ErrProcessDone } }
	return sys
}

func runSuite(t *testing.T, sys record.System, dir string, plan record.Plan) record.Result {
	d, err := record.Open(t.Context(), sys, dir)
	require.NoError(t, err)
	defer d.Close()
	runner := record.Runner{Jobs: 1, Args: func(int) []string { return nil }, AtMost: func(int) time.Duration { return time.Hour }}
	return d.Finish(t.Context(), runner.Run(t.Context(), d, plan), nil)
}

func TestResume(t *testing.T) {
	for name, c := range map[string]struct {
		first    *recordtest.System
		expect   string
		want     reports.Status
		repeated bool
	}{
		"passed":                         {always(valid), "valid", reports.Passed, false},
		"failed":                         {always(invalid), "valid", reports.Failed, false},
		"missed its violation":           {always(valid), "invalid", reports.Failed, false},
		"unknown":                        {always(recordtest.Run{Reason: checking.Undecided}), "valid", reports.Unknown, false},
		"could not start":                {always(recordtest.Run{CannotStart: true}), "valid", reports.Passed, true},
		"died":                           {always(recordtest.Run{Dies: true}), "valid", reports.Passed, true},
		"died after an exit":             {always(recordtest.Run{Dies: true, Reason: checking.NodeExited}), "valid", reports.Broken, false},
		"killed":                         {killed(valid), "valid", reports.Passed, true},
		"killed after a violation":       {killed(invalid), "valid", reports.Failed, false},
		"killed after a forbidden one":   {killed(invalid), "lacks:log/a", reports.Failed, false},
		"killed before the expected one": {killed(invalid), "finds:log/b", reports.Failed, true},
		"killed after an exit":           {killed(recordtest.Run{Reason: checking.NodeExited}), "valid", reports.Unknown, false},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			runSuite(t, c.first, dir, planOf(c.expect))
			second := always(valid)
			result := runSuite(t, second, dir, planOf(c.expect))
			require.Len(t, result.Outcomes, 1)
			require.Equal(t, c.want, result.Worst())
			require.Equal(t, c.repeated, len(second.Calls) == 1)
			require.Equal(t, strings.HasPrefix(name, "killed"), len(second.Swept) == 1)
			require.FileExists(t, filepath.Join(dir, result.Outcomes[0].Dir, reports.ResultsFile))
		})
	}
}

func TestNothingIsCombinedWithSomethingElse(t *testing.T) {
	first := planOf("valid")
	first.Shard = 1
	first.Shards = 2
	dir := t.TempDir()
	runSuite(t, always(valid), dir, first)

	for name, change := range map[string]func(*record.Plan){
		"version":     func(p *record.Plan) { p.Tested = record.Identity{"target": "v2"} },
		"a new input": func(p *record.Plan) { p.Tested = record.Identity{"target": "v1", "accept": "1f"} },
		"expectation": func(p *record.Plan) { p.Cases = planOf("invalid").Cases },
		"shards":      func(p *record.Plan) { p.Shards = 3 },
	} {
		t.Run(name, func(t *testing.T) {
			other := first
			other.Started = first.Started.Add(time.Hour)
			change(&other)
			d, err := record.Open(t.Context(), always(valid), dir)
			require.NoError(t, err)
			defer d.Close()
			require.NoError(t, d.CheckResume(first))
			require.Error(t, d.CheckResume(other))

			otherDir := t.TempDir()
			runSuite(t, always(valid), otherDir, other)
			_, err = record.LoadParts(t.Context(), always(valid), []string{dir, otherDir})
			require.ErrorContains(t, err, otherDir)
		})
	}
}

// Whichever line is damaged, with or without suite.json, both failures remain and the file is named.
func TestADamagedLineCostsNoViolation(t *testing.T) {
	dir := t.TempDir()
	runSuite(t, always(invalid), dir, planOf("valid", "valid"))
	path := filepath.Join(dir, reports.RecordFile)
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	lines := slices.Collect(strings.Lines(string(text)))

	for range 2 {
		for i := range lines {
			for _, rest := range [][]string{lines[i+1:], nil} {
				damaged := slices.Concat(lines[:i], []string{"{\x00\n"}, rest)
				require.NoError(t, os.WriteFile(path, []byte(strings.Join(damaged, "")), 0o644))
				r, err := record.Load(t.Context(), always(valid), dir)
				require.NoError(t, err)
				require.Equal(t, 2, r.Result().Count(reports.Failed), "line %d", i+1)
				require.Equal(t, path, r.Result().Outcomes[0].Name)
			}
		}
		require.NoError(t, os.RemoveAll(filepath.Join(dir, reports.SuiteFile)))
	}
}

func TestAKilledRunThatIsLostDoesNotPass(t *testing.T) {
	dir := t.TempDir()
	runSuite(t, killed(invalid), dir, planOf("valid"))
	require.NoError(t, os.RemoveAll(filepath.Join(dir, "run-0001")))
	require.Equal(t, record.Damaged, runSuite(t, always(valid), dir, planOf("valid")).Outcomes[0].Reason)
}

func TestAKilledSuiteMergesWithItsResumedCopy(t *testing.T) {
	dir, copied := t.TempDir(), t.TempDir()
	runSuite(t, killed(valid), dir, planOf("valid"))
	require.NoError(t, os.CopyFS(copied, os.DirFS(dir)))
	runSuite(t, always(valid), copied, planOf("valid"))

	parts, err := record.LoadParts(t.Context(), always(valid), []string{dir, copied})
	require.NoError(t, err)
	d, err := record.Open(t.Context(), always(valid), t.TempDir())
	require.NoError(t, err)
	defer d.Close()
	require.Equal(t, reports.Passed, d.Merge(t.Context(), parts, nil, nil).Worst())
}

func TestASuiteHidesNoOtherFailureInItsDirectory(t *testing.T) {
	dir := t.TempDir()
	runSuite(t, always(invalid), filepath.Join(dir, "other"), planOf("valid"))
	require.Equal(t, reports.Passed, runSuite(t, always(valid), dir, planOf("valid")).Worst())
	runs, err := reports.ReadRuns(dir)
	require.NoError(t, err)
	require.Nil(t, runs.Suite)
	require.Len(t, runs.List, 2)
}

func TestARecordOfALaterReleaseIsRefused(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, reports.RecordFile), []byte(`{"version":3}`), 0o644))
	_, err := record.Open(t.Context(), always(valid), dir)
	require.ErrorIs(t, err, history.ErrNewer)
	require.ErrorContains(t, err, "version 3")
}

func TestAViolationThatALaterCheckFindsCounts(t *testing.T) {
	dir := t.TempDir()
	run := filepath.Join(dir, runSuite(t, always(valid), dir, planOf("valid")).Outcomes[0].Dir)
	results := `{"summary":{"target":"raft","verdict":"invalid"}}` // without even a signature
	require.NoError(t, os.WriteFile(filepath.Join(run, reports.ResultsFile), []byte(results), 0o644))
	require.Equal(t, reports.Failed, runSuite(t, always(valid), dir, planOf("valid")).Worst())
}

func TestConcurrentRunsAreAllRecorded(t *testing.T) {
	plan := planOf(slices.Repeat([]string{"valid"}, 8)...)
	d, err := record.Open(t.Context(), record.Machine{Program: "false"}, t.TempDir())
	require.NoError(t, err)
	defer d.Close()
	runner := record.Runner{Jobs: 4, Args: func(int) []string { return nil }, AtMost: func(int) time.Duration { return time.Hour }}
	require.NoError(t, runner.Run(t.Context(), d, plan))
	r, err := record.Load(context.Background(), record.Machine{}, d.Path)
	require.NoError(t, err)
	require.Equal(t, 8, r.Result().Count(reports.Broken))
}

// A missing source is an error; an empty one is not.
func TestCopy(t *testing.T) {
	require.Error(t, record.Machine{}.Copy(t.TempDir(), filepath.Join(t.TempDir(), "not-there")))
	require.NoError(t, record.Machine{}.Copy(filepath.Join(t.TempDir(), "new"), t.TempDir()))
}

// recordOf returns four merged shards. One run in ten is invalid, and one in twenty unknown.
func recordOf(kind record.Kind, runs int) record.Record {
	const shards = 4
	r := record.Record{Merged: true}
	for shard := range shards {
		j := record.Job{Plan: planOf(slices.Repeat([]string{"valid"}, runs/shards)...), State: record.Finished}
		j.Kind = kind
		j.Shard = shard + 1
		j.Shards = shards
		role := record.OfCase
		if kind == record.Search {
			role = record.OfSearch
			j.Cases = j.Cases[:1]
		}
		for i := range runs / shards {
			end := &record.End{Status: reports.Passed, Why: "No violation was found."}
			switch i % 20 {
			case 0, 10:
				end = &record.End{Status: reports.Failed, Violations: []record.Violation{{Signature: fmt.Sprint("log/", i%70)}}}
			case 1:
				end = &record.End{Status: reports.Unknown, Reason: checking.TestedTooLittle}
			}
			j.Attempts = append(j.Attempts, record.Attempt{Number: i + 1, Role: role, Case: i, Dir: fmt.Sprint(shard, i), End: end})
		}
		r.Jobs = append(r.Jobs, j)
	}
	return r
}

func BenchmarkResult(b *testing.B) {
	for _, kind := range []record.Kind{record.Suite, record.Search} {
		for _, runs := range []int{1000, 10_000} {
			b.Run(fmt.Sprintf("%s/runs=%d", kind, runs), func(b *testing.B) {
				r := recordOf(kind, runs)
				for b.Loop() {
					r.Result()
				}
			})
		}
	}
}
