// Package clitest has the helpers that the tests of the command share with those of its environments.
package clitest

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// Missing skips a test whose prerequisite is missing. In CI it fails the test instead.
func Missing(t testing.TB, format string, args ...any) {
	t.Helper()
	if os.Getenv("CI") == "true" {
		t.Fatalf(format, args...)
	}
	t.Skipf(format, args...)
}

// NeedTools requires that programs are installed. See [Missing].
func NeedTools(t testing.TB, programs ...string) {
	t.Helper()
	for _, program := range programs {
		if _, err := exec.LookPath(program); err != nil {
			Missing(t, "%v", err)
		}
	}
}

// Shell runs a script, which must succeed, and returns its output.
func Shell(t testing.TB, format string, args ...any) string {
	t.Helper()
	ctx := context.WithoutCancel(t.Context()) // cleanups run scripts too
	output, err := exec.CommandContext(ctx, "sh", "-ec", fmt.Sprintf(format, args...)).CombinedOutput()
	require.NoError(t, err, string(output))
	return string(output)
}

// WriteProgram writes a file that the test will execute. No other test may start a process meanwhile: until its exec,
// that would hold the file open for writing, and executing it would fail with "text file busy".
func WriteProgram(t testing.TB, path string, content []byte) {
	t.Helper()
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	require.NoError(t, os.WriteFile(path, content, 0o755))
}
