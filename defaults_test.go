package sunder_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	sunder "github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/workload"
	"github.com/sunder-dev/sunder/nemesis"
)

// WithDefaults fills in unset fields and keeps the others.
func TestDefaults(t *testing.T) {
	test, err := sunder.WithDefaults(harness.Test{Target: aRaft(t), Dir: t.TempDir()})
	require.NoError(t, err)
	require.NoError(t, test.Validate())
	require.Equal(t, 5, test.Nodes)
	require.Equal(t, 30, test.Clients)
	require.NotNil(t, test.Load)
	require.Equal(t, "random-faults", test.About.Nemesis)
	require.Equal(t, "register", test.About.Workload)
	require.Equal(t, "local", test.About.Fleet)
	require.Equal(t, []string{"linear", "state", "leader", "monotonic", "stored", "log", "recovery", "progress", "stats"}, test.About.Checkers)
	require.NotEmpty(t, test.About.Build["go"])

	fake := harnesstest.New(harnesstest.Mistakes{})
	test, err = sunder.WithDefaults(harness.Test{
		Target: harnesstest.Leaderless{Fake: fake}, Fleet: fake, Nodes: 1, Clients: 3, TimeLimit: time.Minute, Lanes: sunder.NoFaults(),
		Dir: t.TempDir(),
	})
	require.NoError(t, err)
	require.Equal(t, 3, test.Clients)
	require.Nil(t, test.Load, "who says how many clients there are says what the load is")
	require.Equal(t, time.Minute, test.TimeLimit)
	require.Equal(t, "none", test.About.Nemesis)
	require.Equal(t, "harnesstest.Leaderless", test.About.Target)
	require.Equal(t, []string{"linear", "log", "recovery", "progress", "stats"}, test.About.Checkers, "nobody leads, and one has nobody to differ from")
}

// An invalid test is rejected before its directory is created. So is a workload without a checker.
func TestDefaultsRefuse(t *testing.T) {
	t.Chdir(t.TempDir())
	_, err := sunder.WithDefaults(harness.Test{Target: aRaft(t), Nodes: -1})
	require.ErrorContains(t, err, "a cluster needs at least one node, got -1")
	require.NoDirExists(t, "runs")
	unplug, err := nemesis.Default().Parse("unplug", time.Second, time.Second)
	require.NoError(t, err)
	_, err = sunder.WithDefaults(harness.Test{Target: aRaft(t), Lanes: unplug})
	require.ErrorContains(t, err, "needs node.unplug", "which the default fleet does not have")
	require.NoDirExists(t, "runs")
	_, err = sunder.WithDefaults(harness.Test{Target: aRaft(t), Workload: unjudged{}})
	require.ErrorContains(t, err, "workload sunder_test.unjudged has no checkers")
	test, err := sunder.WithDefaults(harness.Test{Target: aRaft(t), Rate: 20, Dir: t.TempDir()})
	require.NoError(t, err)
	require.InDelta(t, 5, test.MinRate, 0, "a run that may make 20 calls a second cannot make 50")
}

type unjudged struct{ workload.Workload }

func (unjudged) Needs() []capability.Name { return nil }
