package consistency

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
	"github.com/sunder-dev/sunder/harness/history"
)

func TestWakeup(t *testing.T) {
	wrote := func(version uint64, at int) checktest.Call {
		c := checktest.Write("k", int(version), at-10, at)
		c.Version = version
		return c
	}
	wait := func(known, from, to int, woken bool) checktest.Call {
		return checktest.Call{
			F: "await", Key: "k", Input: fmt.Sprintf(`{"version":%d,"patience_ms":3000}`, known), Output: fmt.Sprintf(`{"woken":%t}`, woken),
			Start: from, End: to, Kind: history.OK,
		}
	}
	for _, c := range []struct {
		name   string
		calls  []checktest.Call
		want   checking.Verdict
		detail string
	}{
		{"nobody waits", []checktest.Call{wrote(2, 1000)}, checking.Unknown, "no waiting client"},
		{"told", []checktest.Call{wait(1, 0, 1020, true), wrote(2, 1000)}, checking.Valid, "clients were notified of 1 change"},
		{
			"not told", []checktest.Call{wait(1, 0, 3010, false), wrote(2, 1000)}, checking.Invalid,
			"missed-wakeup n1@1000 !n1@3010; another 2.000 s",
		},
		{"not told of the first", []checktest.Call{wait(1, 0, 3010, false), wrote(2, 1000), wrote(3, 2900)}, checking.Invalid, "missed-wakeup n1@1000 !n1@3010"},
		{"not told of an old one", []checktest.Call{wait(1, 1500, 4510, false), wrote(2, 1000)}, checking.Invalid, "missed-wakeup n1@1000 !n1@4510; another 3.000 s"},
		{"changed as it gave up", []checktest.Call{wait(1, 0, 3010, false), wrote(2, 2900)}, checking.Unknown, "no waiting client"},
		{"another node has it", []checktest.Call{wait(1, 0, 3010, false), checktest.AtNode("n2", wrote(2, 1000))}, checking.Invalid, "missed-wakeup n2@1000 !n1@3010"},
		{"an old change", []checktest.Call{wait(1, 1500, 1510, true), wrote(2, 1000)}, checking.Unknown, "no waiting client"},
		{"not changed", []checktest.Call{wait(2, 1500, 4510, false), wrote(2, 1000)}, checking.Unknown, "no waiting client"},
		{"the answer came late", []checktest.Call{wait(1, 0, 9000, false), wrote(2, 5000)}, checking.Unknown, "no waiting client"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := checktest.Check(t, "wakeup", checktest.HistoryOf(t, c.calls...))
			checktest.RequireResult(t, r, c.want, c.detail)
			require.Equal(t, c.want == checking.Invalid, len(r.Attach) > 0)
		})
	}
}

// A wait that overlaps an election is not checked, because the node may have asked a deposed leader.
func TestElected(t *testing.T) {
	notes := &history.Notes{Claims: []history.Observed[history.Claim]{{At: 10 * time.Second}}}
	wait := checktest.Call{F: "await", Key: "k", Input: `{"version":1,"patience_ms":3000}`, Output: `{"woken":false}`, Start: 0, End: 3010, Kind: checktest.OK}
	changed := checktest.Call{F: "read", Key: "k", Output: "2", Start: 900, End: 1000, Kind: checktest.OK, Version: 2}
	h := checktest.HistoryOf(t, wait, changed)
	require.Equal(t, checking.Invalid, checktest.Check(t, "wakeup", h).Verdict)
	h.Notes().Claims = notes.Claims
	h.Notes().Claims[0].At = 2 * time.Second
	require.Equal(t, checking.Unknown, checktest.Check(t, "wakeup", h).Verdict)
}

// Soon after a fault, only a change seen at the waiting client's own node proves a missed wakeup.
func TestWaitersSoonAfterAFault(t *testing.T) {
	wait := checktest.Call{F: "await", Key: "k", Input: `{"version":1,"patience_ms":3000}`, Output: `{"woken":false}`, Start: 4000, End: 7010, Kind: checktest.OK}
	changed := checktest.Call{F: "read", Key: "k", Output: "2", Start: 4900, End: 5000, Kind: checktest.OK, Version: 2}
	for node, want := range map[string]checking.Verdict{"n1": checking.Invalid, "n2": checking.Unknown} {
		h := checktest.HistoryOf(t, wait, checktest.AtNode(node, changed))
		h.Notes().Faults = []history.Fault{{Began: 2 * time.Second, Healed: 3 * time.Second}}
		require.Equal(t, want, checktest.Check(t, "wakeup", h).Verdict, "shown by %s", node)
	}
}

