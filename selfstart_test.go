package sunder_test

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	sunder "github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/fleet/local"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/workload"
	"github.com/sunder-dev/sunder/workloads"
	"github.com/sunder-dev/sunder/workloads/holder"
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

// This test binary serves the nodes of the built-in Raft, and no companions.
func TestLocksAreRefusedInAProgramThatDoesNotServeThem(t *testing.T) {
	options := workloads.DefaultTenures()
	options.Recipe = holder.Lease
	for _, newWorkload := range []func(workloads.TenureOptions) (workload.Workload, error){
		workloads.NewLock, workloads.NewElection,
	} {
		w, err := newWorkload(options)
		require.NoError(t, err)
		for _, fleet := range []node.Fleet{nil, local.New(t.TempDir(), 0)} {
			requireRefused(t, harness.Test{Target: aRaft(t), Workload: w, Fleet: fleet}, "call workloads.ServeIfNode")
		}
	}
}

func TestANodeDoesNotStartACluster(t *testing.T) {
	t.Setenv(node.WatchdogEnv, "3")
	requireRefused(t, harness.Test{Target: aRaft(t)}, "started as a node")
	require.ErrorContains(t, harness.Run(t.Context(), &harness.Test{}), "started as a node")
}
