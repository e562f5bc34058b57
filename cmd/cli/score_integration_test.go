//go:build integration

package cli

import (
	"encoding/json"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/child"
	"github.com/sunder-dev/sunder/reports/score"
)

// Without faults, cas-unchecked is always found and forget-vote never is.
func TestScore(t *testing.T) {
	t.Parallel()
	out := t.TempDir()
	args := []string{
		"score", "-o", out, "--bugs", "cas-unchecked,forget-vote", "--seeds", "1", "--right", "1",
		"--profile", "fixed --nemesis none --nodes 3 --rate 400 --min-rate 5", "--time-limit", "2s",
	}
	code, stdout, stderr := typed(t, args...)
	require.Equal(t, child.Valid, code, "%s%s", stdout, stderr)
	require.Contains(t, stderr, "the score will not record sunder's commit", "a test binary does not know its own")
	require.Regexp(t, `cas-unchecked +found in  1 of 1 `, stdout)
	require.Regexp(t, `forget-vote +found in  0 of 1 `, stdout)
	require.Contains(t, stdout, "without a bug: 1 runs, 0 false alarms")
	require.Equal(t, filepath.Join(out, score.HTMLFile), lastLine(stdout))
	require.FileExists(t, lastLine(stdout))
	first, err := score.Read(out)
	require.NoError(t, err)
	statuses := map[string]score.Status{}
	for _, r := range first.Runs {
		statuses[r.Bug] = r.Status
	}
	require.Equal(t, map[string]score.Status{"cas-unchecked": score.Found, "forget-vote": score.Missed, "": score.Passed}, statuses)

	code, stdout, stderr = typed(t, append(args, "--format", "json")...)
	require.Equal(t, child.Valid, code, stderr)
	var again score.Score
	require.NoError(t, json.Unmarshal([]byte(stdout), &again))
	require.Equal(t, first.Runs, again.Runs, "a complete score is not run again")

	code, _, stderr = typed(t, append(args, "--time-limit", "3s")...)
	require.Equal(t, child.Usage, code)
	require.Contains(t, stderr, "use --time-limit 2s, or another directory")
}
