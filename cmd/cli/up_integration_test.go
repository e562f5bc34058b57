//go:build integration

package cli

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/child"
	"github.com/sunder-dev/sunder/cmd/internal/clitest"
)

// Interactive commands are executed and recorded; the run is checked and can be replayed.
func TestInteractiveFaults(t *testing.T) {
	t.Parallel()
	out := t.TempDir()
	code, said := clitest.RetryStarved(t, func() (int, string) {
		return ran(t, "wait 1s\nisolate leader for 1s\nwait 2s\nkill n2\nfrobnicate\nstatus\nwait 500ms\nheal\nwait 2s\n",
			"up", "-o", out, "--nodes", "3", "--rate", "300")
	})
	require.Equal(t, child.Valid, code, said)
	require.Contains(t, said, "own client from another terminal:\n  curl http://127.")
	require.Regexp(t, `fault 0 partition:isolate n\d`, said)
	require.Contains(t, said, `unknown nemesis "frobnicate"`)
	require.Regexp(t, `n2 .* down or paused`, said)
	require.Contains(t, said, "healed 1 kill n2")
	require.Contains(t, said, "VALID  raft/register/by-hand seed ")
	require.Contains(t, said, "sunder up --nodes 3 --rate 300 --seed ")
	require.NoFileExists(t, filepath.Join(out, "latest", "control.sock"))

	said, _ = live(t, child.Valid, "run", "-o", t.TempDir(), "--profile", "fixed", "--schedule", filepath.Join(out, "latest"), "--nodes", "3",
		"--rate", "300", "--time-limit", "7s")
	require.Equal(t, 2, resultsOf(t, said).Summary.Faults)
}

// A violation found during an interactive session determines the verdict.
func TestInteractiveRunFindsViolation(t *testing.T) {
	t.Parallel()
	out := t.TempDir()
	code, said := ran(t, "wait 1s\nisolate leader for 2s\nwait 3s\nstatus\n",
		"up", "-o", out, "--nodes", "3", "--rate", "300", "--bug", "cas-unchecked")
	require.Equal(t, child.Invalid, code, said)
	require.Contains(t, said, "a violation: ", "status says so at once")
	code, said = ran(t, "", "shrink", filepath.Join(out, "latest"))
	require.Equal(t, child.Usage, code)
	require.Contains(t, said, "had manual faults", "a run without anybody would show nothing")
}

// A cluster can run in the background and receive faults from another terminal.
func TestAClusterInTheBackground(t *testing.T) {
	t.Parallel()
	out := t.TempDir()
	code, said := ran(t, "", "up", "-d", "-o", out, "--nodes", "3", "--rate", "200")
	require.Zero(t, code, said)
	dir := filepath.Join(out, "latest")
	t.Cleanup(func() { _, _ = ran(t, "", "down", "--run", dir) })
	code, said = ran(t, "", "do", "--run", dir, "kill", "n1", "for", "1s")
	require.Zero(t, code, said)
	require.Equal(t, "fault 0 kill n1\n", said)
	code, said = ran(t, "", "do", "--run", dir, "kill", "n4")
	require.Equal(t, child.Usage, code)
	require.Contains(t, said, "there is no node n4")
	require.Eventually(t, func() bool {
		_, said = ran(t, "", "do", "--run", dir, "status")
		return !strings.Contains(said, "fault 0")
	}, 10*time.Second, 50*time.Millisecond)
	code, said = ran(t, "", "down", "--run", dir)
	require.Contains(t, []int{child.Valid, child.Unknown}, code, said) // the run may be too short for a verdict
	require.FileExists(t, lastLine(said))
	code, said = ran(t, "", "do", "--run", dir, "status")
	require.Equal(t, child.Usage, code)
	require.Contains(t, said, "no cluster is running in that directory")

	code, said = ran(t, "", "up", "-d", "-o", out, "--target", "nothing")
	require.Equal(t, child.Usage, code)
	require.Contains(t, said, `unknown target "nothing"`)
	code, said = ran(t, "", "up", "-d", "-o", out, "--nodes", "3", "--target-flag", "election-timeout=1ns")
	require.NotZero(t, code, said)
}
