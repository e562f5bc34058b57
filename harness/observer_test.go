package harness_test

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/history"
)

// strays is a cluster whose last node reports another state for a while, during which no role changes.
type strays struct{ *harnesstest.Fake }

func (f strays) Status(ctx context.Context, n harness.Node) (history.Status, error) {
	s, err := f.Fake.Status(ctx, n)
	if n.Name() == "n5" && s.Applied > 500 && s.Applied < 600 {
		s.Hash += " and more"
	}
	return s, err
}

func TestStatusesShowADivergenceThatPasses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake := harnesstest.New(harnesstest.Mistakes{})
		test := aTest(t, fake, "none")
		test.Target = strays{fake}
		_, results, err := run(t, t.Context(), test)
		require.NoError(t, err)
		require.Equal(t, checkers.Invalid, results["state"].Verdict, results["state"].Why)
		require.Contains(t, results["state"].Why, "the odd one is n5")
	})
}
