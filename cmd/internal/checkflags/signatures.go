package checkflags

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/internal/console"
	"github.com/sunder-dev/sunder/cmd/internal/suite"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
)

// WarnOfMistakes names the accepted signatures that no finding can have. They are no error, because they hide nothing,
// and one file may serve programs with different checkers.
func (a *Accept) WarnOfMistakes(w io.Writer, all checkers.Registry) {
	mistakes := slices.Clone(a.warnings)
	for _, accepted := range a.tickets {
		if accepted.Settles == "" && strings.HasPrefix(strings.ToLower(accepted.About), "fixed") {
			mistakes = append(mistakes, fmt.Sprintf("%.200q is accepted, so its return would pass; if it is fixed, "+
				"write 'fixed: COMMIT' in place of the reason", accepted.Signatures[0]))
		}
		for _, signature := range accepted.Signatures {
			if _, err := all.CheckSignature(signature); err != nil {
				mistakes = append(mistakes, err.Error())
			}
		}
	}
	console.Warn(w, a.path, mistakes)
}

// WarnOfMatches names the other accepted signatures that no finding has, because their variants may be misspelt. It
// also names those that are too broad, and those whose conditions leave a finding out.
func (a *Accept) WarnOfMatches(w io.Writer, all checkers.Registry, h *history.History, results []checking.Result) {
	var counted, tolerated []checking.Finding
	for _, r := range checking.Counted(results) {
		counted = append(counted, r.Findings...)
		tolerated = append(tolerated, r.Tolerated...)
	}
	t, _ := h.Test()
	var warnings []string
	for _, accepted := range a.tickets {
		if !accepted.Tolerates() {
			continue
		}
		matches := func(f checking.Finding) bool {
			return accepted.Causes(f.Signature) || slices.ContainsFunc(f.Formerly, accepted.Causes)
		}
		signature := accepted.Signatures[0]
		_, misspelt := all.CheckSignature(signature)
		_, affected := accepted.For(t)

		switch counts := slices.ContainsFunc(counted, matches); {
		case counts && !affected:
			warnings = append(warnings, fmt.Sprintf("%.200q is accepted only for another target, version or library than "+
				"that of this run, %.100q", signature, t.Target))
		case counts && accepted.When != "":
			warnings = append(warnings, fmt.Sprintf("%.200q is accepted only with the precondition %s",
				signature, accepted.When))
		case !counts && misspelt == nil && affected && !slices.ContainsFunc(tolerated, matches):
			warnings = append(warnings, fmt.Sprintf("the accepted signature %.200q matched no finding", signature))
		}
		warnings = append(warnings, reports.Outdated(accepted.Signatures, reports.FormerSignatures(results))...)
	}
	console.Warn(w, a.path, warnings)
}

// AbsentCheckers returns a warning for each checker that an expectation names, but that did not check the run.
func AbsentCheckers(e reports.Expectation, results []checking.Result) (warnings []string) {
	_, names, _ := strings.Cut(string(e), ":")
	for name := range strings.SplitSeq(names, ",") {
		checker, _, _ := strings.Cut(name, "/")
		if checker != "" && !slices.ContainsFunc(results, func(r checking.Result) bool { return r.Checker == checker }) {
			warnings = append(warnings, fmt.Sprintf("this run has no checker %s, so nothing can match %s", checker, name))
		}
	}
	return warnings
}

// WarnOfSuite prints the warnings with which the runs of a suite begin, since a suite does not show their output.
func WarnOfSuite(w io.Writer, all checkers.Registry, cases []suite.TestCase) {
	files := map[string]bool{}
	var doubts []string
	for _, c := range cases {
		files[c.Flags["accept"]] = true
		doubts = append(doubts, c.Expect.Doubts(all)...)
	}
	slices.Sort(doubts)
	console.Warn(w, "expect", slices.Compact(doubts))
	for _, path := range slices.Sorted(maps.Keys(files)) {
		var accept Accept
		_ = accept.Set(path) // validated when the suite was read
		accept.WarnOfMistakes(w, all)
	}
}
