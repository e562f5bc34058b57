package history

import (
	"encoding/json"
	"slices"
	"strings"
)

// migrate fills in the properties of a fault that earlier versions of sunder did not record. This is the only place
// where readers of a history match the names of built-in faults.
func (f *Fault) migrate() {
	if f.Lane == "watch" || f.Lane == "swarm" {
		f.Randomized = true
	}
	t := &f.Took
	if len(t.Killed)+len(t.Paused)+len(t.Unplugged) > 0 {
		return
	}
	family := f.F[:strings.IndexAny(f.F+":", ":@")]
	switch family {
	case "pause":
		t.Paused = t.Down
	case "unplug":
		t.Unplugged = t.Down
	case "kill", "failpoint":
		t.Killed = t.Down
	case "power", "failpoint-power", "lost-names", "disk-error":
		t.Killed, t.Unsynced = t.Down, t.Down
	case "amnesia", "bitrot", "replace":
		if t.Killed = t.Down; len(t.Erased) == 0 {
			t.Erased = t.Down
		}
	default:
		var seen struct {
			Killed []string `json:"killed"`
		}
		if json.Unmarshal(f.Evidence, &seen) == nil {
			t.Killed = slices.DeleteFunc(seen.Killed, func(n string) bool { return !slices.Contains(t.Down, n) })
		}
	}
}
