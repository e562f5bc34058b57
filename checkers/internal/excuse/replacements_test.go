package excuse

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

func TestAReplacementThatOutlastsItsHeal(t *testing.T) {
	requested := func(l *Ledger) {
		l.notes.Faults[0].Evidence = json.RawMessage(`{"replaced":["n1"],"removal":"indeterminate: timeout"}`)
	}
	members := func(at time.Duration, nodes ...string) event {
		return func(l *Ledger) { observed(&l.notes.Memberships, "", at, history.Members{Nodes: nodes}) }
	}
	removed, added := members(14*s, "n2"), members(16*s, "n1", "n2")
	late := []event{named("old", s), erase, requested, removed, added, succeeded(t, "read")}
	wipe := []event{named("old", s), erase, removed, added, succeeded(t, "read")}
	pending := []event{erase, requested}

	for name, c := range map[string]struct {
		events  []event
		rule    *Rule
		at      time.Duration
		covered bool
	}{
		"the member may apply its removal after the heal": {late, declared("removed-member"), 13 * s, true},
		"but not after the removal is recorded":           {late, declared("removed-member"), 15*s + margin, false},
		"a live checker does not see the removal yet":     {pending, declared("removed-member"), 11 * s, true},
		"the new member has the old ID until it is added": {late, InheritedID, 15 * s, true},
		"the new member needs a quorum":                   {late, OwnCluster, 30 * s, false},
		"its first start may fail":                        {late, DamagedData, 17 * s, true},
		"a later start must not":                          {late, DamagedData, 30 * s, false},
		"a later removal is not that of a wipe":           {wipe, declared("removed-member"), 13 * s, false},
		"a wiped member may form its own cluster":         {wipe, OwnCluster, 30 * s, true},
	} {
		t.Run(name, func(t *testing.T) {
			require.Equal(t, c.covered, covers(c.rule, "n1", c.at, c.events...))
		})
	}
}
