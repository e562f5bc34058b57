package harness_test

import (
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
)

// laterRelease is a target in which a bug has not been seen yet.
type laterRelease struct{ *harnesstest.Fake }

func (laterRelease) UpstreamBugs() ([]target.UpstreamBug, []string) {
	return []target.UpstreamBug{{
		Ref: "db#1", About: "it diverges", Signatures: []string{"state/diverged-state"}, LastSeen: "v1.0.0",
		Trigger: target.LateAnswers, Harm: history.DataLoss,
	}}, []string{"v1.0.1"}
}

// viewer is a director that only records its views.
type viewer struct{ views []fault.View }

func (d *viewer) Next(_ *rand.Rand, v fault.View) fault.Move {
	d.views = append(d.views, v)
	return fault.Move{Wait: 100 * time.Millisecond}
}

func TestTheHistorySaysWhenADeferredTriggerIsAllowed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake, director := harnesstest.New(harnesstest.Mistakes{}), &viewer{}
		test := newTest(t, fake, "none")
		test.Target = laterRelease{fake}
		test.Lanes = []fault.Stream{{Name: "viewer", Direct: func() fault.Director { return director }}}
		h, _, err := run(t, t.Context(), test)
		require.NoError(t, err)

		notes := h.Notes()
		require.NoError(t, notes.Err())
		require.Equal(t, target.LateAnswers, notes.Test.KnownBugs[0].Deferred)
		require.Equal(t, history.DataLoss, notes.Test.KnownBugs[0].Harm)
		_, ok := notes.Provoked(target.SlowStart)
		require.False(t, ok)
		at, ok := notes.Provoked(target.LateAnswers)
		require.True(t, ok)

		load, _ := notes.Phase(history.PhaseLoad)
		first := slices.IndexFunc(director.views, func(v fault.View) bool { return len(v.Provoke) > 0 })
		require.Greater(t, first, len(director.views)/2)
		require.LessOrEqual(t, at, load.From+director.views[first].Elapsed)
		require.Greater(t, at, load.From+director.views[first].Elapsed-time.Second)
		for i, v := range director.views {
			require.True(t, v.Defers)
			require.Equal(t, i < first, slices.Contains(v.Avoid, target.LateAnswers))
		}
	})
}
