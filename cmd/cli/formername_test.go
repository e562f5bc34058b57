package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/score"
)

// The files in testdata/watch are from release f5fad85c, which stored the default nemesis as "watch". Each has runs
// that name it, and runs that leave it out.

// inFormerFiles makes a copy of those files the working directory.
func inFormerFiles(t *testing.T) {
	t.Setenv("GITHUB_ACTIONS", "")
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS("testdata/watch")))
	t.Chdir(dir)
}

const formerRun = "shard-1/20270109T121134.546-raft-register-watch-1"

func TestFormerNemesisInARun(t *testing.T) {
	inFormerFiles(t)
	before, err := reports.ReadSummary(formerRun)
	require.NoError(t, err)
	require.Equal(t, "random-faults", before.Nemesis)

	h, _, err := history.ReadDir(formerRun)
	require.NoError(t, err)
	require.Equal(t, "random-faults", h.Notes().Test.Options["nemesis"])
	require.NotEmpty(t, h.Notes().Faults)
	for _, f := range h.Notes().Faults {
		require.Equal(t, "random-faults", f.Stream)
	}

	schedule, err := Default().Nemeses.ReadSchedule(formerRun)
	require.NoError(t, err)
	require.Equal(t, "random-faults", schedule.Faults[0].Stream)

	requireExit(t, child.Valid, "report", formerRun)
	require.Equal(t, 2, history.VersionOf(storedBytes(t, formerRun, reports.ResultsFile), "schema"))
	after, err := reports.ReadSummary(formerRun)
	require.NoError(t, err)
	require.Equal(t, reports.Found{Summary: before}.TestCaseKey(), reports.Found{Summary: after}.TestCaseKey())
}

func TestFormerNemesisKeepsARate(t *testing.T) {
	inFormerFiles(t)
	for file, nemesis := range map[string]string{"named.yaml": "random-faults", "unnamed.yaml": ""} {
		r, err := reproducer.Read(file)
		require.NoError(t, err)
		require.Equal(t, nemesis, r.Nemesis)
		require.True(t, r.IsMeasured(), file)

		require.NoError(t, r.Write("again.yaml"))
		require.NotContains(t, string(storedBytes(t, "again.yaml")), "watch")
		r, err = reproducer.Read("again.yaml")
		require.NoError(t, err)
		require.True(t, r.IsMeasured(), file)

		r.Nemesis = "swarm"
		require.False(t, r.IsMeasured(), file)
	}
}

func TestFormerNemesisInShards(t *testing.T) {
	// The user has named one entry etcd/watch.
	want := map[string]reports.Status{
		"raft/local/register/random-faults seed 1": reports.Passed, "raft/local/register/(default) seed 2": reports.Passed,
		"etcd/watch/random-faults seed 3": reports.Passed, "etcd/watch/none seed 3": reports.Passed,
	}
	for _, spelling := range []string{"watch", "random-faults"} {
		t.Run(spelling, func(t *testing.T) {
			inFormerFiles(t)
			edit := strings.NewReplacer("nemesis: watch", "nemesis: "+spelling, "[watch,", "["+spelling+",")
			require.NoError(t, os.WriteFile("suite.yaml", []byte(edit.Replace(string(storedBytes(t, "suite.yaml")))), 0o644))
			require.NoError(t, os.CopyFS("resumed", os.DirFS("shard-1")))

			requireExit(t, child.Valid, "suite", "suite.yaml", "--shard", "1/2", "-o", "resumed", "--resume")
			repeated, err := filepath.Glob("resumed/*-random-faults-*")
			require.NoError(t, err)
			require.Empty(t, repeated)

			requireExit(t, child.Valid, "merge", "merged", "resumed", "shard-2")
			merged, err := reports.ReadSuite("merged")
			require.NoError(t, err)
			require.Equal(t, want, statusesByName(merged))

			cases, err := reports.CompareSuites("shard-1", "resumed")
			require.NoError(t, err)
			require.Len(t, cases, 2)
			for _, c := range cases {
				require.Equal(t, []int{1, 1}, []int{c.RunsA, c.RunsB}, c.Class)
			}
		})
	}
}

// The night has no run that could show the findings again, so they stay with the test cases that found them.
func TestFormerNemesisInAMemory(t *testing.T) {
	inFormerFiles(t)
	fixed := strings.Replace(string(storedBytes(t, "night.yaml")),
		"time-limit: 3s, rate: 1000, nodes: 3, bug: cas-unchecked", "time-limit: 1s, rate: 100, nodes: 1", 1)
	require.NoError(t, os.WriteFile("night.yaml", []byte(fixed), 0o644))

	typed(t, "suite", "night.yaml", "-o", "next", "--memory", "memory", "--repeat-budget", "0s") // any verdict will do

	s, err := reports.ReadSuite("next")
	require.NoError(t, err)
	foundBy := map[string]string{}
	for _, f := range s.Findings {
		foundBy[f.Signature] = f.FoundBy
	}
	require.Equal(t, "night: raft/local/register/(default); night: raft/local/register/random-faults",
		foundBy["linear/not-linearizable"])
}

func TestFormerNemesisInAScore(t *testing.T) {
	profiles := []string{"fixed --fleet local", "fixed --fleet local --nemesis random-faults"}
	for _, spelling := range []string{"watch", "random-faults"} {
		t.Run(spelling, func(t *testing.T) {
			inFormerFiles(t)
			require.NoError(t, os.MkdirAll("attempts/1", 0o755))
			require.NoError(t, os.WriteFile("attempts/1/score.json", storedBytes(t, score.File), 0o644))

			requireExit(t, child.Valid, "score", "-o", "merged", "--attempts", "attempts", "--baseline", score.File,
				"--bugs", "cas-unchecked", "--seeds", "1", "--control-runs", "0", "--time-limit", "5s",
				"--profile", profiles[0], "--profile", "fixed --fleet local --nemesis "+spelling)

			s, err := score.Read("merged")
			require.NoError(t, err)
			require.Equal(t, profiles, s.Profiles)
			require.Len(t, s.Runs, 2)
			for i, r := range s.Runs {
				require.Equal(t, score.Found, r.Status)
				require.Equal(t, r.Profile, s.Former[i].Profile)
			}
		})
	}
}
