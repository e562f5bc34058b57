package main

import (
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// ran builds and runs the command, and returns its exit code and output.
func ran(t *testing.T, more ...string) (code int, said string) {
	program := filepath.Join(t.TempDir(), "mysunder")
	out, err := exec.CommandContext(t.Context(), "go", "build", "-o", program, ".").CombinedOutput()
	require.NoError(t, err, string(out))
	cmd := exec.CommandContext(t.Context(), program, append([]string{
		// A sum needs every member, so only delays let some sums succeed under faults.
		"run", "--target", "tally", "--workload", "counter", "--nodes", "3", "--time-limit", "10s", "--min-rate", "10", "--seed", "1",
		"--nemesis", "partition,kill=500ms/700ms+delay:short=1s/500ms", "-o", t.TempDir(),
	}, more...)...)
	out, _ = cmd.CombinedOutput() // the caller checks the exit code
	return cmd.ProcessState.ExitCode(), string(out)
}

func TestTheCommand(t *testing.T) {
	code, said := ran(t)
	require.Equal(t, 0, code, said)
	require.Contains(t, said, "sums have all of")
	// The checker sees only the finished history, so --fail-fast could not end a long run early.
	for _, limit := range []string{"10s", "30s", "90s"} {
		if code, said = ran(t, "--target-flag", "sum=reachable", "--time-limit", limit); code != 0 && code != 2 {
			break // neither valid nor unknown
		}
	}
	require.Equal(t, 1, code, said)
	require.Contains(t, said, "is right")
	code, said = ran(t, "--adds", "0")
	require.Equal(t, 254, code, said)
	code, said = ran(t, "--workload", "register")
	require.Equal(t, 254, code, said)
	require.Contains(t, said, "needs kv and kv.cas, which target tally does not have")
}
