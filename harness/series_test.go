package harness_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/harnesstest"
)

func TestASeriesOfFailoversOutlastsTheTimeLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		test := aTest(t, harnesstest.New(harnesstest.Mistakes{}), "failover:2")
		test.TimeLimit = 5 * time.Second
		h, results, err := run(t, t.Context(), test)
		require.NoError(t, err)
		require.Equal(t, checkers.Valid, results["progress"].Verdict, results["progress"].Why)
		var families []string
		for i, s := range checkers.FailoverSamples(h) {
			families = append(families, s.Fault)
			require.NotContains(t, []string{"", s.Leader}, s.Successor)
			require.Less(t, s.From+s.Took, h.Notes().Faults[i].Healing)
		}
		require.Equal(t, slices.Repeat([]string{"kill", "pause", "partition", "restart"}, 2), families)
	})
}

func TestASeriesEndsIfTheLeaderIsNotReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		test := aTest(t, harnesstest.New(harnesstest.Mistakes{}), "failover")
		test.Nodes, test.Rate = 2, 10
		h, _, err := run(t, t.Context(), test)
		require.NoError(t, err)
		require.Len(t, h.Notes().Faults, 1)
	})
}

// upgradable is an in-memory cluster that may refuse to prepare a version.
type upgradable struct {
	*harnesstest.Fake
	refusal error
}

func (u upgradable) Can() []harness.Capability                                    { return append(u.Fake.Can(), harness.RollVersions) }
func (u upgradable) PrepareVersion(context.Context, []harness.Node, string) error { return u.refusal }
func (upgradable) ClusterRuns(context.Context, harness.Node, string) error        { return nil }

func TestARunLastsUntilItsUpgradeIsComplete(t *testing.T) {
	for refusal, left := range map[error]int{nil: 0, errors.New("never"): 5} {
		synctest.Test(t, func(t *testing.T) {
			fake := harnesstest.New(harnesstest.Mistakes{})
			test := aTest(t, fake, "upgrade=1s/3s")
			test.Target, test.TimeLimit, test.Rate = upgradable{fake, refusal}, 5*time.Second, 20
			h, _, err := run(t, t.Context(), test)
			require.NoError(t, err)
			require.Len(t, h.Notes().Upgrade.Left, left)
		})
	}
}
