package checkers

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// wakeup checks that clients which wait for a key to change are told when it does. Stores promise no time for that,
// and a node that is cut off does not know of the change. So a change counts as missed only if a client was told that
// there was none, although its node had shown the change to others long before, under the same leader, and no fault
// explains the delay. If there was no fault for long, it is enough that any node had shown the change.
type wakeup struct{}

// await is the operation of a client that waits for a change of a key.
const await = "await"

const (
	// promptly is how long a store has to tell of a change, beside the time that faults take.
	promptly = time.Second
	// deposed is how long after an election a node may still forward calls to the former leader.
	deposed = 2 * time.Second
	// recovered is how long after a fault a node certainly learns of changes again.
	recovered = 5 * time.Second
)

// Check implements [Checker].
func (wakeup) Check(_ context.Context, h *history.History) Result {
	changes := map[string][]history.Op{} // by key: the answers that tell of a version, by their times
	for op := range h.Ops() {
		if op.Return.Kind == history.OK && op.Return.Stamp.Version > 0 {
			changes[op.Call.Key] = append(changes[op.Call.Key], op)
		}
	}
	for _, all := range changes {
		slices.SortFunc(all, func(a, b history.Op) int { return cmp.Compare(a.Return.At, b.Return.At) })
	}
	notes := h.Notes()
	woken, excused := 0, 0
	for op := range h.Ops() {
		var asked history.Awaited
		var said history.Woken
		if op.Call.F != await || op.Return.Kind != history.OK || json.Unmarshal(op.Call.Value, &asked) != nil ||
			json.Unmarshal(op.Return.Value, &said) != nil {
			continue
		}
		// shown returns the first answer that tells of a change, of a node that has known of it ever since, or of any.
		shown := func(by string) (first history.Op, ok bool) {
			all := changes[op.Call.Key]
			i := slices.IndexFunc(all, func(o history.Op) bool {
				return o.Return.Stamp.Version > asked.Version &&
					(by == "" || o.Call.Node == by && !begun(notes, by, o.Call.At, op.Return.At))
			})
			if i < 0 || all[i].Return.At >= op.Return.At {
				return first, false
			}
			return all[i], true
		}
		first, changed := shown("")
		if said.Woken && (!changed || first.Return.At > op.Call.At) {
			woken++
		}
		if said.Woken || !changed {
			continue
		}
		gaveUp := min(op.Call.At+time.Duration(asked.Patience)*time.Millisecond, op.Return.At)
		here, known := shown(op.Call.Node)
		if from := op.Call.At - recovered; !known && calm(notes, from, gaveUp) == gaveUp-from {
			here, known = first, true // nothing can have kept the change from the node
		}
		since := max(here.Return.At, op.Call.At)
		switch late := calm(notes, since, gaveUp); {
		case !known || late < promptly || elected(notes, op.Call.At-deposed, gaveUp):
			excused++
		case Starved(h) != "":
			return Result{Verdict: Unknown, Why: "a client was not told of a change, and " + Starved(h)}
		case notes.Machine != nil && notes.Machine.LateMax >= promptly:
			return Result{Verdict: Unknown, Why: fmt.Sprintf("a client was not told of a change, and the machine stood still "+
				"for %s at one time", seconds(notes.Machine.LateMax))}
		default:
			return untold(h, op, here, late)
		}
	}
	if woken == 0 {
		return Result{Verdict: Unknown, Why: "nobody who waited was told of a change: use a longer run"}
	}
	return Result{Verdict: Valid, Why: fmt.Sprintf("clients were told of %s while they waited; %d more were missed "+
		"during faults, or as a client gave up, when nothing is promised", count(woken, "change"), excused)}
}

// untold makes a result of a client that waited in vain, and the answer that shows the change.
func untold(h *history.History, waited, change history.Op, late time.Duration) Result {
	r := Result{Verdict: Invalid, Ops: []int{change.Call.Index, waited.Call.Index}, Why: fmt.Sprintf(
		"%s did not tell process %d of a change of key %s, which was there at %s, while it waited for %s more",
		quoted(waited.Call.Node), waited.Call.Process, quoted(waited.Call.Key), seconds(change.Return.At), seconds(late))}
	t := Timeline{Of: "key " + quoted(waited.Call.Key), About: "of a change that was not told", Whole: h.Len()}
	for _, o := range []history.Op{change, waited} {
		line := newTimelineOp(o, o.Call.F)
		line.Culprit = o.Call.Index == waited.Call.Index
		t.Ops = append(t.Ops, line)
	}
	slices.SortFunc(t.Ops, byIndex)
	slices.Sort(r.Ops)
	r.Findings = []Finding{t.finding(Anomaly{Name: MissedWakeup, Why: r.Why})}
	r.Attach = attach(KindTimeline, t)
	return r
}

// calm returns for how much of a part of a run there was no fault.
func calm(notes *history.Notes, from, to time.Duration) (sum time.Duration) {
	for _, f := range notes.Faults { // by when they began
		if f.Began > from {
			sum += max(0, min(f.Began, to)-from)
		}
		from = max(from, f.Healed)
	}
	return sum + max(0, to-from)
}

// elected reports whether a node won an election in a part of a run.
func elected(notes *history.Notes, from, to time.Duration) bool {
	return slices.ContainsFunc(notes.Claims,
		func(c history.Said[history.Claim]) bool { return c.At >= from && c.At <= to })
}
