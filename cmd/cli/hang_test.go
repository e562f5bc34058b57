//go:build integration

package cli

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/liveness"
	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
)

func TestTheReportOfADeadlock(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS("testdata/deadlock")))
	out, err := exec.Command("go", "build", "-o", dir, "./testdata/deadlock").CombinedOutput()
	require.NoError(t, err, "%s", out)
	code, stdout, stderr := typed(t, "run", "--target", filepath.Join(dir, "deadlock.yaml"), "--fleet=local", "--nodes=1", "--profile=fixed",
		"--nemesis=none", "--rate=500", "--time-limit=1s", "--recover-timeout=1s", "--op-timeout=200ms", "-o", filepath.Join(dir, "runs"))
	run := filepath.Join(dir, "runs", "latest")
	h, _, err := history.ReadDir(run)
	require.NoError(t, err, stdout+stderr)
	if code != child.Unknown || liveness.Starved(h) == "" {
		require.Equal(t, child.Invalid, code, stdout+stderr)
		require.Contains(t, stdout, "Blocked at the end: main.(*store).")
	}
	require.Empty(t, h.Notes().Exits)
	require.Empty(t, h.Notes().Alarms)

	page, err := os.ReadFile(filepath.Join(run, reports.HTMLFile))
	require.NoError(t, err)
	var first []string
	for _, m := range regexp.MustCompile(`blocked</span> <strong>(\S+)`).FindAllStringSubmatch(string(page), 2) {
		first = append(first, m[1])
	}
	require.ElementsMatch(t, []string{"main.(*store).record", "main.(*store).compact"}, first)
	require.Regexp(t, `<td><code>[^<]*waits for the index`, string(page))
	require.Contains(t, string(page), `<a href="logs/n1.stacks.txt">Whole dump`)
}
