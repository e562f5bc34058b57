package harness_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/workload"
)

func TestTestsAreValidated(t *testing.T) {
	fake := harnesstest.New(harnesstest.Mistakes{})
	require.NoError(t, newTest(t, fake, "mix").Validate())
	for want, spoil := range map[string]func(*harness.Test){
		"needs a target":                          func(t *harness.Test) { t.Target = nil },
		"at least one node, got 0":                func(t *harness.Test) { t.Nodes = 0 },
		"at least one client, got 0":              func(t *harness.Test) { t.Clients = 0 },
		"the rate must not be negative, got -1":   func(t *harness.Test) { t.Rate = -1 },
		"the time limit must be positive, got 0s": func(t *harness.Test) { t.TimeLimit = 0 },
		"the operation timeout must be positive":  func(t *harness.Test) { t.OpTimeout = 0 },
		"timeouts for launch":                     func(t *harness.Test) { t.RecoverTimeout = 0 },
		"the hold time must be positive, got 0":   func(t *harness.Test) { t.Lanes[0].Hold = 0 },
		"the rest time must not be negative":      func(t *harness.Test) { t.Lanes[0].Rest = -1 },
		"is missing":                              func(t *harness.Test) { t.Lanes[0].Nemesis = nil },
	} {
		test := newTest(t, fake, "mix")
		spoil(test)
		require.ErrorContains(t, test.Validate(), want)
		require.Error(t, harness.Run(t.Context(), test))
	}
	test := newTest(t, fake, "mix")
	test.Dir = ""
	require.ErrorContains(t, harness.Run(t.Context(), test), "a directory")
}

// A test that needs a capability which its target or fleet lacks is rejected before it starts.
func TestNeedsAreValidated(t *testing.T) {
	fake := harnesstest.New(harnesstest.Mistakes{})
	test := newTest(t, fake, "mix")
	test.Target, test.Fleet = harnesstest.Leaderless{Fake: fake}, wired{fake}
	require.ErrorContains(t, test.Validate(), "nemesis mix needs link.cut, which the fleet does not have")
	test = newTest(t, fake, "mix")
	test.Workload = demandingWorkload{test.Workload}
	require.ErrorContains(t, test.Validate(), "the workload needs txn, which the target does not have")
	require.ErrorIs(t, test.Validate(), capability.ErrUnsupported)
}

// wired is a fleet that cannot cut links.
type wired struct{ *harnesstest.Fake }

func (w wired) Can() []capability.Name {
	return []capability.Name{capability.NodeKill, capability.NodePause}
}

type demandingWorkload struct{ workload.Workload }

func (demandingWorkload) Needs() []capability.Name { return []capability.Name{"txn"} }
