package cli

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/sunder-dev/sunder/cmd/internal/child"
)

// ownProcessEnv is set in the process that [inOwnProcess] starts.
const ownProcessEnv = "SUNDER_TEST_OWN_PROCESS"

// ignoreReaper allows the one goroutine that lasts as long as its process.
var ignoreReaper = goleak.IgnoreAnyFunction("github.com/sunder-dev/sunder/harness/fleet/process.ReapOrphans")

// runtimeFailure matches the reports of Go's runtime. The exit code does not show them: a crash exits with 2, which
// means unknown, and the race detector changes only a 0.
var runtimeFailure = regexp.MustCompile(`(?m)^(panic: |fatal error: |SIG[A-Z]+: |WARNING: DATA RACE)`)

// inOwnProcess is [typed] in a new process. A run counts the CPU time of its process and of all descendants as its
// own. In the process of the tests, that would include the clusters of other tests, so the run might not notice that
// they starve it.
func inOwnProcess(t *testing.T, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	program, err := os.Executable()
	require.NoError(t, err)

	// A command that hangs prints its stacks and ends before the tests time out.
	ctx := t.Context()
	if deadline, ok := t.Deadline(); ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, deadline.Add(-10*time.Second))
		defer cancel()
	}
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGQUIT) }

	var out, errs bytes.Buffer
	cmd.Env = append(os.Environ(), ownProcessEnv+"=1")
	cmd.Stdout = &out
	cmd.Stderr = &errs
	if err := cmd.Run(); err != nil {
		require.ErrorAs(t, err, new(*exec.ExitError))
	}
	if runtimeFailure.Match(errs.Bytes()) {
		t.Fatalf("the command crashed, hung or raced:\n%s", &errs)
	}
	return cmd.ProcessState.ExitCode(), out.String(), errs.String()
}

// executeWithoutLeaks runs the command line of [inOwnProcess], and returns its exit code. A goroutine that outlives the
// command is an error, as it is in the process of the tests.
func executeWithoutLeaks() int {
	os.Unsetenv(ownProcessEnv) // nodes are processes of this program too
	code := Execute(context.Background(), Default(), os.Args[1:], os.Stdout, os.Stderr)

	// Find waits for half a second, which is too short on a busy machine.
	deadline := time.Now().Add(30 * time.Second)
	for {
		err := goleak.Find(ignoreReaper)
		if err == nil {
			return code
		}
		if time.Now().After(deadline) {
			fmt.Fprintln(os.Stderr, err)
			return child.Error
		}
	}
}
