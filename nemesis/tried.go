package nemesis

import (
	"encoding/json"
	"maps"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/nemesis/internal/scheduler"
)

// Tried counts the overlaps of operations that the scheduler "search" has made: by the operation in which it held a
// goroutine, then by the failpoint, and then by the operation that it caused meanwhile. The failpoint "" counts the
// attempts that caught nothing.
type Tried map[string]map[string]map[string]int

// Continue returns families with which the scheduler "search" prefers what earlier runs have tried least.
func (all Families) Continue(tried Tried) Families {
	continued := maps.Clone(all)
	if _, ok := all["freeze"]; ok {
		continued["freeze"] = newFreeze(tried)
	}
	return continued
}

// Operations returns the names of the operations that can be held, and of those that can be caused meanwhile.
func (Tried) Operations() (held, meanwhile []string) { return scheduler.Operations() }

// Record adds the overlaps of a recorded run. It leaves out one that the end of the load cut short, because its second
// operation may not have taken place.
func (t Tried) Record(h *history.History) {
	faults := h.Notes().Faults
	for i, f := range faults {
		var what fault.Fault
		if json.Unmarshal(f.FaultEvent.Fault, &what) != nil || len(what.Deeds) != 1 || what.Deeds[0].Kind != "freeze" {
			continue
		}
		s, err := fault.Settings[freezeSettings](what.Deeds[0])
		if err != nil || s.During == "" || len(what.Deeds[0].Nodes) != 1 || faults[len(faults)-1].Began < faults[i].Healing {
			continue
		}
		var caught map[string][]string
		_ = json.Unmarshal(f.Pinned[0]["caught"], &caught) // it is missing if nothing was caught
		t.add(s, append(caught[what.Deeds[0].Nodes[0]], "")[0])
	}
}

// add counts one attempt.
func (t Tried) add(s freezeSettings, point string) {
	for _, then := range s.Then {
		t.counts(s.During, point)[then]++
	}
}

// counts returns the counts of a failpoint in an operation, and creates them if necessary.
func (t Tried) counts(during, point string) map[string]int {
	if t[during] == nil {
		t[during] = map[string]map[string]int{}
	}
	if t[during][point] == nil {
		t[during][point] = map[string]int{}
	}
	return t[during][point]
}

// Merge raises each count to that of other. Searches that continued from the same counts can thus be merged in any
// order, and more than once, without counting their common past twice.
func (t Tried) Merge(other Tried) {
	for during, points := range other {
		for point, counts := range points {
			for then, n := range counts {
				t.counts(during, point)[then] = max(n, t[during][point][then])
			}
		}
	}
}

func (t Tried) clone() Tried {
	c := Tried{}
	c.Merge(t)
	return c
}
