package record

import (
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports/score"
)

// ofInternals are the checkers that judge what nodes send, store, report or log. All others judge what clients saw.
var ofInternals = []string{"wire", "stored", "leader", "monotonic", "state", "log"}

// explain records whether the planted bug of a run was triggered, and which kinds of checkers found it.
func explain(run *score.Run, c score.Planned, violated []string, h *history.History) {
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
	for _, checker := range violated {
		switch name, _, _ := strings.Cut(checker, ":"); {
		case (checking.Result{Checker: checker, Verdict: checking.Invalid}).Unrelated(test):
		case slices.Contains(ofInternals, name):
			run.RuleBroken = true
		default:
			run.ClientHarmed = true
		}
	}
}
