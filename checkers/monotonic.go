package checkers

import (
	"context"
	"fmt"
	"slices"
	"strings"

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
			return Result{Verdict: Invalid, Ops: []int{before.Index, s.Index}, Why: fmt.Sprintf(
				"%s was in term %d at %s, and in term %d at %s: it has forgotten a term", quoted(s.Node), before.What.Term,
				seconds(before.At), s.What.Term, seconds(s.At))}
		}
	}
	if compared == 0 {
		return Result{Verdict: Unknown, Why: "no node told twice which term it is in"}
	}
	return Result{Verdict: Valid, Why: fmt.Sprintf("no term went back, of %s", count(compared, "answer"))}
}

// anew reports whether a node lost its disk between two answers.
func anew(notes *history.Notes, node string, from, to history.Said[history.Status]) bool {
	return slices.ContainsFunc(notes.Faults, func(f history.Fault) bool {
		return slices.Contains(erased(f), node) && f.Began <= to.At && f.Healed >= from.At
	})
}

// erased returns the nodes whose synced data a fault erased. Histories of 8b19a79 and earlier do not record them, and
// have only the names of the built-in faults that do that.
func erased(f history.Fault) []string {
	named := func(family string) bool { return strings.HasPrefix(f.F, family) }
	if len(f.Took.Erased) == 0 && slices.ContainsFunc([]string{"amnesia", "bitrot", "replace"}, named) {
		return f.Took.Down
	}
	return f.Took.Erased
}
