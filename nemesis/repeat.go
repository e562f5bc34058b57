package nemesis

import (
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/nemesis/internal/trap"
)

// Repeatable returns faults that act at the places in a server's code where a recorded fault has acted, and nowhere
// else. The recorded fault only prefers those places, so it would prove nothing in a server whose code has moved. The
// faults should begin earlier than it did by lead. A fault that has recorded no place is returned as it is.
func Repeatable(recorded fault.Fault) (faults []fault.Fault, lead time.Duration) {
	if len(recorded.Deeds) != 1 {
		return []fault.Fault{recorded}, 0
	}
	action := recorded.Deeds[0]
	switch action.Kind {
	case crashAction, stopAction, failAction, powerAction:
		if s, err := fault.Settings[pointPowerSettings](action); err == nil && len(s.Caught) > 0 {
			s.StopSettings = s.Repeatable()
			faults = append(faults, withSettings(recorded, action.Nodes, s))
		}
	case trap.FreezeAction:
		s, _ := fault.Settings[trap.FreezeSettings](action) // invalid ones have no place
		for _, node := range slices.Sorted(maps.Keys(s.Caught)) {
			for _, point := range s.Caught[node] {
				faults = append(faults, withSettings(recorded, []string{node}, s.Repeatable(node, point)))
			}
		}
	case trap.StallAction:
		if s, err := fault.Settings[trap.StallSettings](action); err == nil {
			s, lead = s.Repeatable()
			faults = append(faults, withSettings(recorded, action.Nodes, s))
		}
	}
	if faults == nil {
		return []fault.Fault{recorded}, 0
	}
	return faults, lead
}

// withSettings returns a fault of one action with other nodes and settings.
func withSettings[S any](f fault.Fault, nodes []string, settings S) fault.Fault {
	with, _ := json.Marshal(settings) // plain data always marshals
	f.Nodes = nodes
	f.Deeds = []fault.Action{{Kind: f.Deeds[0].Kind, Nodes: nodes, With: with}}
	return f
}
