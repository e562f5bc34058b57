package harness_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
)

// unreachable is a target that clients cannot connect to.
type unreachable struct{ *harnesstest.Fake }

func (unreachable) Dial(context.Context, node.Node) (target.Client, error) {
	return nil, errors.New("wrong password")
}

// A call that cannot connect fails, and the verdict names the dial error instead of asking for more load.
func TestDialErrorsAreRecorded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake := harnesstest.New(harnesstest.Mistakes{})
		test := newTest(t, fake, "none")
		test.Target = unreachable{fake}
		h, results, err := run(t, t.Context(), test)
		require.NoError(t, err)
		calls := 0
		for c := range h.Calls() {
			calls++
			require.Equal(t, history.Fail, c.Kind())
		}
		require.Positive(t, calls)
		require.Equal(t, checking.Unknown, results["progress"].Verdict)
		require.Contains(t, results["progress"].Why, "wrong password")
		require.NotContains(t, results["progress"].Why, "--rate")
		require.Equal(t, checking.Unknown, results["recovery"].Verdict, "it never served, so it had nothing to recover")
	})
}
