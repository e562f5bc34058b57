package checkers

import (
	"fmt"
	"strings"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// Missed reports whether the only thing wrong with a run is that its planted bug was not found.
func Missed(results []checking.Result) bool {
	missed := false
	for _, r := range checking.Counted(results) {
		switch {
		case r.Checker == plantedResult && r.Verdict == checking.Unknown:
			missed = true
		case r.Verdict != checking.Valid:
			return false
		}
	}
	return missed
}

// judgePlantedBug reports whether the planted bug was found, that is, whether there is a violation that the bug can
// cause.
func judgePlantedBug(t history.Test, results []checking.Result) checking.Result {
	bug := "the planted bug " + prose.Quote(t.Bug)
	found := bug + " was found"
	if strings.Contains(t.Bug, ",") { // a violation does not say which of them has caused it
		found = "at least one of the planted bugs " + prose.Quote(t.Bug) + " was found"
	}

	var unrelated []string
	for _, r := range checking.Counted(results) {
		if r.Unrelated(t) {
			unrelated = append(unrelated, r.Checker)
		} else if r.Verdict == checking.Invalid {
			return checking.Result{Checker: plantedResult, Verdict: checking.Valid, Why: found}
		}
	}
	why := bug + " was not found"
	switch {
	case len(unrelated) > 0:
		why += fmt.Sprintf(": it cannot cause the violation that %s found, which is another bug or a false alarm",
			prose.List(unrelated))
	case t.ReproduceWith != "":
		why += ": this run is made to find it: " + t.ReproduceWith
	}
	return checking.Result{Checker: plantedResult, Verdict: checking.Unknown, Reason: checking.BugMissed, Why: why}
}
