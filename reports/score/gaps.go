package score

import (
	"fmt"
	"maps"
	"slices"

	"github.com/sunder-dev/sunder/harness/prose"
)

// Planned is a run of a score that has no result yet.
type Planned struct {
	Profile string `json:"profile"`            // the run's --profile
	Bug     string `json:"bug,omitempty"`      // the planted bug; empty for a control run
	HeldOut bool   `json:"held_out,omitempty"` // whether the bug was not examined while the defaults were tuned
	Reports bool   `json:"reports,omitempty"`  // whether the bug logs when it is triggered
	Seed    uint64 `json:"seed"`               // the seed of the run
	Command string `json:"command"`            // the command that makes the run
	Dir     string `json:"dir,omitempty"`      // the directory of an attempt that has begun
	// OverBudget says that --time-budget left no time for the run, which does not fail the score.
	OverBudget bool `json:"over_budget,omitempty"`
}

// unfinished counts the missing runs that the time budget does not explain.
func (s Score) unfinished() (runs int) {
	for _, p := range s.Missing {
		if !p.OverBudget {
			runs++
		}
	}
	return runs
}

// Gaps returns a sentence for each reason why the score lacks results.
func (s Score) Gaps() (gaps []string) {
	unfinished := s.unfinished()
	if unfinished > 0 {
		gaps = append(gaps, fmt.Sprintf("Incomplete: %s not made. The score is still running, or was stopped; "+
			"repeat its command to resume it.", prose.Count(unfinished, "planned run")))
	}
	if overBudget := len(s.Missing) - unfinished; overBudget > 0 {
		gaps = append(gaps, fmt.Sprintf("The time budget is spent: %s not made.", prose.Count(overBudget, "planned run")))
	}
	for _, path := range slices.Sorted(maps.Keys(s.Damaged)) {
		gaps = append(gaps, fmt.Sprintf("Incomplete: %s is damaged, so results may be lost (%s).", path, s.Damaged[path]))
	}
	return gaps
}
