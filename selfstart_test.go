package sunder_test

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	sunder "github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/node"
)

// requireRefused runs a test in an empty directory, and requires an error and that nothing was started.
func requireRefused(t *testing.T, test harness.Test, message string) {
	t.Helper()
	t.Chdir(t.TempDir())
	_, err := sunder.Run(t.Context(), test)
	require.ErrorContains(t, err, message)
	left, err := os.ReadDir(".")
	require.NoError(t, err)
	require.Empty(t, left)
}

// A test binary that does not serve its nodes or companions reaches its tests again, and learns the remedy.
func TestANodeDoesNotStartACluster(t *testing.T) {
	t.Setenv(node.WatchdogEnv, "3")
	requireRefused(t, harness.Test{Target: aRaft(t)}, "with the ServeIfNode of its package")
	require.ErrorContains(t, harness.Run(t.Context(), &harness.Test{}), "started as a node")
}
