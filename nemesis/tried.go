package nemesis

import (
	"encoding/json"
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/nemesis/internal/scheduler"
)

// Tried counts the overlaps of operations that the scheduler "search" has made: by the operation in which it held a
// goroutine, then by the failpoint, and then by the operation that it caused meanwhile. The failpoint "" counts the
// attempts that caught nothing. The name of an operation whose peer was impaired ends in "/stalled" or "/cut-off".
//
// After [Tried.RecordInside], an operation can also have failpoints that it is only known to pass, without counts. The
// second operation "*" counts each attempt once, and "" how often a trap has waited at a failpoint in vain. "!"
// counts the errors at a failpoint after which the server exited.
type Tried map[string]map[string]map[string]int

// Continue returns families with which the scheduler "search" prefers what earlier runs have tried least. The counts
// should come from [Tried.RecordInside].
func (all Families) Continue(tried Tried) Families {
	continued := maps.Clone(all)
	if _, ok := all["freeze"]; ok {
		continued["freeze"] = newFreeze(tried)
	}
	return continued
}

// Operations returns the names of the operations that can be held, and of those that can be caused meanwhile.
func (Tried) Operations() (held, meanwhile []string) { return scheduler.Operations() }

// Record adds the overlaps of a recorded run, whether or not their goroutine was inside its operation. It leaves out
// one that the end of the load cut short, because its second operation may not have taken place.
func (t Tried) Record(h *history.History) {
	for hold := range holdsOf(h) {
		if hold.finished {
			t.add(hold.freezeSettings, hold.caught)
		}
	}
}

// RecordInside is like [Tried.Record], but a hold counts as a catch only if its evidence says that it was inside its
// operation. It also adds the failpoints that operations were seen to pass.
func (t Tried) RecordInside(h *history.History) {
	for hold := range holdsOf(h) {
		for operation, points := range hold.evidence.Passes {
			for _, point := range points {
				t.counts(operation, point)
			}
		}
		if hold.evidence.Inside == "" {
			hold.caught = ""
		}
		if hold.finished {
			t.addInside(hold.freezeSettings, hold.caught, hold.evidence.Missed)
		}
		if hold.fatal && hold.caught != "" {
			t.counts(hold.During, hold.caught)[fatalKey]++
		}
	}
}

const fatalKey = "!"

// A recordedHold is an attempt to hold a goroutine in an operation.
type recordedHold struct {
	freezeSettings
	evidence insideEvidence
	caught   string // the failpoint, or ""
	finished bool   // the run went on after it
	fatal    bool   // the goroutine got an error, and its process exited
}

// exitWait is how long a process may take to exit after an error.
const exitWait = time.Second

func holdsOf(h *history.History) iter.Seq[recordedHold] {
	return func(yield func(recordedHold) bool) {
		faults := h.Notes().Faults
		for _, f := range faults {
			var what fault.Fault
			if json.Unmarshal(f.FaultEvent.Fault, &what) != nil || len(what.Deeds) != 1 || what.Deeds[0].Kind != "freeze" {
				continue
			}
			s, err := fault.Settings[freezeSettings](what.Deeds[0])
			if err != nil || s.During == "" || len(what.Deeds[0].Nodes) != 1 {
				continue
			}
			hold := recordedHold{freezeSettings: s, finished: faults[len(faults)-1].Began >= f.Healing}
			var caught map[string][]string
			_ = json.Unmarshal(f.Pinned[0]["caught"], &caught) // it is missing if nothing was caught
			_ = json.Unmarshal(f.Evidence, &hold.evidence)     // without evidence, the hold is not credited
			hold.caught = append(caught[what.Deeds[0].Nodes[0]], "")[0]
			hold.fatal = s.getsError() && slices.ContainsFunc(h.Notes().Exits, func(e history.Said[history.Exit]) bool {
				return e.Node == what.Deeds[0].Nodes[0] && e.At >= f.Began && e.At-exitWait <= f.Healing
			})
			if !yield(hold) {
				return
			}
		}
	}
}

// add counts one attempt.
func (t Tried) add(s freezeSettings, point string) {
	for _, then := range s.Then {
		t.counts(s.During, point)[then]++
	}
}

// addInside counts one attempt, and the failpoints at which it has waited in vain.
func (t Tried) addInside(s freezeSettings, caught string, missed []string) {
	t.add(s, caught)
	t.counts(s.During, caught)[scheduler.Any]++
	if caught != "" {
		t.counts(scheduler.Base(s.During), caught)
	}
	for _, point := range missed {
		t.counts(s.During, point)[""]++
	}
}

// effort returns how much was spent on a failpoint of an operation. A meeting with the same second operation counts
// more than one with others, and so does a wait in vain.
func (t Tried) effort(s freezeSettings, point string) float64 {
	counts := t[s.During][point]
	effort := counts[scheduler.Any] + 2*counts[""]
	if len(s.Then) > 0 {
		effort += 2 * counts[s.Then[len(s.Then)-1]]
	}
	if s.getsError() { // a server that gives up there has no handler to test
		effort += 10 * counts[fatalKey]
	}
	return float64(effort)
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
			own := t.counts(during, point)
			for then, n := range counts {
				own[then] = max(n, own[then])
			}
		}
	}
}

// Rename moves the counts of failpoints to their new names, such as from the numbered names of earlier releases.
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

func (t Tried) clone() Tried {
	c := Tried{}
	c.Merge(t)
	return c
}
