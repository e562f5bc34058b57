package harness

import (
	"slices"

	"github.com/sunder-dev/sunder/harness/history"
)

// withOutage says how the nodes that an action takes down are down, from the capabilities that the action needs. It
// changes nothing if the action says so itself.
func withOutage(t history.Takes, needs []Capability) history.Takes {
	switch {
	case len(t.Killed)+len(t.Paused)+len(t.Unplugged) > 0:
	case slices.Contains(needs, NodeKill):
		if t.Killed = t.Down; len(t.Unsynced) == 0 && slices.Contains(needs, NodeDisk) {
			t.Unsynced = t.Down
		}
	case slices.Contains(needs, NodePause):
		t.Paused = t.Down
	case slices.Contains(needs, NodeUnplug):
		t.Unplugged = t.Down
	}
	return t
}
