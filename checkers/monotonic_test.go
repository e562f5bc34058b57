package checkers

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

// during adds a fault that is active in an interval. between adds the events inside that interval.
func during(t *testing.T, h *history.History, family string, takes history.Takes, from, to int, between func()) {
	add := func(at int, kind history.Kind, f, value string) {
		require.NoError(t, h.Append(history.Event{
			At: ms(at), Process: history.Nemesis, Kind: kind, F: f, Value: json.RawMessage(value),
		}))
	}
	took, err := json.Marshal(takes)
	require.NoError(t, err)
	add(from, history.Invoke, family, `{"id":1,"fault":{"family":"`+family+`","deeds":[{"deed":"kill"}]},"takes":`+string(took)+`}`)
	add(from, history.OK, family, `{"id":1,"evidence":{"killed":["n1"]}}`)
	between()
	add(to, history.Invoke, history.FHeal, `{"id":1}`)
	add(to, history.OK, history.FHeal, `{"id":1}`)
}

func TestMonotonic(t *testing.T) {
	answer := func(h *history.History, at int, node string, s history.Status) {
		note(t, h, at, history.Observer, history.FStatus, node, s)
	}
	h := &history.History{}
	answer(h, 1, "n1", history.Status{Term: 7})
	require.Equal(t, Unknown, check(t, "monotonic", h).Verdict, "one answer says nothing")
	answer(h, 2, "n2", history.Status{Term: 3})
	answer(h, 3, "n1", history.Status{Term: 2, Vague: true})
	answer(h, 4, "n1", history.Status{Term: 7})
	require.Equal(t, Valid, check(t, "monotonic", h).Verdict)
	for family, want := range map[string]Verdict{
		"kill": Invalid, "power": Invalid, "amnesia": Valid, "bitrot:flip": Valid,
	} {
		h := &history.History{}
		answer(h, 1, "n1", history.Status{Term: 7})
		during(t, h, family, history.Takes{Down: []string{"n1"}}, 2, 3, func() {})
		answer(h, 4, "n1", history.Status{Term: 6})
		answer(h, 5, "n1", history.Status{Term: 6})
		r := check(t, "monotonic", h)
		require.Equal(t, want, r.Verdict, "%s: %s", family, r.Why)
		if want == Invalid {
			require.Equal(t, "n1 was in term 7 at 0.001 s, and in term 6 at 0.004 s: it has forgotten a term", r.Why)
		}
	}
}

func TestATermMayFallOnlyOnAnErasedDisk(t *testing.T) {
	for erased, want := range map[string]Verdict{"n1": Valid, "n2": Invalid} {
		h := &history.History{}
		note(t, h, 1, history.Observer, history.FStatus, "n1", history.Status{Term: 7})
		during(t, h, "mine", history.Takes{Down: []string{"n1", "n2"}, Erased: []string{erased}}, 2, 3, func() {})
		note(t, h, 4, history.Observer, history.FStatus, "n1", history.Status{Term: 1})
		note(t, h, 5, history.Observer, history.FStatus, "n1", history.Status{Term: 1})
		require.Equal(t, want, check(t, "monotonic", h).Verdict, erased)
	}
}
