package history

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// A fault without evidence, or without any duration, is not confirmed.
func TestEvidenceOfFaults(t *testing.T) {
	begin := []string{"-3 note test - " + aTest, `-3 note phase - "load"`, `-1 invoke kill - {"id":0,"fault":{"nodes":["n1"]}}`}
	for _, evidence := range []string{`{"id":0}`, `{"id":0,"evidence":{}}`, `{"id":0,"evidence":null}`, `{"id":0,"evidence":[]}`} {
		n := logged(t, append(begin[:3:3], "-1 ok kill - "+evidence, `-1 invoke heal - {"id":0}`, `-1 ok heal - {"id":0}`)...).Notes()
		require.NoError(t, n.Err())
		require.False(t, n.Faults[0].Confirmed)
		require.Equal(t, "it was recorded as confirmed, but has no evidence", n.Faults[0].Err)
	}
	h := logged(t, append(begin[:3:3], `-1 ok kill - {"id":0,"evidence":{"killed":["n1"]}}`)...)
	require.True(t, h.Notes().Faults[0].Confirmed)
	require.NoError(t, h.Append(Event{At: h.End(), Process: Nemesis, Kind: Invoke, F: FHeal, Value: json.RawMessage(`{"id":0}`)}))
	require.False(t, h.Notes().Faults[0].Confirmed)
	require.Contains(t, h.Notes().Faults[0].Err, "it was active for only 0s")
}

// A fault must be in force for at least minHeld.
func TestFaultsMustLast(t *testing.T) {
	h := logged(t, "-3 note test - "+aTest, `-3 note phase - "load"`, `-1 invoke kill - {"id":0,"fault":{"node":"n1"}}`,
		`-1 ok kill - {"id":0,"evidence":{"killed":["n1"]}}`)
	require.NoError(t, h.Append(Event{At: h.End() + minHeld - 1, Process: Nemesis, Kind: Invoke, F: FHeal, Value: json.RawMessage(`{"id":0}`)}))
	require.False(t, h.Notes().Faults[0].Confirmed)
	require.Contains(t, h.Notes().Faults[0].Err, "it was active for only 999.999µs")
}

// A cut acts before its effect is observed, whereas a process may keep running until the fault is in force.
func TestStartOfFaultEffect(t *testing.T) {
	link := []Link{{From: "n1", To: "n2"}}
	for name, c := range map[string]struct {
		impact  Impact
		inForce time.Duration
		want    time.Duration
	}{
		"a cut":                 {Impact{Cut: link}, 3 * time.Second, 2 * time.Second},
		"a slow link":           {Impact{Slow: link}, 3 * time.Second, 2 * time.Second},
		"a kill":                {Impact{Down: []string{"n1"}}, 3 * time.Second, 3 * time.Second},
		"a cut that never came": {Impact{Cut: link}, Never, Never},
	} {
		f := Fault{Began: 2 * time.Second, InForce: c.inForce, Impact: c.impact}
		require.Equal(t, c.want, f.Since(), name)
	}
}
