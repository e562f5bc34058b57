package harness_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
)

// A divergence is found, with its first revision, even if the states agree again at the end.
func TestStatesAreComparedAroundHeals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake := harnesstest.New(harnesstest.Mistakes{DivergedAt: 700, HealedAt: 1500})
		h, results, err := run(t, t.Context(), newTest(t, fake, "pause@one"))
		require.NoError(t, err)
		require.Equal(t, checking.Invalid, results["state"].Verdict, results["state"].Why)
		require.Contains(t, results["state"].Why, "states have diverged: at revision 700, ")
		require.Contains(t, results["state"].Why, "it is the first revision that differs")
		last := h.Notes().Hashes[len(h.Notes().Hashes)-1]
		require.NotEqual(t, "something else", last.What.Sum)
	})
	synctest.Test(t, func(t *testing.T) { // without any fault, too
		fake := harnesstest.New(harnesstest.Mistakes{DivergedAt: 700, HealedAt: 1500})
		_, results, err := run(t, t.Context(), newTest(t, fake, "none"))
		require.NoError(t, err)
		require.Equal(t, checking.Invalid, results["state"].Verdict, results["state"].Why)
		require.Contains(t, results["state"].Why, "it is the first revision that differs")
	})
	synctest.Test(t, func(t *testing.T) {
		_, results, err := run(t, t.Context(), newTest(t, harnesstest.New(harnesstest.Mistakes{}), "pause@one"))
		require.NoError(t, err)
		require.Equal(t, checking.Valid, results["state"].Verdict, results["state"].Why)
		require.NotContains(t, results["state"].Why, " 0 of them before the last heal")
	})
}

// partHasher is a target whose last node has different sessions, and lags when first asked.
type partHasher struct {
	*harnesstest.Fake
	asked int
}

func (p *partHasher) HashParts(_ context.Context, n node.Node) ([]history.Hash, error) {
	h := history.Hash{Part: "sessions", Revision: 9, Sum: "a"}
	if n.Name() == "n3" {
		p.asked++
		h.Revision, h.Sum = min(9, 7+uint64(p.asked)), "b"
	}
	return []history.Hash{h}, nil
}

func TestPartsAreComparedAtOneIndex(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake := harnesstest.New(harnesstest.Mistakes{})
		test := newTest(t, fake, "none")
		test.Target = &partHasher{Fake: fake}
		_, results, err := run(t, t.Context(), test)
		require.NoError(t, err)
		require.Equal(t, checking.Invalid, results["state"].Verdict, results["state"].Why)
		require.Equal(t, "state/diverged-state/sessions", results["state"].Findings[0].Signature)
	})
}

// passingDifference is a target whose last node has different sessions until a time.
type passingDifference struct {
	*harnesstest.Fake
	until time.Time
}

func (p passingDifference) HashParts(_ context.Context, n node.Node) ([]history.Hash, error) {
	h := history.Hash{Part: "sessions", Revision: 2, Sum: "a"}
	if time.Now().Before(p.until) {
		h.Revision = 1
		if n.Name() == "n3" {
			h.Sum = "b"
		}
	}
	return []history.Hash{h}, nil
}

func TestPartsAreComparedWhileClientsPause(t *testing.T) {
	for nemesis, want := range map[string]checking.Verdict{"idle": checking.Invalid, "pause@one": checking.Valid} {
		synctest.Test(t, func(t *testing.T) {
			fake := harnesstest.New(harnesstest.Mistakes{})
			test := newTest(t, fake, nemesis)
			test.Target = passingDifference{fake, time.Now().Add(test.TimeLimit / 2)}
			_, results, err := run(t, t.Context(), test)
			require.NoError(t, err)
			require.Equal(t, want, results["state"].Verdict, results["state"].Why)
		})
	}
}
