package raftrules

import (
	"context"
	"fmt"
	"slices"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/budget"
	"github.com/sunder-dev/sunder/checkers/internal/checkutil"
	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// monotonic checks that a node's term never decreases: a node persists its term before it responds (Raft, Figure 2). A
// node that lost its disk or was replaced starts afresh.
type monotonic struct{ checking.Options }

func (c monotonic) Check(ctx context.Context, h *history.History) checking.Result {
	return checkutil.Limited(ctx, c.Options, h, c.check)
}

func (monotonic) check(b *budget.Budget, h *history.History) checking.Result {
	notes := h.Notes()
	last := map[string]history.Observed[history.Status]{}
	excuses := excuse.For(h)
	compared := 0
	for s := range checkutil.Budgeted(b, 0, slices.Values(notes.Statuses)) {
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
			return forgottenTerm(before, s)
		}
	}
	if compared == 0 {
		return checking.Result{Reason: checking.TestedTooLittle,
			Why: "no node reported its term twice: use faults that cause elections"}
	}
	return checking.NewTally(compared, "answer", excuses.Take()).Passf("no term decreased in %s",
		prose.Count(compared, "answer"))
}

// forgottenTerm returns the result for a term that decreased between two statuses of a node.
func forgottenTerm(before, after history.Observed[history.Status]) checking.Result {
	inTerm := func(s history.Observed[history.Status]) checking.Evidence {
		return checkutil.Observation(s.Index, s.Node, s.At, fmt.Sprintf("was in term %d", s.What.Term))
	}
	why := fmt.Sprintf("%s was in term %d at %s, and in term %d at %s", prose.Quote(after.Node), before.What.Term,
		prose.Seconds(before.At), after.What.Term, prose.Seconds(after.At))
	f := checking.NewFinding(checking.Anomaly{Name: checking.ForgottenTerm, Why: why}, "",
		inTerm(before), inTerm(after).AsCulprit())
	f.Term = before.What.Term
	return checking.Result{Verdict: checking.Invalid, Why: why + ": it has forgotten a term", Ops: f.Events(),
		Findings: []checking.Finding{f}}
}
