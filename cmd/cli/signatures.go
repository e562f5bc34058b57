package cli

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/cmd/internal/console"
	"github.com/sunder-dev/sunder/cmd/suite"
	"github.com/sunder-dev/sunder/reports"
)

// warn prints the first few warnings about a flag or a file, and counts the others.
func warn(w io.Writer, about string, warnings []string) {
	const most = 10
	if more := len(warnings) - most; more > 0 {
		warnings = append(warnings[:most:most], fmt.Sprintf("and %d more", more))
	}
	for _, warning := range warnings {
		fmt.Fprintln(w, "warning:", console.EscapeLine(about+": "+warning))
	}
}

// warnOfMistakes names the accepted signatures that no finding can have. They are no error, because they hide nothing,
// and one file may serve programs with different checkers.
func (a *acceptFlag) warnOfMistakes(w io.Writer, all checkers.Registry) {
	var mistakes []string
	for _, accepted := range a.findings {
		if _, err := all.CheckSignature(accepted.Signatures[0]); err != nil {
			mistakes = append(mistakes, err.Error())
		}
	}
	warn(w, a.path, mistakes)
}

// warnOfUnused names the other accepted signatures that no finding has. Their variants may be misspelt.
func (a *acceptFlag) warnOfUnused(w io.Writer, all checkers.Registry, results []checkers.Result) {
	found := map[string]bool{}
	for _, r := range results {
		for _, f := range slices.Concat(r.Findings, r.Tolerated) {
			found[f.Signature] = true
		}
	}
	var unused []string
	for _, accepted := range a.findings {
		signature := accepted.Signatures[0]
		if _, err := all.CheckSignature(signature); err == nil && !found[signature] {
			unused = append(unused, fmt.Sprintf("the accepted signature %.200q matched no finding", signature))
		}
	}
	warn(w, a.path, unused)
}

// absentCheckers returns a warning for each checker that an expectation names, but that did not check the run.
func absentCheckers(e reports.Expectation, results []checkers.Result) (warnings []string) {
	_, names, _ := strings.Cut(string(e), ":")
	for name := range strings.SplitSeq(names, ",") {
		checker, _, _ := strings.Cut(name, "/")
		if checker != "" && !slices.ContainsFunc(results, func(r checkers.Result) bool { return r.Checker == checker }) {
			warnings = append(warnings, fmt.Sprintf("this run has no checker %s, so nothing can match %s", checker, name))
		}
	}
	return warnings
}

// warnOfSignatures prints the warnings with which the runs of a suite begin, since a suite does not show their output.
func (a app) warnOfSignatures(w io.Writer, cells []suite.Cell) {
	files := map[string]bool{}
	var doubts []string
	for _, c := range cells {
		files[c.Flags["accept"]] = true
		doubts = append(doubts, c.Expect.Doubts(a.Checkers)...)
	}
	slices.Sort(doubts)
	warn(w, "expect", slices.Compact(doubts))
	for _, path := range sorted(files) {
		var accept acceptFlag
		_ = accept.Set(path) // validated when the suite was read
		accept.warnOfMistakes(w, a.Checkers)
	}
}
