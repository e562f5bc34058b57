package checkers

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

func TestWakeup(t *testing.T) {
	wrote := func(version uint64, at int) call {
		c := wrote("k", int(version), at-10, at)
		c.version = version
		return c
	}
	wait := func(known, from, to int, woken bool) call {
		return call{
			f: "await", key: "k", ask: fmt.Sprintf(`{"version":%d,"patience_ms":3000}`, known), tell: fmt.Sprintf(`{"woken":%t}`, woken),
			start: from, end: to, kind: history.OK,
		}
	}
	for _, c := range []struct {
		name  string
		calls []call
		want  Verdict
		why   string
	}{
		{"nobody waits", []call{wrote(2, 1000)}, Unknown, "no waiting client"},
		{"told", []call{wait(1, 0, 1020, true), wrote(2, 1000)}, Valid, "clients were notified of 1 change"},
		{
			"not told", []call{wait(1, 0, 3010, false), wrote(2, 1000)}, Invalid,
			"n1 did not wake process 0: the change of key k was visible at 1.000 s, and the wait lasted another 2.000 s",
		},
		{"not told of the first", []call{wait(1, 0, 3010, false), wrote(2, 1000), wrote(3, 2900)}, Invalid, "visible at 1.000 s"},
		{"not told of an old one", []call{wait(1, 1500, 4510, false), wrote(2, 1000)}, Invalid, "lasted another 3.000 s"},
		{"changed as it gave up", []call{wait(1, 0, 3010, false), wrote(2, 2900)}, Unknown, "no waiting client"},
		{"another node has it", []call{wait(1, 0, 3010, false), on("n2", wrote(2, 1000))}, Invalid, "visible at 1.000 s"},
		{"an old change", []call{wait(1, 1500, 1510, true), wrote(2, 1000)}, Unknown, "no waiting client"},
		{"not changed", []call{wait(2, 1500, 4510, false), wrote(2, 1000)}, Unknown, "no waiting client"},
		{"the answer came late", []call{wait(1, 0, 9000, false), wrote(2, 5000)}, Unknown, "no waiting client"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := check(t, "wakeup", historyOf(t, c.calls...))
			require.Equal(t, c.want, r.Verdict, r.Why)
			require.Contains(t, r.Why, c.why)
			require.Equal(t, c.want == Invalid, len(r.Attach) > 0)
		})
	}
}

// A wait that overlaps an election is not checked, because the node may have asked a deposed leader.
func TestElected(t *testing.T) {
	notes := &history.Notes{Claims: []history.Said[history.Claim]{{At: 10 * time.Second}}}
	wait := call{f: "await", key: "k", ask: `{"version":1,"patience_ms":3000}`, tell: `{"woken":false}`, start: 0, end: 3010, kind: ok}
	changed := call{f: "read", key: "k", tell: "2", start: 900, end: 1000, kind: ok, version: 2}
	h := historyOf(t, wait, changed)
	require.Equal(t, Invalid, check(t, "wakeup", h).Verdict)
	h.Notes().Claims = notes.Claims
	h.Notes().Claims[0].At = 2 * time.Second
	require.Equal(t, Unknown, check(t, "wakeup", h).Verdict)
}

// Soon after a fault, only a change seen at the waiting client's own node proves a missed wakeup.
func TestWaitersSoonAfterAFault(t *testing.T) {
	wait := call{f: "await", key: "k", ask: `{"version":1,"patience_ms":3000}`, tell: `{"woken":false}`, start: 4000, end: 7010, kind: ok}
	changed := call{f: "read", key: "k", tell: "2", start: 4900, end: 5000, kind: ok, version: 2}
	for node, want := range map[string]Verdict{"n1": Invalid, "n2": Unknown} {
		h := historyOf(t, wait, on(node, changed))
		h.Notes().Faults = []history.Fault{{Began: 2 * time.Second, Healed: 3 * time.Second}}
		require.Equal(t, want, check(t, "wakeup", h).Verdict, "shown by %s", node)
	}
}

