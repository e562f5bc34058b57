package checkers

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"sort"
	"time"

	"github.com/sunder-dev/sunder/checkers/internal/budget"
	"github.com/sunder-dev/sunder/harness/history"
)

// wakeup checks that clients which wait for a key to change are told when it does. Stores promise no time for that,
// and a node that is cut off does not know of the change. So a change counts as missed only if a client was told that
// there was none, although its node had shown the change to others long before, under the same leader, and no fault
// explains the delay. If there was no fault for long, it is enough that any node had shown the change.
type wakeup struct{ Options }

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
func (c wakeup) Check(ctx context.Context, h *history.History) Result {
	return c.limited(ctx, h, c.check)
}

func (wakeup) check(b *budget.Budget, h *history.History) Result {
	notes := h.Notes()
	changes, restarted := shownChangesOf(b, h), restarts(notes)
	values := awaitedValuesOf(b, h, changes)
	woken, excused := 0, 0
	for op := range budgeted(b, 0, h.Calls()) {
		var asked history.Awaited
		var said history.Woken
		if op.F() != await || op.Kind() != history.OK || json.Unmarshal(op.Asked().Text(), &asked) != nil ||
			json.Unmarshal(op.Answer().Text(), &said) != nil {
			continue
		}
		if r, wrong := values.check(op, said); wrong {
			return r
		}
		shown := changes[op.Key()].after(asked.Version, op.End())
		if said.Woken && (len(shown) == 0 || shown[0].End() > op.Begin()) {
			woken++
		}
		if said.Woken || len(shown) == 0 {
			continue
		}
		b.Step(len(shown) + len(notes.Faults) + len(notes.Claims))
		gaveUp := min(op.Begin()+time.Duration(asked.Patience)*time.Millisecond, op.End())
		first := 0 // if there was no fault, nothing can have kept the change from the client's node
		if from := op.Begin() - recovered; calm(notes.Faults, from, gaveUp) < gaveUp-from {
			first = slices.IndexFunc(shown, func(c shownChange) bool {
				return c.Stamp().Version > asked.Version && c.Node() == op.Node() &&
					!overlapsAny(restarted[op.Node()], stretch{c.Begin(), op.End()})
			})
		}
		if first < 0 {
			excused++
			continue
		}
		faults := notes.Faults
		if said.Version > 0 {
			faults = stalling(notes, op)
		}
		switch late := calm(faults, max(shown[first].End(), op.Begin()), gaveUp); {
		case late < promptly || elected(notes, op.Begin()-deposed, gaveUp):
			excused++
		case Starved(h) != "":
			return Result{Verdict: Unknown, Why: "a client was not told of a change, and " + Starved(h)}
		case notes.Machine != nil && notes.Machine.LateMax >= promptly:
			return Result{Verdict: Unknown, Why: fmt.Sprintf("a client was not told of a change, and the machine stood still "+
				"for %s at one time", seconds(notes.Machine.LateMax))}
		default:
			return untold(h, h.Op(op.Index()), h.Op(shown[first].Index()), late)
		}
	}
	if woken == 0 {
		return Result{Verdict: Unknown, Why: "nobody who waited was told of a change: use a longer run"}
	}
	return Result{Verdict: Valid, Why: fmt.Sprintf("clients were told of %s while they waited; %d more were missed "+
		"during faults, or as a client gave up, when nothing is promised", count(woken, "change"), excused)}
}

// shownChange is an answer that shows a version of a key, and the highest version that any answer had shown by then.
type shownChange struct {
	history.Call
	highest uint64
}

// shownChanges are those of one key, in the order of their answers.
type shownChanges []shownChange

func shownChangesOf(b *budget.Budget, h *history.History) map[string]shownChanges {
	byKey := make(map[string]shownChanges)
	for c := range budgeted(b, callBytes, h.Calls()) {
		if c.Kind() == history.OK && c.Stamp().Version > 0 {
			byKey[c.Key()] = append(byKey[c.Key()], shownChange{c, c.Stamp().Version})
		}
	}
	for _, all := range byKey {
		slices.SortFunc(all, func(a, b shownChange) int { return cmp.Compare(a.End(), b.End()) })
		for i := 1; i < len(all); i++ {
			all[i].highest = max(all[i].highest, all[i-1].highest)
		}
	}
	return byKey
}

// after returns the answers before a time, from the first one on that shows a higher version than the given one.
func (all shownChanges) after(version uint64, before time.Duration) shownChanges {
	all = all[sort.Search(len(all), func(i int) bool { return all[i].highest > version }):]
	return all[:sort.Search(len(all), func(i int) bool { return all[i].End() >= before })]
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

// stalling returns the faults that can explain why the store itself ended a wait with an old version. The member that
// timed the wait, which is the one called or the leader, had the change. Links between members only delay its answer,
// and faults of other nodes do not concern it.
func stalling(notes *history.Notes, wait history.Call) []history.Fault {
	var leader history.Said[history.Claim]
	for _, c := range notes.Claims {
		if c.At <= wait.Begin() && c.What.Term >= leader.What.Term {
			leader = c
		}
	}
	if leader.Node == "" {
		return notes.Faults
	}
	return slices.DeleteFunc(slices.Clone(notes.Faults), func(f history.Fault) bool {
		return f.Took.Spares(wait.Node()) && f.Took.Spares(leader.Node)
	})
}

// calm returns how much of an interval is free of the given faults, which are sorted by their start.
func calm(faults []history.Fault, from, to time.Duration) (sum time.Duration) {
	for _, f := range faults {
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
