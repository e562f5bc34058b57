package harness_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/history"
)

func TestAFullHistoryEndsTheLoad(t *testing.T) {
	for name, c := range map[string]struct {
		limit     uint64
		shortened bool
	}{
		"no limit":      {0, false},
		"a high limit":  {1 << 30, false},
		"a tight limit": {1 << 20, true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				test := newTest(t, harnesstest.New(harnesstest.Mistakes{}), "mix")
				test.TimeLimit, test.MemoryLimit = time.Minute, c.limit
				test.About.Thresholds = []string{"downtime.max<1m"}
				h, results, err := run(t, t.Context(), test)
				require.NoError(t, err)
				require.Equal(t, c.shortened, results["threshold"].Verdict == checking.Unknown, results["threshold"].Why)
				delete(results, "threshold")
				for _, r := range results {
					require.Equal(t, checking.Valid, r.Verdict, "%s: %s", r.Checker, r.Why)
				}

				notes := h.Notes()
				healed, _ := notes.Phase(history.PhaseHeal)
				require.GreaterOrEqual(t, healed.To-healed.From, time.Second, "the healed cluster has load")
				require.Equal(t, c.shortened, h.End() < test.TimeLimit)
				if !c.shortened {
					require.Empty(t, notes.Shortened())
					return
				}
				require.Regexp(t, `ended early, after \d+s, .* over 1 MiB`, notes.Shortened())
				require.Contains(t, notes.Omissions()[0], notes.Shortened())
			})
		})
	}
}
