package cli

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/dirlock"
	"github.com/sunder-dev/sunder/cmd/internal/stored"
	"github.com/sunder-dev/sunder/reports/score"
)

// smallScore plans a run with a bug and a control run, and has no time to make them.
var smallScore = []string{"score", "--bugs=stale-read", "--seeds=1", "--control-runs=1", "--time-budget=1ms"}

// leaveScore saves a score of raft, after a change, as the only entry of a new directory.
func leaveScore(t *testing.T, change func(*score.Score)) string {
	s := score.Score{Target: "raft", Limit: time.Minute, Build: sunder.BuildInfo(), Profiles: []string{"swarm"}}
	change(&s)
	dir := filepath.Join(t.TempDir(), "shard")
	require.NoError(t, os.Mkdir(dir, 0o755))
	require.NoError(t, s.Save(dir))
	return dir
}

// scoreReaders return the flags of the ways to read a score.
var scoreReaders = map[string]func(dir, out string) []string{
	"resume":   func(dir, _ string) []string { return []string{"-o", dir} },
	"list":     func(dir, _ string) []string { return []string{"-o", dir, "--list"} },
	"part":     func(dir, out string) []string { return []string{"-o", out, "--list", dir} },
	"attempts": func(dir, out string) []string { return []string{"-o", out, "--attempts", filepath.Dir(dir)} },
}

func TestAKilledScoreKeepsItsFalseAlarm(t *testing.T) {
	killed := stored.Glob(t, "killed-suite/attempt/*partition*") // a history with a violation, and no results
	for attempt, run := range map[string]string{"run": "run", "search-1": "search-1/run"} {
		for name, flags := range scoreReaders {
			t.Run(attempt+"/"+name, func(t *testing.T) {
				dir := leaveScore(t, func(s *score.Score) {
					s.Missing = []score.Planned{{Profile: "swarm", Seed: 1, Dir: attempt}}
				})
				require.NoError(t, os.CopyFS(filepath.Join(dir, run), os.DirFS(killed[0])))

				stdout := requireExit(t, child.Invalid, slices.Concat(smallScore, flags(dir, t.TempDir()))...)
				require.Contains(t, stdout, "1 runs, 1 false alarms")
			})
		}
	}
}

func TestADamagedScoreKeepsItsFalseAlarm(t *testing.T) {
	for name, flags := range scoreReaders {
		t.Run(name, func(t *testing.T) {
			dir := leaveScore(t, func(*score.Score) {})
			require.NoError(t, os.Truncate(filepath.Join(dir, score.File), 40))
			leaveViolation(t, filepath.Join(dir, "run"), "", 1)

			stdout := requireExit(t, child.Invalid, slices.Concat(smallScore, flags(dir, t.TempDir()))...)
			require.Contains(t, stdout, "1 runs, 1 false alarms")
			require.Contains(t, stdout, filepath.Join(dir, score.File))
		})
	}
}

func TestADamagedScoreCostsOnlyItsPart(t *testing.T) {
	damaged := savedScore(t, "", score.Passed, 1, 1)
	require.NoError(t, os.Truncate(filepath.Join(damaged, score.File), 40))
	whole := savedScore(t, "stale-read", score.Found, 1, 20)

	stdout := requireExit(t, child.Invalid, "score", "--list", "-o", t.TempDir(), damaged, whole)
	require.Contains(t, stdout, "found in 20 of 20 runs")
	require.Contains(t, string(storedBytes(t, lastLine(stdout))), filepath.Join(damaged, score.File)+" is damaged")

	for range 2 {
		requireExit(t, child.Invalid, "score", "--list", "-o", damaged)
	}
	require.NoError(t, os.Remove(filepath.Join(damaged, "score.json.damaged")))
	requireExit(t, child.Valid, "score", "--list", "-o", damaged)
}

func TestAScoreStatesItsMissingRuns(t *testing.T) {
	says := func(code int, text string, flags ...string) {
		t.Helper()
		stdout := requireExit(t, code, slices.Concat(smallScore, flags)...)
		require.Contains(t, stdout, text)
		require.Contains(t, string(storedBytes(t, lastLine(stdout))), text)
	}
	const incomplete, spent = "Incomplete: 1 planned run not made", "budget is spent: 2 planned runs not made"
	killed := leaveScore(t, func(s *score.Score) { s.Missing = []score.Planned{{Profile: "swarm", Seed: 1, Dir: "gone"}} })
	says(child.Invalid, incomplete, "--list", "-o", killed)
	says(child.Invalid, incomplete, "--list", "-o", t.TempDir(), killed)

	retry := t.TempDir()
	says(child.Valid, spent, "-o", retry)
	says(child.Valid, spent, "--list", "-o", t.TempDir(), killed, retry)
	says(child.Valid, spent, "--list", "-o", t.TempDir(), retry, killed)

	unlock, err := dirlock.Try(killed) // as if it were still running
	require.NoError(t, err)
	says(child.Invalid, incomplete, "--list", "-o", killed)
	requireExit(t, child.Usage, slices.Concat(smallScore, []string{"-o", killed})...)
	require.NoError(t, unlock())
}

func TestOnlyScoresOfOneServerAreMerged(t *testing.T) {
	of := func(target, version string) string {
		return leaveScore(t, func(s *score.Score) {
			s.Target = target
			s.Tested = map[string]string{"target " + target: version}
		})
	}
	out := t.TempDir()
	requireExit(t, child.Valid, "score", "--list", "-o", out, of("etcd", "v1"), of("etcd", "v1"))
	merged, err := score.Read(out)
	require.NoError(t, err)
	require.Equal(t, "etcd", merged.Target)

	for says, flags := range map[string][]string{
		"of consul, not of etcd": {"--list", of("etcd", "v1"), of("consul", "v1")},
		"of etcd, not of raft":   {"--list", "--target=raft", of("etcd", "v1")},
		`"v1" in one and "v2"`:   {"--list", of("etcd", "v1"), of("etcd", "v2")},
		"cannot continue":        {"-o", of("raft", "another")},
	} {
		code, _, stderr := typed(t, slices.Concat(smallScore, []string{"-o", t.TempDir()}, flags)...)
		require.Equal(t, child.Usage, code, stderr)
		require.Contains(t, stderr, says)
	}
}
