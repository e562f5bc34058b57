//go:build integration

package cli

import (
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/clitest"
	"github.com/sunder-dev/sunder/reports/score"
)

// scoreWithoutFaults returns the command line of a score in which cas-unchecked shows, and forget-vote cannot.
func scoreWithoutFaults(out, flags string) []string {
	const profile = "fixed --nemesis none --nodes 3 --rate 400 --min-rate 5"
	return append([]string{"score", "-o", out, "--seeds", "1", "--profile", profile}, strings.Fields(flags)...)
}

// statusesOf returns the status of each bug's run. The control run has no bug.
func statusesOf(runs []score.Run) map[string]score.Status {
	statuses := map[string]score.Status{}
	for _, r := range runs {
		statuses[r.Bug] = r.Status
	}
	return statuses
}

func TestAScoreFindsABug(t *testing.T) {
	clitest.Parallel(t)
	out := t.TempDir()
	const flags = "--bugs cas-unchecked --control-runs 0 --time-limit 3m"
	stdout := requireExit(t, child.Valid, scoreWithoutFaults(out, flags)...)
	require.Regexp(t, `cas-unchecked +found in  1 of 1 `, stdout)
	s, err := score.Read(out)
	require.NoError(t, err)
	require.Equal(t, map[string]score.Status{"cas-unchecked": score.Found}, statusesOf(s.Runs))
}

func TestScore(t *testing.T) {
	clitest.Parallel(t)
	out := t.TempDir()
	args := scoreWithoutFaults(out, "--bugs forget-vote --control-runs 1 --time-limit 2s")
	code, stdout, stderr := typed(t, args...)
	require.Equal(t, child.Valid, code, "%s%s", stdout, stderr)
	require.Contains(t, stderr, "the score will not record sunder's commit", "a test binary does not know its own")
	require.Regexp(t, `forget-vote +found in  0 of 1 `, stdout)
	require.Contains(t, stdout, "without a bug: 1 runs, 0 false alarms")
	require.Equal(t, filepath.Join(out, score.HTMLFile), lastLine(stdout))
	require.FileExists(t, lastLine(stdout))
	first, err := score.Read(out)
	require.NoError(t, err)
	require.Equal(t, map[string]score.Status{"forget-vote": score.Missed, "": score.Passed}, statusesOf(first.Runs))

	code, stdout, stderr = typed(t, append(args, "--format", "json")...)
	require.Equal(t, child.Valid, code, stderr)
	var again score.Score
	require.NoError(t, json.Unmarshal([]byte(stdout), &again))
	require.Equal(t, first.Runs, again.Runs, "a complete score is not run again")

	code, _, stderr = typed(t, append(args, "--time-limit", "3s")...)
	require.Equal(t, child.Usage, code)
	require.Contains(t, stderr, "use --time-limit 2s, or another directory")
}
