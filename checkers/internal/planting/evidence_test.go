//go:build integration

package planting

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
)

// needs has the evidence that checkers depend on.
var needs = map[string][]history.GapSource{
	"leader": {history.GapInLog},
	"log":    {history.GapInLog, history.GapInAlarms},
	"stored": {history.GapInDisk},
}

// removeEvidence asserts that a site no longer passes if a loss of evidence is noted, or if it goes unnoted but shows.
func (s *site) removeEvidence(t *testing.T, r *rand.Rand) {
	for _, source := range needs[s.checker] {
		for _, expected := range []bool{false, true} {
			gap := history.Gap{In: source, Why: "planted", Expected: expected}
			outcome := s.outcome(t, adding(observed(s.moment(r), s.other(r), history.FGap, gap)))
			want := map[bool]string{false: "unknown", true: "valid"}[expected]
			require.Equal(t, want, outcome, "%s in %s: %+v", s.checker, s.file, gap)
		}
	}

	without := func(removed func(history.Event) bool) checking.Verdict {
		return s.check(t, historyOf(t, slices.DeleteFunc(slices.Clone(s.events), removed)), "").Verdict
	}
	vague := len(s.notes.Statuses) > 0 && s.notes.Statuses[0].What.Vague // other statuses are claims too
	if s.checker == "leader" && vague && len(s.notes.Claims) > 1 {
		laterClaims := func(e history.Event) bool { return e.F == history.FClaim && e.Index > s.notes.Claims[0].Index }
		require.Equal(t, checking.Unknown, without(laterClaims), "%s with one claim", s.file)
	}
	if s.checker == "stored" {
		readings := func(e history.Event) bool { return e.F == history.FStored }
		require.Equal(t, checking.Unknown, without(readings), "%s without readings", s.file)
	}
}
