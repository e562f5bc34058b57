package checkutil

import (
	"fmt"
	"slices"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// UnlessLost returns a result without a violation as it is, unless some of the evidence that it needs was lost. The
// result is then unknown, with an undecided item for each loss.
func UnlessLost(r checking.Result, notes *history.Notes, needs ...history.GapSource) checking.Result {
	lost := slices.DeleteFunc(slices.Clone(notes.Gaps), func(g history.Observed[history.Gap]) bool {
		return g.What.Expected || !slices.Contains(needs, g.What.In)
	})
	if len(lost) == 0 || r.Verdict == checking.Invalid {
		return r
	}

	first := lost[0]
	unknown := checking.Result{
		Reason: checking.Undecided,
		Ops:    []int{first.Index},
		Why: fmt.Sprintf("evidence from the %s of %s was lost at %s: %s",
			first.What.In, prose.Quote(first.Node), prose.Seconds(first.At), prose.Printable(first.What.Why)),
	}
	if r.Tally != nil {
		unknown.Tally = new(r.Tally.WithUndecided(len(lost)))
	}
	return unknown
}
