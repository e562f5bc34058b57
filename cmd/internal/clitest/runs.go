package clitest

import (
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
)

// RetryStarved calls run, and once more if the verdict was unknown and the machine or a node was starved. Any other
// outcome is final. The second attempt runs alone, because the tests that call [Parallel] would starve it again.
func RetryStarved(t testing.TB, run func() (code int, output string)) (code int, output string) {
	t.Helper()
	code, output = run()
	if code != child.Unknown || !strings.Contains(output, "was starved") {
		return code, output
	}
	if os.Getenv(IsolatedEnv) != "" {
		return code, output // only the outer process can wait for the other tests, so Isolated retries
	}
	t.Logf("retrying alone, because the machine was busy:\n%s", output)
	holdMachine(t, &machine)
	return run()
}

// KillWhen starts a command, and kills it and its runs once a condition holds.
func KillWhen(t *testing.T, condition func() bool, args ...string) {
	NeedTools(t, "pgrep")
	cmd := exec.CommandContext(t.Context(), os.Args[0], args...)
	require.NoError(t, cmd.Start())
	require.Eventually(t, condition, 5*time.Minute, 10*time.Millisecond)

	require.NoError(t, cmd.Process.Signal(syscall.SIGSTOP))
	pgrep := exec.CommandContext(t.Context(), "pgrep", "-P", strconv.Itoa(cmd.Process.Pid))
	children, _ := pgrep.Output() // it fails if there are none
	for word := range strings.FieldsSeq(string(children)) {
		pid, err := strconv.Atoi(word)
		require.NoError(t, err)
		require.NoError(t, syscall.Kill(pid, syscall.SIGKILL))
	}
	require.NoError(t, cmd.Process.Kill())
	require.ErrorContains(t, cmd.Wait(), "killed")
}

// LiveProcess runs a copy of cmd, which starts a cluster, requires the verdict valid, and returns its output.
func LiveProcess(t *testing.T, cmd *exec.Cmd) string {
	t.Helper()
	code, output := RetryStarved(t, func() (int, string) {
		attempt := exec.CommandContext(t.Context(), cmd.Path, cmd.Args[1:]...)
		attempt.Env, attempt.SysProcAttr = cmd.Env, cmd.SysProcAttr
		output, err := attempt.CombinedOutput()
		require.NotNil(t, attempt.ProcessState, err)
		return attempt.ProcessState.ExitCode(), string(output)
	})
	require.Equal(t, child.Valid, code, output)
	return output
}
