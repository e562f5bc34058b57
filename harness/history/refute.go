package history

import (
	"fmt"
	"slices"
	"time"
)

// refuteFaults marks a fault as unconfirmed if it should have silenced a node, but that node served a whole call while
// the fault was in effect. That happens if a signal misses the serving process, or if clients have another route to it.
func (r *noteReader) refuteFaults() {
	if r.Test == nil || !r.Test.DirectCalls {
		return
	}
	pending := make(map[string][]*Fault) // by node, in the order in which they began
	for i := range r.Faults {
		if f := &r.Faults[i]; f.Confirmed {
			for _, node := range f.Impact.silenced() {
				if slices.Contains(r.Test.Nodes, node) {
					pending[node] = append(pending[node], f)
				}
			}
		}
	}
	if len(pending) == 0 {
		return
	}
	for c := range r.h.Calls() { // in the order in which they began
		if c.Kind() != OK || r.Lasts(c.F()) {
			continue
		}
		faults := pending[c.Node()]
		for len(faults) > 0 && faults[0].Healing < c.Begin() {
			faults = faults[1:]
			pending[c.Node()] = faults
		}
		for _, f := range faults {
			if f.Began > c.Begin() {
				break
			}
			if f.Confirmed && f.InForce < c.Begin() && c.End() < f.Healing && !r.restarting(c, f) {
				f.Confirmed = false
				f.Err = fmt.Sprintf("%s answered a call that was made at %v, while the fault should have been in effect",
					quote(c.Node()), c.Begin().Round(time.Millisecond))
			}
		}
	}
}

// silenced returns the nodes that cannot answer clients. Nodes with a disk fault are left out, because these faults
// start or repair a node to see what it does.
func (t Impact) silenced() []string {
	return slices.DeleteFunc(slices.Concat(t.Down, t.Stranded), func(node string) bool {
		return slices.Contains(t.Disk, node) || slices.Contains(t.Erased, node)
	})
}

// restarting reports whether a fault other than f may have been starting the node of a call. The new process runs for a
// moment before f applies to it.
func (r *noteReader) restarting(c Call, f *Fault) bool {
	during := func(from, to time.Duration) bool { return from <= c.End() && c.Begin() <= to }
	return slices.ContainsFunc(r.Faults, func(other Fault) bool {
		upgraded := slices.Contains(other.Impact.Version, c.Node())
		return other.Index != f.Index && (upgraded && during(other.Began, other.InForce) ||
			(upgraded || slices.Contains(other.Impact.Down, c.Node())) && during(other.Healing, other.Healed))
	})
}
