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

// A member that announces readiness is not considered ready until it does, and must announce it again after a restart.
func TestMembersThatAnnounceThatTheyServe(t *testing.T) {
	for _, silent := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			fake := harnesstest.New(harnesstest.Mistakes{SilentAgain: silent})
			fake.Announcing = true
			h, results, err := run(t, t.Context(), newTest(t, fake, "kill=500ms/0s"))
			require.NoError(t, err)
			load, ok := h.Notes().Phase(history.PhaseLoad)
			require.True(t, ok)
			require.GreaterOrEqual(t, load.From, time.Second)
			if silent {
				require.Equal(t, checking.Invalid, results["recovery"].Verdict)
				require.Contains(t, results["recovery"].Why, "has not logged that it serves")
				return
			}
			require.Equal(t, checking.Valid, results["recovery"].Verdict, results["recovery"].Why)
		})
	}
}
