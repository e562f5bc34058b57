package reports

import (
	"fmt"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/checking"
)

// KnownBugs returns one line for each known bug that the run found, tolerated or avoided. The label describes the bug,
// and the text counts the findings that were tolerated because of it.
func (r Run) KnownBugs() (lines []Line) {
	type kind struct {
		signature string
		unproved  bool
	}
	kinds := map[string][]kind{} // by bug
	counts := map[string]map[kind]int{}
	for _, result := range r.Results {
		for _, f := range result.Tolerated {
			bug := checkers.KnownBugs(r.History, []checking.Result{{Tolerated: []checking.Finding{f}}})[0]
			k := kind{f.Signature, f.Unproved}
			if counts[bug] == nil {
				counts[bug] = map[kind]int{}
			}
			if counts[bug][k] == 0 {
				kinds[bug] = append(kinds[bug], k)
			}
			counts[bug][k] += 1 + f.Repeats
		}
	}

	for _, bug := range checkers.KnownBugs(r.History, r.Results) {
		var findings []string
		for _, k := range kinds[bug] {
			text := k.signature + " (once)"
			if n := counts[bug][k]; n > 1 {
				text = fmt.Sprintf("%s (%d times)", k.signature, n)
			}
			if k.unproved {
				text += " (not proved)"
			}
			findings = append(findings, text)
		}
		lines = append(lines, Line{bug, strings.Join(findings, ", ")})
	}
	return lines
}

// matchedBugs describes the known bugs that match the run's violations. Only these belong in its headline.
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

// counts returns how often each signature showed, and in how many episodes. Both are nil if none did.
func (r Run) counts() (counts, episodes map[string]int) {
	findings := map[string][]checking.Finding{}
	for _, result := range r.Results {
		for _, f := range slices.Concat(result.Findings, result.Tolerated) {
			findings[f.Signature] = append(findings[f.Signature], f)
		}
	}
	if len(findings) == 0 {
		return nil, nil
	}

	counts = map[string]int{}
	episodes = map[string]int{}
	for signature, all := range findings {
		episodes[signature] = checking.Episodes(all)
		for _, f := range all {
			counts[signature] += 1 + f.Repeats
		}
	}
	return counts, episodes
}
