package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/reports"
)

func TestListedNamesSelectThemselves(t *testing.T) {
	file := writeFile(t, "s.yaml", `
runs:
  - {nemesis: kill+pause}
  - {name: plain, seed: [1, 10]}
  - {name: "c++ (old", nemesis: [kill, pause], flags: {nodes: 3}}`)
	list := func(only string) string { return requireExit(t, child.Valid, "suite", file, "--list", "--only", only) }

	names := []string{
		"raft/auto/(default)/kill+pause seed 1", "plain seed 1", "plain seed 10",
		"c++ (old/kill seed 1", "c++ (old/pause seed 1",
	}
	require.Equal(t, "valid    "+strings.Join(names, "\nvalid    ")+"\n", list(""))
	for _, name := range names {
		require.Equal(t, "valid    "+name+"\n", list(name))
	}
	require.Equal(t, list(names[0]), list("raft/auto/(default)/kill+pause"))
	require.Equal(t, list(names[2]), list("^pl.*0$"))
}

func TestATestCaseKeepsItsIdentity(t *testing.T) {
	nights := t.TempDir()
	for seed, workload := range map[string]string{"100": "register", "200": "set"} {
		file := writeFile(t, "s.yaml", `
flags: {time-limit: 100ms, nodes: 1, profile: fixed}
runs: [{name: quiet, fleet: local, nemesis: none, workload: `+workload+"}]")
		_, _, stderr := typed(t, "suite", file, "--seed", seed, "-o", filepath.Join(nights, seed))
		require.Regexp(t, "quiet seed [12]01", stderr)
		require.Contains(t, string(storedBytes(t, nights, seed, reports.JUnitFile)), `name="quiet seed 1" classname="quiet"`)
	}
	runs, err := reports.ReadRuns(nights)
	require.NoError(t, err)
	require.Len(t, runs.List, 2)
	require.Equal(t, runs.List[0].TestCaseKey(), runs.List[1].TestCaseKey())

	unnamed := func(workload string, random bool) string {
		return reports.Found{Workload: workload, AnyWorkload: random}.TestCaseKey()
	}
	require.Equal(t, unnamed("kv", true), unnamed("lease", true))
	require.NotEqual(t, unnamed("kv", false), unnamed("lease", false))
}

func TestCompareNights(t *testing.T) {
	night := func(rate int, more ...reports.Outcome) string {
		dir := t.TempDir()
		s := reports.Suite{Outcomes: more}
		for i, run := range []string{"a", "b", "c"} {
			results := fmt.Appendf(nil, `{"summary":{"target":"raft","rate":%d}}`, rate+10*i)
			require.NoError(t, os.Mkdir(filepath.Join(dir, run), 0o755))
			require.NoError(t, os.WriteFile(filepath.Join(dir, run, reports.ResultsFile), results, 0o644))
			s.Outcomes = append(s.Outcomes, reports.Outcome{Class: "quiet", Status: reports.Passed, Dir: run})
		}
		require.NoError(t, s.Save(dir))
		return dir
	}
	fast := night(2000)
	slow := night(20, reports.Outcome{Class: "added", Status: reports.Failed})

	stdout := requireExit(t, child.Valid, "compare", fast, slow)
	require.Regexp(t, `2010/s +30/s +-99 %  10/s  ! `, stdout)
	require.Contains(t, stdout, "added: A does not have it, B failed")
	require.NotContains(t, requireExit(t, child.Valid, "compare", fast, night(2015)), "!")

	stdout = requireExit(t, child.Valid, "compare", filepath.Join(fast, "a"), filepath.Join(slow, "a"))
	require.Regexp(t, `2000/s +20/s +-99 %  10/s  ! `, stdout)
	requireExit(t, child.Usage, "compare", fast, filepath.Join(slow, "a"))
}
