package raftrules

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
	"github.com/sunder-dev/sunder/harness/history"
)

func TestMonotonic(t *testing.T) {
	answer := func(h *history.History, at int, node string, s history.Status) {
		checktest.AddNote(t, h, at, history.Observer, history.FStatus, node, s)
	}
	h := &history.History{}
	answer(h, 1, "n1", history.Status{Term: 7})
	require.Equal(t, checking.Unknown, checktest.Check(t, "monotonic", h).Verdict, "one answer says nothing")
	answer(h, 2, "n2", history.Status{Term: 3})
	answer(h, 3, "n1", history.Status{Term: 2, Vague: true})
	answer(h, 4, "n1", history.Status{Term: 7})
	require.Equal(t, checking.Valid, checktest.Check(t, "monotonic", h).Verdict)
	for family, want := range map[string]checking.Verdict{
		"kill": checking.Invalid, "power": checking.Invalid, "amnesia": checking.Valid, "bitrot:flip": checking.Valid,
	} {
		h := &history.History{}
		answer(h, 1, "n1", history.Status{Term: 7})
		checktest.AddFault(t, h, family, history.Impact{Down: []string{"n1"}}, 2, 3, func() {})
		answer(h, 4, "n1", history.Status{Term: 6})
		answer(h, 5, "n1", history.Status{Term: 6})
		r := checktest.Check(t, "monotonic", h)
		require.Equal(t, want, r.Verdict, "%s: %s", family, r.Why)
		if want == checking.Invalid {
			checktest.RequireResult(t, r, checking.Invalid, "forgotten-term term=7 n1@1 !n1@4")
		}
	}
}

func TestATermMayFallOnlyOnAnErasedDisk(t *testing.T) {
	for erased, want := range map[string]checking.Verdict{"n1": checking.Valid, "n2": checking.Invalid} {
		h := &history.History{}
		checktest.AddNote(t, h, 1, history.Observer, history.FStatus, "n1", history.Status{Term: 7})
		checktest.AddFault(t, h, "mine", history.Impact{Down: []string{"n1", "n2"}, Erased: []string{erased}}, 2, 3, func() {})
		checktest.AddNote(t, h, 4, history.Observer, history.FStatus, "n1", history.Status{Term: 1})
		checktest.AddNote(t, h, 5, history.Observer, history.FStatus, "n1", history.Status{Term: 1})
		require.Equal(t, want, checktest.Check(t, "monotonic", h).Verdict, erased)
	}
}
