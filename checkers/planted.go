package checkers

import (
	"fmt"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/history"
)

// Missed reports whether the only thing wrong with a run is that its planted bug was not found.
func Missed(results []Result) bool {
	missed := false
	for _, r := range results {
		switch {
		case r.Checker == ofBug && r.Verdict == Unknown:
			missed = true
		case r.Verdict != Valid:
			return false
		}
	}
	return missed
}

// Unrelated reports whether a result is a violation of a kind that the run's planted bug cannot cause. An exceeded
// threshold never shows a bug, because a correct system exceeds a low one too.
func (r Result) Unrelated(t history.Test) bool {
	name, _, _ := strings.Cut(r.Checker, ":")
	return r.Verdict == Invalid && (slices.Contains(t.Unrelated, name) || t.Bug != "" && name == ofThresholds)
}

// planted reports whether the planted bug was found, that is, whether there is a violation that the bug can cause.
func planted(t history.Test, results []Result) Result {
	var unrelated []string
	for _, r := range results {
		if r.Unrelated(t) {
			unrelated = append(unrelated, r.Checker)
		} else if r.Verdict == Invalid {
			return Result{Checker: ofBug, Verdict: Valid, Why: fmt.Sprintf("the planted bug %s was found", quoted(t.Bug))}
		}
	}
	why := fmt.Sprintf("the planted bug %s was not found", quoted(t.Bug))
	switch {
	case len(unrelated) > 0:
		why += fmt.Sprintf(": it cannot cause the violation that %s found, which is another bug or a false alarm",
			list(unrelated))
	case t.Hunt != "":
		why += ": this run is made to find it: " + t.Hunt
	}
	return Result{Checker: ofBug, Verdict: Unknown, Why: why}
}

// list joins names for a sentence: "n1, n2 and n3".
func list(names []string) string {
	if len(names) < 2 {
		return strings.Join(names, "")
	}
	return strings.Join(names[:len(names)-1], ", ") + " and " + names[len(names)-1]
}
