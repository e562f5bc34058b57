package reports

import (
	"fmt"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/checking"
)

// KnownBugs returns one line for each known bug that the run found, tolerated or avoided. The label describes the bug,
// and the text lists the findings that were tolerated because of it.
func (r Run) KnownBugs() (lines []Line) {
	findings := map[string][]string{}
	for _, result := range r.Results {
		for _, f := range result.Tolerated {
			bug := checkers.KnownBugs(r.History, []checking.Result{{Tolerated: []checking.Finding{f}}})[0]
			text := f.Signature
			if f.Repeats > 0 {
				text += fmt.Sprintf(" (%d times)", f.Repeats+1)
			}
			if f.Unproved {
				text += " (not proved)"
			}
			if !slices.Contains(findings[bug], text) {
				findings[bug] = append(findings[bug], text)
			}
		}
	}
	for _, bug := range checkers.KnownBugs(r.History, r.Results) {
		lines = append(lines, Line{bug, strings.Join(findings[bug], ", ")})
	}
	return lines
}

// matchedBugs describes the known bugs that explain the run's violations. Only these belong in its headline.
func (r Run) matchedBugs() []string {
	var counted checking.Result
	for _, result := range r.Results {
		counted.Findings = append(counted.Findings, result.Findings...)
	}
	avoided := checkers.KnownBugs(r.History, nil)
	return slices.DeleteFunc(checkers.KnownBugs(r.History, []checking.Result{counted}),
		func(bug string) bool { return slices.Contains(avoided, bug) })
}

// unproved returns the tolerated signatures for which no finding is certain.
func (r Run) unproved() (signatures []string) {
	proved := map[string]bool{}
	for _, result := range r.Results {
		for _, f := range result.Tolerated {
			proved[f.Signature] = proved[f.Signature] || !f.Unproved
		}
	}
	for signature, ok := range proved {
		if !ok {
			signatures = append(signatures, signature)
		}
	}
	slices.Sort(signatures)
	return signatures
}
