package cli

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/reports/score"
)

// savedScore saves a score of runs with consecutive seeds and one status, and returns its directory.
func savedScore(t *testing.T, bug string, status score.Status, firstSeed, runs uint64) string {
	s := score.Score{Schema: score.Schema, Limit: time.Minute, Target: "raft", Profiles: []string{"swarm"}}
	for i := range runs {
		s.Add(score.Run{Profile: "swarm", Bug: bug, Seed: firstSeed + i, Status: status, After: time.Second})
	}
	dir := t.TempDir()
	require.NoError(t, s.Save(dir))
	return dir
}

func TestAnOtherBugFailsAMergedScore(t *testing.T) {
	part, out := savedScore(t, "stale-read", score.Found, 1, 1), t.TempDir()
	s, err := score.Read(part)
	require.NoError(t, err)
	s.AddOtherBug(score.OtherBug{Profile: "search", Bug: "stale-read", Signature: "log/<own>", Dir: "search-1/run"})
	require.NoError(t, s.Save(part))
	dir := filepath.Join(part, "search-1", "run")
	require.NoError(t, os.MkdirAll(dir, 0o755))

	code, stdout, stderr := typed(t, "score", "--list", "-o", out, part, part)
	require.Equal(t, child.Invalid, code, stderr)
	require.Contains(t, stdout, "the search for stale-read also found log/<own>: "+dir+"\n")
	require.Contains(t, string(storedBytes(t, out, score.HTMLFile)), "log/&lt;own&gt;")
	merged, err := score.Read(out)
	require.NoError(t, err)
	require.Len(t, merged.OtherBugs, 1)
}

func TestScoreOfParts(t *testing.T) {
	found, missed := savedScore(t, "stale-read", score.Found, 1, 20), savedScore(t, "stale-read", score.Missed, 21, 20)
	for name, c := range map[string]struct {
		args []string
		code int
		says string
	}{
		"parts are added":       {[]string{found, missed}, child.Valid, "found in 20 of 40 runs"},
		"a part counts once":    {[]string{found, found}, child.Valid, "found in 20 of 20 runs"},
		"as good as a baseline": {[]string{found, "--baseline", found}, child.Valid, "found in 20 of 20 runs"},
		"worse than a baseline": {[]string{missed, "--baseline", found}, child.Invalid, "stale-read is found significantly less often"},
		"a false alarm":         {[]string{savedScore(t, "", score.Alarm, 1, 1)}, child.Invalid, "1 false alarms"},
		"a later false alarm": {
			[]string{savedScore(t, "", score.Passed, 1, 1), savedScore(t, "", score.Alarm, 1, 1)},
			child.Invalid, "1 false alarms",
		},
		"a run without verdict": {[]string{savedScore(t, "", score.Broken, 1, 1)}, child.Invalid, "1 errors"},
		"a missing part":        {[]string{t.TempDir()}, child.Usage, "no such file"},
		"an unknown bug":        {[]string{"--bugs", "beetle"}, child.Usage, `--bugs: "beetle" is not all, tuned, held-out`},
		"no seeds":              {[]string{"--seeds", "0"}, child.Usage, "--seeds must be at least 1"},
		"an unknown profile":    {[]string{"--profile", "calm"}, child.Usage, `unknown profile "calm"`},
	} {
		t.Run(name, func(t *testing.T) {
			code, stdout, stderr := typed(t, append([]string{"score", "--list", "-o", t.TempDir()}, c.args...)...)
			require.Equal(t, c.code, code, "%s%s", stdout, stderr)
			require.Contains(t, stdout+stderr, c.says)
		})
	}
}

// The benchmark is planned only on request.
func TestScoreGroupsOfBugs(t *testing.T) {
	for group, want := range map[string]int{"all": 39, "tuned": 36, "held-out": 3} {
		planned := 0
		for _, target := range []string{"etcd", "consul"} {
			f := app{Catalogue: Default()}.scoreFlags()
			args := []string{"--target", target, "--bugs", group, "--seeds", "1", "--control-runs", "0"}
			require.NoError(t, f.Command().Flags().Parse(args))
			cases, _, err := f.Plan()
			require.NoError(t, err)
			planned += len(cases)
		}
		require.Equal(t, want, planned, group)
	}
}

// A server that cannot be had ends a score before its first run, and fails a test case without running it.
func TestServersArePreparedBeforeRuns(t *testing.T) {
	t.Setenv("DOCKER_HOST", "unix:///nowhere/docker.sock")
	out := t.TempDir()
	code, _, stderr := typed(t, "score", "-o", out, "--target", "etcd", "--profile", "swarm --fleet docker")
	require.Equal(t, child.Error, code, stderr)
	require.Contains(t, stderr, "/nowhere/docker.sock")
	require.NoFileExists(t, filepath.Join(out, score.File))

	code, stdout, _ := typed(t, "suite", writeFile(t, "suite.yaml", "runs: [{target: etcd, fleet: docker}]"), "-o", out)
	require.NotEqual(t, child.Valid, code)
	require.Contains(t, stdout, "/nowhere/docker.sock")
	require.NotContains(t, stdout, "exit code", "no run was started")
}