// If the store itself answers a wait with an old version, only faults of the node called or of the leader excuse it.
func TestFaultsThatExcuseAStoreTimedWait(t *testing.T) {
	cut := history.Impact{Cut: history.Link{From: "n1", To: "n2"}.Both()}
	for _, tt := range []struct {
		name, answer, leader string
		impact               history.Impact
		want                 checking.Verdict
	}{
		{"partition", `{"woken":false,"version":1}`, "n2", cut, checking.Invalid},
		{"third node down", `{"woken":false,"version":1}`, "n2", history.Impact{Down: []string{"n3"}}, checking.Invalid},
		{"leader down", `{"woken":false,"version":1}`, "n2", history.Impact{Down: []string{"n2"}}, checking.Unknown},
		{"leader's clock", `{"woken":false,"version":1}`, "n2", history.Impact{Clock: []string{"n2"}}, checking.Unknown},
		{"called node down", `{"woken":false,"version":1}`, "n2", history.Impact{Down: []string{"n1"}}, checking.Unknown},
		{"unknown leader", `{"woken":false,"version":1}`, "", cut, checking.Unknown},
		{"timed by the client", `{"woken":false}`, "n2", cut, checking.Unknown},
	} {
		t.Run(tt.name, func(t *testing.T) {
			h := checktest.HistoryOf(t,
				checktest.Call{F: "await", Key: "k", Input: `{"version":1,"patience_ms":3000}`, Output: tt.answer, Start: 4000, End: 7010, Kind: checktest.OK},
				checktest.Call{F: "read", Key: "k", Output: "2", Start: 4900, End: 5000, Kind: checktest.OK, Version: 2})
			h.Notes().Faults = []history.Fault{{Began: 5 * time.Second, Healed: 7 * time.Second, Impact: tt.impact}}
			if tt.leader != "" {
				h.Notes().Claims = []history.Observed[history.Claim]{{At: time.Second, Node: tt.leader}}
			}
			r := checktest.Check(t, "wakeup", h)
			require.Equal(t, tt.want, r.Verdict, r.Why)
		})
	}
}

// The register checker ignores waits, which reveal nothing about a key's value.
func TestRegistersIgnoreWaits(t *testing.T) {
	r := checktest.Check(t, "linear", checktest.HistoryOf(t, checktest.Write("k", 1, 0, 1), checktest.Read("k", "1", 2, 3),
		checktest.Call{F: "await", Key: "k", Input: `{"version":1,"patience_ms":3}`, Output: `{"woken":true}`, Start: 4, End: 5, Kind: history.OK}))
	require.Equal(t, checking.Valid, r.Verdict, r.Why)
}

// A busy machine explains a missed wake-up only if the node did not answer other clients meanwhile.
func TestWakeupOnAStarvedMachine(t *testing.T) {
	missed := func(from int) []checktest.Call {
		return []checktest.Call{
			{F: "await", Key: "k", Input: `{"version":1,"patience_ms":3000}`, Output: `{"woken":false}`, Start: from, End: from + 3010, Kind: checktest.OK},
			{F: "read", Key: "k", Output: "2", Start: from + 900, End: from + 1000, Kind: checktest.OK, Version: 2},
		}
	}
	reads := func(node string, from, to int) (calls []checktest.Call) {
		for at := from; at < to; at += 50 {
			calls = append(calls, checktest.AtNode(node, checktest.Call{F: "read", Key: "other", Output: "null", Start: at, End: at + 10, Kind: checktest.OK}))
		}
		return calls
	}
	for name, c := range map[string]struct {
		more []checktest.Call
		want checking.Verdict
	}{
		"no other answers":          {nil, checking.Unknown},
		"answers throughout":        {reads("n1", 1000, 3000), checking.Invalid},
		"answers in a burst":        {reads("n1", 1000, 1900), checking.Unknown},
		"answers of another node":   {reads("n2", 1000, 3000), checking.Unknown},
		"answers at another time":   {reads("n1", 3000, 6000), checking.Unknown},
		"answers during a next one": {slices.Concat(missed(5000), reads("n1", 6000, 8000)), checking.Invalid},
	} {
		t.Run(name, func(t *testing.T) {
			h := checktest.HistoryOf(t, slices.Concat(missed(0), c.more)...)
			h.Notes().Machine = &history.Machine{Ours: 0.4, Others: 0.6}
			r := checktest.Check(t, "wakeup", h)
			require.Equal(t, c.want, r.Verdict, r.Why)
			require.Equal(t, c.want == checking.Unknown, strings.Contains(r.Why, "starved"), r.Why)
		})
	}
}

