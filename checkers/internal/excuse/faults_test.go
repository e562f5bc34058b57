package excuse

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

func TestARemovalCoversOnlyItsOwnFault(t *testing.T) {
	const s = time.Second
	impact := history.Impact{Erased: []string{"n1"}}
	later := history.Fault{Impact: impact, Began: 50 * s, InForce: 51 * s, Healing: 52 * s, Healed: 53 * s, Confirmed: true}
	removed := []history.Observed[history.Members]{{At: 51 * s, What: history.Members{Nodes: []string{"n2", "n3"}}}}
	idle := history.Fault{Impact: impact, Began: 5 * s, Healed: 6 * s}
	idle.Nothing = true
	for name, c := range map[string]struct {
		first   history.Fault
		covered bool
	}{
		"it did nothing":     {idle, false},
		"it was unconfirmed": {history.Fault{Impact: impact, Began: 5 * s, Healed: 6 * s}, false},
		"it is under way":    {history.Fault{Impact: impact, Began: 5 * s, Healed: history.Never}, true},
	} {
		l := ForNotes(&history.Notes{Faults: []history.Fault{c.first, later}, Memberships: removed})
		require.Equal(t, c.covered, l.Covers(declared("removed-member"), "n1", 30*s, 30*s), name)
	}
}

func TestAStallEndsNoConnection(t *testing.T) {
	require.Empty(t, run(fault(history.Impact{Held: true})).disconnections())
	require.NotEmpty(t, run(fault(history.Impact{})).disconnections())
}
