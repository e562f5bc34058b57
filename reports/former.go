package reports

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
)

// FormerSignatures returns [Summary].Formerly for some results.
func FormerSignatures(results []checking.Result) (formerly map[string][]string) {
	for _, r := range results {
		for _, f := range slices.Concat(r.Findings, r.Tolerated) {
			if len(f.Formerly) == 0 {
				continue
			}
			if formerly == nil {
				formerly = map[string][]string{}
			}
			all := slices.Concat(formerly[f.Signature], f.Formerly)
			slices.Sort(all)
			formerly[f.Signature] = slices.Compact(all)
		}
	}
	return formerly
}

// Outdated returns a warning for each of some signatures that has matched a crash only as a former signature. The
// warning gives the narrower ones.
func Outdated(signatures []string, formerly map[string][]string) (warnings []string) {
	for _, old := range signatures {
		narrower := slices.DeleteFunc(slices.Sorted(maps.Keys(formerly)), func(current string) bool {
			return !slices.Contains(formerly[current], old)
		})
		if len(narrower) > 0 && history.RetiredSignature(old) {
			warnings = append(warnings, fmt.Sprintf("%.200q is from an earlier release, and matches such a crash in any "+
				"place; replace it with %s", old, strings.Join(narrower, " and ")))
		}
	}
	return warnings
}

// Outdated is the function [Outdated] for the signatures of an expectation.
func (e Expectation) Outdated(s Summary) []string {
	_, names, _ := strings.Cut(string(e), ":")
	return Outdated(strings.Split(names, ","), s.Formerly)
}
