package checkers

import (
	"context"
	"fmt"
	"slices"

	"github.com/sunder-dev/sunder/checkers/internal/budget"
	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/harness/history"
)

// monotonic checks that a node's term never decreases: a node persists its term before it responds (Raft, Figure 2). A
// node that lost its disk or was replaced starts afresh.
type monotonic struct{ Options }

func (c monotonic) Check(ctx context.Context, h *history.History) Result {
	return c.limited(ctx, h, c.check)
}

func (monotonic) check(b *budget.Budget, h *history.History) Result {
	notes := h.Notes()
	last := map[string]history.Said[history.Status]{}
	excuses := excuse.For(h)
	compared := 0
	for s := range budgeted(b, 0, slices.Values(notes.Statuses)) {
		if s.What.Vague {
			continue
		}
		before, known := last[s.Node]
		last[s.Node] = s
		if !known {
			continue
		}
		compared++
		if !excuses.Excuses(s.Index, s.Node, before.At, s.At, excuse.ErasedDisk) && s.What.Term < before.What.Term {
			return forgotten(before, s)
		}
	}
	if compared == 0 {
		return Result{Verdict: Unknown, Why: "no node reported its term twice: use faults that cause elections"}
	}
	return tallied(compared, "answer", excuses.Take()).passf("no term decreased in %s", count(compared, "answer"))
}

// forgotten returns the result for a term that decreased between two statuses of a node.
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
