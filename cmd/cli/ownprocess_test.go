package cli

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/sunder-dev/sunder/cmd/child"
)

// ownProcessEnv is set in the process that [inOwnProcess] starts.
const ownProcessEnv = "SUNDER_TEST_OWN_PROCESS"

// ignoreReaper allows the one goroutine that lasts as long as its process.
var ignoreReaper = goleak.IgnoreAnyFunction("github.com/sunder-dev/sunder/harness/fleet/process.ReapOrphans")

// inOwnProcess is [typed] in a new process. A run counts the CPU time of its process and of all descendants as its
// own. In the process of the tests, that would include the clusters of other tests, so the run could not tell that
// they starve it.
func inOwnProcess(t *testing.T, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	var out, errs bytes.Buffer
	cmd := exec.CommandContext(t.Context(), os.Args[0], args...)
	cmd.Env = append(os.Environ(), ownProcessEnv+"=1")
	cmd.Stdout = &out
	cmd.Stderr = &errs
	if err := cmd.Run(); err != nil {
		require.ErrorAs(t, err, new(*exec.ExitError))
	}
	// The race detector changes only an exit code of 0.
	require.NotContains(t, errs.String(), "WARNING: DATA RACE")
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
