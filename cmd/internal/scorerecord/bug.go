package scorerecord

import (
	"slices"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports/score"
)

// explain records whether the planted bug of a run was triggered, and which kinds of checkers found it.
func explain(run *score.Run, c score.Planned, results []checking.Result, h *history.History) {
	if c.Reports {
		triggered := slices.ContainsFunc(h.Notes().Told, func(t history.Said[history.Told]) bool {
			return t.What.What == history.ToldBugTriggered && t.What.Bug == c.Bug
		})
		run.Triggered = &triggered
		if run.Status == score.Found && !triggered { // something else has caused the violation
			run.Status = score.Alarm
			return
		}
	}
	test, _ := h.Test()
	for _, r := range results {
		switch {
		case r.Verdict != checking.Invalid || r.Unrelated(test):
		case r.Internal:
			run.RuleBroken = true
		default:
			run.ClientHarmed = true
		}
	}
}
