package cli

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/clitest"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
)

// The suite dies while only the history has the violation.
func TestAKilledSuiteKeepsItsViolation(t *testing.T) {
	clitest.Parallel(t)
	file := writeFile(t, "mine.yaml", `
flags: {time-limit: 10m, rate: 300, nodes: 1, profile: fixed, bug: cas-unchecked}
runs: [{fleet: local, nemesis: none, expect: "invalid:log"}]`)
	out := filepath.Join(t.TempDir(), "out")
	clitest.KillWhen(t, func() bool {
		text, _ := os.ReadFile(filepath.Join(out, "latest", history.File)) // it appears with the run
		return bytes.Contains(text, []byte(`"f":"finding"`))
	}, "suite", file, "-o", out, "--resume")
	require.Contains(t, string(storedBytes(t, out, reports.JUnitFile)), `tests="1" failures="0" errors="1"`)
	require.Contains(t, string(storedBytes(t, out, reports.IndexFile)), "1 of 1 test case not run")

	requireExit(t, child.Invalid, "merge", t.TempDir(), out)
	require.NoFileExists(t, filepath.Join(out, "latest", reports.ResultsFile), "a merge only reads its parts")

	requireExit(t, child.Valid, "report", filepath.Dir(out))
	require.Contains(t, string(storedBytes(t, out, reports.JUnitFile)), `tests="1" failures="1" errors="0"`)
	require.FileExists(t, filepath.Join(out, "latest", reports.HTMLFile))

	requireExit(t, child.Usage, "suite", file, "--resume")
	requireExit(t, child.Usage, "suite", file, "-o", out, "--resume", "--seed", "1")
	require.Contains(t, requireExit(t, child.Invalid, "suite", file, "-o", out, "--resume"), "0 passed, 1 failed")
}

// No run fits the budget, so the shards have only their plans.
func TestShardsOfDifferentSuitesDoNotMerge(t *testing.T) {
	t.Setenv("GITHUB_ACTIONS", "")
	shard := func(number, flags, reason string) string {
		t.Chdir(t.TempDir())
		require.NoError(t, os.WriteFile("a.yaml", []byte("findings: [{signature: linear/stale-read, reason: "+reason+"}]"), 0o644))
		require.NoError(t, os.WriteFile("s.yaml", []byte("flags: {accept: a.yaml, "+flags+"}\nruns: [{seed: [1, 2]}]"), 0o644))
		out := t.TempDir()
		requireExit(t, child.Unknown, "suite", "s.yaml", "--shard", number+"/2", "--time-budget", "1ms", "-o", out)
		return out
	}
	first := shard("1", "nodes: 3", "x")
	requireExit(t, child.Unknown, "merge", t.TempDir(), first, shard("2", "nodes: 3", "x"))
	requireExit(t, child.Usage, "merge", t.TempDir(), first, shard("2", "nodes: 5", "x"))
	requireExit(t, child.Usage, "merge", t.TempDir(), first, shard("2", "nodes: 3", "z"))
}

func TestReportLeavesForeignFilesAlone(t *testing.T) {
	for _, name := range []string{reports.RecordFile, reports.SuiteFile} {
		path := writeFile(t, name, `{"mine":true}`)
		typed(t, "report", filepath.Dir(path))
		require.JSONEq(t, `{"mine":true}`, string(storedBytes(t, path)))
		require.NoFileExists(t, filepath.Join(filepath.Dir(path), reports.SummaryFile))
	}
}
