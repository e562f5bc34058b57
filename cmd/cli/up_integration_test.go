//go:build integration

package cli

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/clitest"
)

// Interactive commands are executed and recorded; the run is checked and can be replayed.
func TestInteractiveFaults(t *testing.T) {
	clitest.Parallel(t)
	out := t.TempDir()
	code, text := clitest.RetryStarved(t, func() (int, string) {
		return ran(t, "wait 1s\nisolate leader for 1s\nwait 2s\nkill n2\nfrobnicate\nstatus\nwait 500ms\nheal\nwait 2s\n",
			"up", "-o", out, "--nodes", "3", "--rate", "300", "--min-rate", "1")
	})
	require.Equal(t, child.Valid, code, text)
	require.Contains(t, text, "own client from another terminal:\n  curl http://127.")
	require.Regexp(t, `fault 0 partition:isolate n\d`, text)
	require.Contains(t, text, `unknown nemesis "frobnicate"`)
	require.Regexp(t, `n2 .* down or paused`, text)
	require.Contains(t, text, "healed 1 kill n2")
	require.Contains(t, text, "VALID  raft/register/by-hand seed ")
	require.Contains(t, text, "sunder up --min-rate 1 --nodes 3 --rate 300 --seed ")
	require.NoFileExists(t, filepath.Join(out, "latest", "control.sock"))

	text, _ = live(t, child.Valid, "run", "-o", t.TempDir(), "--profile", "fixed", "--schedule", filepath.Join(out, "latest"), "--nodes", "3",
		"--rate", "300", "--time-limit", "7s")
	require.Equal(t, 2, resultsOf(t, text).Summary.Faults)
}

// A background is the run directory of a cluster that 'sunder up -d' has started.
type background string

func inBackground(t *testing.T, flags ...string) background {
	out := t.TempDir()
	code, text := ran(t, "", append([]string{"up", "-d", "-o", out, "--nodes", "3", "--rate", "300", "--min-rate", "1"}, flags...)...)
	require.Zero(t, code, text)
	b := background(filepath.Join(out, "latest"))
	t.Cleanup(func() { _, _ = b.down(t) })
	return b
}

func (b background) do(t *testing.T, command string) (code int, text string) {
	return ran(t, "", append([]string{"do", "--run", string(b)}, strings.Fields(command)...)...)
}

func (b background) down(t *testing.T) (code int, text string) {
	return ran(t, "", "down", "--run", string(b))
}

// await waits until a condition holds for the cluster's status.
func (b background) await(t *testing.T, holds func(status string) bool) {
	t.Helper()
	require.Eventually(t, func() bool {
		_, status := b.do(t, "status")
		return holds(status)
	}, 3*time.Minute, 100*time.Millisecond)
}

// awaitCalls waits until enough further calls have completed for a verdict.
func (b background) awaitCalls(t *testing.T) {
	t.Helper()
	completed := func(status string) (calls int) {
		_, counts, _ := strings.Cut(status, "calls: ")
		_, _ = fmt.Sscan(counts, &calls) // 0 if the status has none
		return calls
	}
	_, before := b.do(t, "status")
	b.await(t, func(status string) bool { return completed(status) >= completed(before)+300 })
}

// A violation found during an interactive session shows in the status, and determines the verdict.
func TestInteractiveRunFindsViolation(t *testing.T) {
	clitest.Parallel(t)
	b := inBackground(t, "--bug", "cas-unchecked")
	code, text := b.do(t, "isolate leader for 1s")
	require.Zero(t, code, text)
	b.await(t, func(status string) bool { return strings.Contains(status, "a violation: ") })
	code, text = b.down(t)
	require.Equal(t, child.Invalid, code, text)

	code, text = ran(t, "", "shrink", string(b))
	require.Equal(t, child.Usage, code)
	require.Contains(t, text, "had manual faults", "a run without anybody would show nothing")
}

// A cluster can run in the background and receive faults from another terminal.
func TestAClusterInTheBackground(t *testing.T) {
	clitest.Parallel(t)
	var b background
	code, text := clitest.RetryStarved(t, func() (int, string) {
		b = inBackground(t)
		b.awaitCalls(t)
		code, text := b.do(t, "kill n1")
		require.Zero(t, code, text)
		require.Equal(t, "fault 0 kill n1\n", text)
		code, text = b.do(t, "kill n4")
		require.Equal(t, child.Usage, code)
		require.Contains(t, text, "there is no node n4")

		b.awaitCalls(t)
		code, text = b.do(t, "heal")
		require.Zero(t, code, text)
		b.await(t, func(status string) bool { return !strings.Contains(status, "fault 0") })
		b.awaitCalls(t)
		return b.down(t)
	})
	require.Equal(t, child.Valid, code, text)
	require.FileExists(t, lastLine(text))
	code, text = b.do(t, "status")
	require.Equal(t, child.Usage, code)
	require.Contains(t, text, "no cluster is running in that directory")

	out := t.TempDir()
	code, text = ran(t, "", "up", "-d", "-o", out, "--target", "nothing")
	require.Equal(t, child.Usage, code)
	require.Contains(t, text, `unknown target "nothing"`)
	code, text = ran(t, "", "up", "-d", "-o", out, "--nodes", "3", "--target-flag", "election-timeout=1ns")
	require.NotZero(t, code, text)
}