// A standing waiter at n1 knows version 1. A brief wait that ends at 2 s shows that n1 has version 2.
func TestLocalWaits(t *testing.T) {
	const s = time.Second
	const woken, silent = `{"woken":true,"version":2,"local":true}`, `{"woken":false,"local":true}`
	wait := func(from, to int, answer string) checktest.Call {
		return checktest.Call{
			F: "await", Key: "k", Input: `{"version":1,"patience_ms":60000}`, Output: answer, Start: from, End: to,
			Kind: checktest.OK,
		}
	}
	shown := wait(1990, 2000, woken)
	n1, n2 := []string{"n1"}, []string{"n2"}
	fault := func(from, to time.Duration, impact history.Impact) func(*history.Notes) {
		return func(n *history.Notes) { n.Faults = []history.Fault{{Began: from, Healed: to, Impact: impact}} }
	}
	paused := fault(3*s, 6*s, history.Impact{Down: n1, Paused: n1})
	maintenance := func(n *history.Notes) {
		fault(s, 6*s, history.Impact{})(n)
		n.Faults[0].Orderly = new(true)
	}
	elected := func(n *history.Notes) { n.Claims = []history.Observed[history.Claim]{{At: 3 * s, Node: "n2"}} }
	starved := func(n *history.Notes) { n.Machine = &history.Machine{Ours: 0.4, Others: 0.6} }
	cut := func(from string) func(*history.Notes) {
		return fault(s/2, s, history.Impact{Cut: history.Link{From: from, To: "n1"}.Both()})
	}

	for name, tt := range map[string]struct {
		waiting, other checktest.Call
		notes          func(*history.Notes)
		want           checking.Verdict
	}{
		"just in time":            {wait(100, 3999, woken), shown, nil, checking.Valid},
		"late":                    {wait(100, 4000, woken), shown, nil, checking.Invalid},
		"silent":                  {wait(100, 9000, silent), shown, nil, checking.Invalid},
		"ended early":             {wait(100, 3999, silent), shown, nil, checking.Valid},
		"another member has it":   {wait(100, 9000, silent), checktest.AtNode("n2", shown), nil, checking.Valid},
		"shown before it began":   {wait(2500, 9000, silent), shown, nil, checking.Valid},
		"soon after a pause":      {wait(100, 7999, woken), shown, paused, checking.Valid},
		"long after a pause":      {wait(100, 8000, woken), shown, paused, checking.Invalid},
		"soon after maintenance":  {wait(100, 7999, woken), shown, maintenance, checking.Valid},
		"long after maintenance":  {wait(100, 8000, silent), shown, maintenance, checking.Invalid},
		"an election":             {wait(100, 9000, silent), shown, elected, checking.Invalid},
		"another member is down":  {wait(100, 9000, silent), shown, fault(s, 9*s, history.Impact{Down: n2}), checking.Invalid},
		"after a cut of a peer":   {wait(100, 9000, silent), shown, cut("n2"), checking.Invalid},
		"after a cut of a client": {wait(100, 9000, silent), shown, cut(history.Clients), checking.Valid},
		"a starved machine":       {wait(100, 9000, silent), shown, starved, checking.Unknown},
	} {
		t.Run(name, func(t *testing.T) {
			h := checktest.HistoryOf(t, tt.waiting, tt.other)
			if tt.notes != nil {
				tt.notes(h.Notes())
			}
			r := checktest.Check(t, "wakeup", h)
			require.Equal(t, tt.want, r.Verdict, r.Why)
		})
	}
}

func TestOnlyALocalWaitMayReturnAnOldValue(t *testing.T) {
	for local, want := range map[bool]checking.Verdict{true: checking.Valid, false: checking.Invalid} {
		newer := checktest.Read("k", "3", 40, 50)
		newer.Version = 3
		wait := checktest.Call{
			F: "await", Key: "k", Input: `{"version":1,"patience_ms":3000}`, Start: 60, End: 70, Kind: checktest.OK,
			Output: fmt.Sprintf(`{"woken":true,"value":"2","version":2,"local":%t}`, local),
		}
		notified := checktest.Call{
			F: "await", Key: "other", Input: wait.Input, Output: `{"woken":true}`, Start: 80, End: 90, Kind: checktest.OK,
		}
		h := checktest.HistoryOf(t, checktest.Write("k", 2, 0, 10), checktest.Write("k", 3, 20, 30), newer, wait, notified)
		r := checktest.Check(t, "wakeup", h)
		require.Equal(t, want, r.Verdict, r.Why)
	}
}
