package harness_test

import (
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/cluster"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/nemesis"
)

// versions returns the version that each node reports.
func versions(t *testing.T, c *cluster.Cluster, fake *harnesstest.Fake) (reported []string) {
	for _, n := range c.Nodes() {
		v, err := fake.VersionOf(t.Context(), c.Node(n))
		require.NoError(t, err)
		reported = append(reported, v)
	}
	return reported
}

// Nodes run the other version during the fault, and revert when the last such fault is healed.
func TestRunVersion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, fake := launched(t, harnesstest.Mistakes{})
		defer c.Close()
		one, two := c.NewInjection(), c.NewInjection()
		require.NoError(t, one.RunVersion(t.Context(), "v2", "n1", "n2"))
		evidence, err := one.Evidence()
		require.NoError(t, err)
		require.JSONEq(t, `{"version v2":["n1","n2"],"says":{"n1":"v2","n2":"v2"}}`, string(evidence))
		require.Equal(t, []string{"v2", "v2", "", "", ""}, versions(t, c, fake))
		require.NoError(t, two.RunVersion(t.Context(), "v2", "n2", "n3"))
		require.NoError(t, one.Heal(t.Context()))
		require.Equal(t, []string{"", "v2", "v2", "", ""}, versions(t, c, fake))
		require.NoError(t, two.Heal(t.Context()))
		require.Equal(t, make([]string, 5), versions(t, c, fake))
		require.NoError(t, c.Serving(t.Context()))
	})
}

// At least one node must keep the launched version. A node that reports an unexpected version is an error.
func TestVersionsThatAreRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _ := launched(t, harnesstest.Mistakes{})
		defer c.Close()
		most, rest := c.NewInjection(), c.NewInjection()
		require.NoError(t, most.RunVersion(t.Context(), "v2", "n1", "n2", "n3", "n4"))
		require.ErrorContains(t, rest.RunVersion(t.Context(), "v2", "n5"), "without [n5] no member would run the version that was launched")
		require.True(t, rest.DidNothing())
		require.NoError(t, rest.Heal(t.Context()))
		require.NoError(t, most.Heal(t.Context()))
	})
	synctest.Test(t, func(t *testing.T) {
		c, _ := launched(t, harnesstest.Mistakes{WrongVersion: true})
		defer c.Close()
		in := c.NewInjection()
		require.ErrorContains(t, in.RunVersion(t.Context(), "v2", "n1"), "n1 should run v2, but reports v1")
		require.NoError(t, in.Heal(t.Context()))
	})
}

// A stored schedule may name any version, from which a fleet would derive a program.
func TestOnlyTheVersionsOfTheRunAreStarted(t *testing.T) {
	for _, kind := range []string{"run-version", "upgrade"} {
		synctest.Test(t, func(t *testing.T) {
			action := fault.Action{Kind: kind, Nodes: []string{"n1"}, With: []byte(`{"version":"v3"}`)}
			step := fault.Scheduled{For: 1, Fault: &fault.Fault{Family: "version", Deeds: []fault.Action{action}}}
			fake := harnesstest.New(harnesstest.Mistakes{})
			test := newTest(t, fake, "none")
			test.Target = upgradable{Fake: fake}
			test.Deeds = nemesis.Default().Deeds()
			test.Schedule = &fault.Schedule{Version: fault.ScheduleVersion, Faults: []fault.Scheduled{step}}

			h, _, err := run(t, t.Context(), test)
			require.NoError(t, err)
			require.True(t, h.Notes().Faults[0].Nothing, kind)
			require.Contains(t, h.Notes().Faults[0].Err, `version "v3" is not among`, kind)
		})
	}
}

// A killed node restarts with the right version, whichever fault is healed first. A paused node stays paused.
func TestVersionsAndOtherFaults(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, fake := launched(t, harnesstest.Mistakes{})
		defer c.Close()
		kill, pause, other := c.NewInjection(), c.NewInjection(), c.NewInjection()
		require.NoError(t, doKill(t.Context(), kill, "n1"))
		require.NoError(t, doPause(t.Context(), pause, "n2"))
		require.NoError(t, other.RunVersion(t.Context(), "v2", "n1", "n2", "n3"))
		require.NoError(t, kill.Heal(t.Context()))
		require.Equal(t, []string{"n1", "n3", "n4", "n5"}, c.View(t.Context()).Up, "n2 is restarted, and stands still as before")
		require.NoError(t, pause.Heal(t.Context()))
		require.Equal(t, []string{"v2", "v2", "v2", "", ""}, versions(t, c, fake))
		replaced := c.NewInjection()
		require.NoError(t, replaced.Replace(t.Context(), "n3"))
		require.NoError(t, replaced.Heal(t.Context()))
		require.Equal(t, []string{"v2", "v2", "v2", "", ""}, versions(t, c, fake), "a new member is of the same version")
		require.NoError(t, other.Heal(t.Context()))
		require.Equal(t, make([]string, 5), versions(t, c, fake))
	})
}
