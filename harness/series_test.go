package harness_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/liveness"
	"github.com/sunder-dev/sunder/harness/harnesstest"
)

func TestASeriesOfFailoversOutlastsTheTimeLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		test := newTest(t, harnesstest.New(harnesstest.Mistakes{}), "failover:2")
		test.TimeLimit = 5 * time.Second
		h, results, err := run(t, t.Context(), test)
		require.NoError(t, err)
		require.Equal(t, checking.Valid, results["progress"].Verdict, results["progress"].Why)
		var families []string
		for i, s := range liveness.FailoverSamples(h) {
			families = append(families, s.Fault)
			require.NotContains(t, []string{"", s.Leader}, s.Successor)
			require.Less(t, s.From+s.Elapsed, h.Notes().Faults[i].Healing)
		}
		require.Equal(t, slices.Repeat([]string{"kill", "pause", "partition", "restart"}, 2), families)
	})
}

func TestASeriesEndsIfTheLeaderIsNotReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		test := newTest(t, harnesstest.New(harnesstest.Mistakes{}), "failover")
		test.Nodes, test.Rate = 2, 10
		h, _, err := run(t, t.Context(), test)
		require.NoError(t, err)
		require.Len(t, h.Notes().Faults, 1)
	})
}
