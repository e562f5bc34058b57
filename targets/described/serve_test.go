package described

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	sunder "github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/workloads"
	"github.com/sunder-dev/sunder/workloads/holder"
)

// Locks work under go test even though TestMain does not serve the workload's companions.
func TestLocksUnderGoTest(t *testing.T) {
	options := workloads.DefaultTenures()
	options.Recipe, options.Holders, options.Names, options.TTL = holder.Lease, 2, 1, time.Second
	w, err := workloads.NewLock(options)
	require.NoError(t, err)
	o, err := sunder.Run(t.Context(), harness.Test{
		Target: raftAsDescribed(t), Workload: w, Nodes: 1, Clients: 2, Lanes: sunder.NoFaults(), TimeLimit: time.Second,
		Dir: t.TempDir(),
	})
	require.NoError(t, err, "the run ends early unless every companion is ready and has reached the cluster")
	if !o.Summary.Reason.TooFewCalls() { // which a busy machine can cause in so short a run
		require.Equal(t, checking.Valid, o.Verdict, o.Summary.Why)
	}
}

func TestCompanionsGetTheDescriptionAsTheTestChangedIt(t *testing.T) {
	d, err := Parse("store.yaml", []byte("program: sh\ndriver: {program: sh, arguments: ['{{.Dir}}']}"))
	require.NoError(t, err)
	d.Driver.Operations = append(d.Driver.Operations, opCAS)
	target, err := New(*d)
	require.NoError(t, err)
	env := target.(*Target).CompanionEnv()
	require.Len(t, env, 1)
	decoded, err := decodeTarget(strings.TrimPrefix(env[0], descriptionEnv+"="))
	require.NoError(t, err)
	require.Contains(t, decoded.(*Target).description.Driver.Operations, opCAS)
	decoded.(*Target).description.mistakes = target.(*Target).description.mistakes // each target has its own
	require.Equal(t, target.(*Target).description, decoded.(*Target).description)
}
