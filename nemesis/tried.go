package nemesis

import (
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/nemesis/internal/scheduler"
	"github.com/sunder-dev/sunder/nemesis/internal/trap"
)

// Tried counts the overlaps of operations that the scheduler "search" has made: by the operation in which it held a
// goroutine, then by the failpoint, and then by the operation that it caused meanwhile. The failpoint "" counts the
// attempts that caught nothing. The name of an operation whose peer was impaired ends in "/stalled" or "/cut-off".
//
// An operation can also have failpoints that it is only known to pass, without counts. The second operation "*" counts
// each attempt once, and "" how often a trap has waited at a failpoint in vain. "!" counts the errors at a failpoint
// after which the server exited.
type Tried map[string]map[string]map[string]int

// These stored keys stand in the place of a second operation.
const attemptsKey, inVainKey, fatalKey = "*", "", "!"

// Operations returns the names of the operations that can be held, and of those that can be caused meanwhile.
func (Tried) Operations() (held, meanwhile []string) { return scheduler.Operations() }

// RecordInside adds the overlaps of a recorded run. A hold counts as a catch only if its evidence says that it was
// inside its operation. One that the end of the load cut short is left out, because its second operation may not have
// taken place.
func (t Tried) RecordInside(h *history.History) {
	counts := trap.Counts{}.Clone()
	for a := range trap.AttemptsOf(h) {
		if a.Evidence.Inside == "" {
			a.Point = trap.Nowhere
		}
		counts.Add(a)
	}
	t.add(counts)
}

// bySite returns the tables of some counts that have a stored key.
func bySite(c trap.Counts) map[string]map[trap.Site]int {
	return map[string]map[trap.Site]int{attemptsKey: c.Attempts, inVainKey: c.InVain, fatalKey: c.Fatal}
}

// add adds counts under their stored keys.
func (t Tried) add(c trap.Counts) {
	for m, n := range c.Overlaps {
		t.at(m.Operation, m.Point)[m.Then] += n
	}
	for key, table := range bySite(c) {
		for site, n := range table {
			if stored := t.at(site.Operation, site.Point); n > 0 {
				stored[key] += n
			}
		}
	}
}

// counts is the reverse of add.
func (t Tried) counts() trap.Counts {
	c := trap.Counts{}.Clone()
	tables := bySite(c)
	for operation, points := range t {
		for point, stored := range points {
			site := trap.Site{Operation: operation, Point: point}
			c.Attempts[site] = stored[attemptsKey]
			for key, n := range stored {
				if table, ok := tables[key]; ok {
					table[site] = n
				} else {
					c.Overlaps[trap.Overlap{Site: site, Then: key}] = n
				}
			}
		}
	}
	return c
}

// at returns the counts of a failpoint in an operation, and creates them if necessary.
func (t Tried) at(during, point string) map[string]int {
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
			own := t.at(during, point)
			for then, n := range counts {
				own[then] = max(n, own[then])
			}
		}
	}
}

// Rename moves the counts of failpoints to their new names, such as from their numbered names.
func (t Tried) Rename(newNames map[string]string) {
	for during, points := range t {
		for point, counts := range points {
			if name, ok := newNames[point]; ok {
				delete(points, point)
				t.Merge(Tried{during: {name: counts}})
			}
		}
	}
}