// If the store itself answers a wait with an old version, only faults of the node called or of the leader excuse it.
func TestFaultsThatExcuseAStoreTimedWait(t *testing.T) {
	cut := history.Takes{Cut: history.Link{From: "n1", To: "n2"}.Both()}
	for _, tt := range []struct {
		name, answer, leader string
		took                 history.Takes
		want                 Verdict
	}{
		{"partition", `{"woken":false,"version":1}`, "n2", cut, Invalid},
		{"third node down", `{"woken":false,"version":1}`, "n2", history.Takes{Down: []string{"n3"}}, Invalid},
		{"leader down", `{"woken":false,"version":1}`, "n2", history.Takes{Down: []string{"n2"}}, Unknown},
		{"leader's clock", `{"woken":false,"version":1}`, "n2", history.Takes{Clock: []string{"n2"}}, Unknown},
		{"called node down", `{"woken":false,"version":1}`, "n2", history.Takes{Down: []string{"n1"}}, Unknown},
		{"unknown leader", `{"woken":false,"version":1}`, "", cut, Unknown},
		{"timed by the client", `{"woken":false}`, "n2", cut, Unknown},
	} {
		t.Run(tt.name, func(t *testing.T) {
			h := historyOf(t,
				call{f: "await", key: "k", ask: `{"version":1,"patience_ms":3000}`, tell: tt.answer, start: 4000, end: 7010, kind: ok},
				call{f: "read", key: "k", tell: "2", start: 4900, end: 5000, kind: ok, version: 2})
			h.Notes().Faults = []history.Fault{{Began: 5 * time.Second, Healed: 7 * time.Second, Took: tt.took}}
			if tt.leader != "" {
				h.Notes().Claims = []history.Said[history.Claim]{{At: time.Second, Node: tt.leader}}
			}
			r := check(t, "wakeup", h)
			require.Equal(t, tt.want, r.Verdict, r.Why)
		})
	}
}

// The register checker ignores waits, which reveal nothing about a key's value.
func TestRegistersIgnoreWaits(t *testing.T) {
	r := check(t, "linear", historyOf(t, wrote("k", 1, 0, 1), read("k", "1", 2, 3),
		call{f: "await", key: "k", ask: `{"version":1,"patience_ms":3}`, tell: `{"woken":true}`, start: 4, end: 5, kind: history.OK}))
	require.Equal(t, Valid, r.Verdict, r.Why)
}

// A busy machine explains a missed wake-up only if the node did not answer other clients meanwhile.
func TestWakeupOnAStarvedMachine(t *testing.T) {
	missed := func(from int) []call {
		return []call{
			{f: "await", key: "k", ask: `{"version":1,"patience_ms":3000}`, tell: `{"woken":false}`, start: from, end: from + 3010, kind: ok},
			{f: "read", key: "k", tell: "2", start: from + 900, end: from + 1000, kind: ok, version: 2},
		}
	}
	reads := func(node string, from, to int) (calls []call) {
		for at := from; at < to; at += 50 {
			calls = append(calls, on(node, call{f: "read", key: "other", tell: "null", start: at, end: at + 10, kind: ok}))
		}
		return calls
	}
	for name, c := range map[string]struct {
		more []call
		want Verdict
	}{
		"no other answers":          {nil, Unknown},
		"answers throughout":        {reads("n1", 1000, 3000), Invalid},
		"answers in a burst":        {reads("n1", 1000, 1900), Unknown},
		"answers of another node":   {reads("n2", 1000, 3000), Unknown},
		"answers at another time":   {reads("n1", 3000, 6000), Unknown},
		"answers during a next one": {slices.Concat(missed(5000), reads("n1", 6000, 8000)), Invalid},
	} {
		t.Run(name, func(t *testing.T) {
			h := historyOf(t, slices.Concat(missed(0), c.more)...)
			h.Notes().Machine = &history.Machine{Ours: 0.4, Others: 0.6}
			r := check(t, "wakeup", h)
			require.Equal(t, c.want, r.Verdict, r.Why)
			require.Equal(t, c.want == Unknown, strings.Contains(r.Why, "starved"), r.Why)
		})
	}
}
