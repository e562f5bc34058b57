package checkers

import (
	"context"
	"fmt"
	"slices"

	"github.com/sunder-dev/sunder/harness/history"
)

// monotonic checks that the term of a node never goes back: it is on disk before the node says it (Raft, Figure 2). A
// node whose disk was lost, or that another one replaced, begins anew.
type monotonic struct{}

// Check implements [Checker].
func (monotonic) Check(_ context.Context, h *history.History) Result {
	notes := h.Notes()
	last := map[string]history.Said[history.Status]{}
	compared := 0
	for _, s := range notes.Statuses {
		if s.What.Vague {
			continue
		}
		before, known := last[s.Node]
		last[s.Node] = s
		if !known || anew(notes, s.Node, before, s) {
			continue
		}
		if compared++; s.What.Term < before.What.Term {
			return forgotten(before, s)
		}
	}
	if compared == 0 {
		return Result{Verdict: Unknown, Why: "no node told twice which term it is in"}
	}
	return Result{Verdict: Valid, Why: fmt.Sprintf("no term went back, of %s", count(compared, "answer"))}
}

// forgotten is the result that a node's term fell between two of its answers.
func forgotten(before, after history.Said[history.Status]) Result {
	inTerm := func(s history.Said[history.Status]) Evidence {
		return observation(s.Index, s.Node, s.At, fmt.Sprintf("was in term %d", s.What.Term))
	}
	why := fmt.Sprintf("%s was in term %d at %s, and in term %d at %s", quoted(after.Node), before.What.Term,
		seconds(before.At), after.What.Term, seconds(after.At))
	f := newFinding(Anomaly{Name: ForgottenTerm, Why: why}, "", inTerm(before), inTerm(after).blamed())
	f.Term = before.What.Term
	return Result{Verdict: Invalid, Why: why + ": it has forgotten a term", Ops: f.events(), Findings: []Finding{f}}
}

// anew reports whether a node lost its disk between two answers.
func anew(notes *history.Notes, node string, from, to history.Said[history.Status]) bool {
	return slices.ContainsFunc(notes.Faults, func(f history.Fault) bool {
		return slices.Contains(f.Took.Erased, node) && f.Began <= to.At && f.Healed >= from.At
	})
}
