package history

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// A fault is in force from 10 ms to 20 ms. It is confirmed unless its node answered within that time.
func TestAnAnswerRefutesAFault(t *testing.T) {
	const down = `{"down":["n1"]}`
	for _, tt := range []struct {
		name, impact, node, f string
		from, to              time.Duration
		kind                  Kind
		indirect, restarted   bool
		confirmed             bool
	}{
		{name: "a paused node answers", impact: down, from: 12, to: 13},
		{name: "a cut-off node answers", impact: `{"stranded":["n1"]}`, from: 12, to: 13},
		{name: "called before", impact: down, from: 9, to: 13, confirmed: true},
		{name: "answered after", impact: down, from: 12, to: 21, confirmed: true},
		{name: "called after", impact: down, from: 22, to: 23, confirmed: true},
		{name: "the call fails", impact: down, from: 12, to: 13, kind: Fail, confirmed: true},
		{name: "another node answers", impact: down, node: "n2", from: 12, to: 13, confirmed: true},
		{name: "the client ends a wait", impact: down, f: "await", from: 12, to: 13, confirmed: true},
		{name: "clients follow the leader", impact: down, from: 12, to: 13, indirect: true, confirmed: true},
		{name: "another fault restarts it", impact: down, from: 12, to: 13, restarted: true, confirmed: true},
		{name: "its disk fails", impact: `{"down":["n1"],"disk":["n1"]}`, from: 12, to: 13, confirmed: true},
		{name: "a partition", impact: `{"cut":[{"from":"n1","to":"n2"}]}`, from: 12, to: 13, confirmed: true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var events []Event
			add := func(ms time.Duration, process int, kind Kind, f, node, value string) {
				events = append(events, Event{
					At: ms * time.Millisecond, Process: process, Kind: kind, F: f, Node: node, Value: json.RawMessage(value),
				})
			}
			fault := func(id int, impact string, began, healing, healed time.Duration) {
				add(began, Nemesis, Invoke, "fault", "", fmt.Sprintf(`{"id":%d,"fault":{},"takes":%s}`, id, impact))
				add(began+2, Nemesis, OK, "fault", "", fmt.Sprintf(`{"id":%d,"evidence":{"seen":1}}`, id))
				add(healing, Nemesis, Invoke, FHeal, "", fmt.Sprintf(`{"id":%d}`, id))
				add(healed, Nemesis, OK, FHeal, "", fmt.Sprintf(`{"id":%d}`, id))
			}
			add(0, Controller, Note, FTest, "", fmt.Sprintf(
				`{"version":1,"nodes":["n1","n2"],"checkers":["linear"],"lasting":["await"],"direct_calls":%t}`, !tt.indirect))
			add(1, Controller, Note, FPhase, "", `"load"`)
			fault(1, tt.impact, 8, 20, 21)
			if tt.restarted {
				fault(2, down, 9, 11, 14)
			}
			node, f := cmp.Or(tt.node, "n1"), cmp.Or(tt.f, "read")
			add(tt.from, 0, Invoke, f, node, "")
			add(tt.to, 0, cmp.Or(tt.kind, OK), f, node, "")
			slices.SortStableFunc(events, func(a, b Event) int { return cmp.Compare(a.At, b.At) })
			h := &History{}
			for _, e := range events {
				require.NoError(t, h.Append(e))
			}
			require.NoError(t, h.Notes().Err())
			got := h.Notes().Faults[0]
			require.Equal(t, tt.confirmed, got.Confirmed, got.Err)
			if !tt.confirmed {
				require.Contains(t, got.Err, "answered a call that was made at 12ms")
			}
		})
	}
}
