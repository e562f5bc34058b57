package workloads_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	sunder "github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/targets/raft"
	"github.com/sunder-dev/sunder/workloads"
	"github.com/sunder-dev/sunder/workloads/holder"
)

// A user would do this in TestMain.
func init() {
	raft.ServeIfNode()
	workloads.ServeIfNode(func(name string) (target.Target, error) {
		if name != "raft.Target" {
			return nil, fmt.Errorf("unknown target %q", name)
		}
		return raft.New(nil)
	})
}

func TestElectionsUnderGoTest(t *testing.T) {
	options := workloads.DefaultTenures()
	options.Recipe, options.Holders, options.Names, options.TTL = holder.Lease, 2, 1, time.Second
	w, err := workloads.NewElection(options)
	require.NoError(t, err)
	target, err := raft.New(nil)
	require.NoError(t, err)
	o, err := sunder.Run(t.Context(), harness.Test{
		Target: target, Workload: w, Nodes: 1, Clients: 2, Lanes: sunder.NoFaults(), TimeLimit: time.Second, Dir: t.TempDir(),
	})
	require.NoError(t, err, "the run ends early unless every companion is ready and has reached the cluster")
	if !o.Summary.Reason.TooFewCalls() { // which a busy machine can cause in so short a run
		require.Equal(t, checking.Valid, o.Verdict, o.Summary.Why)
	}
}
