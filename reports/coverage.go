package reports

import (
	"fmt"
	"strings"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports/internal/goals"
)

// Coverage counts how often a run reached each coverage goal.
type Coverage []goals.Reach

// CoverageOf returns the coverage of a recorded run, or nil if it had no faults.
func CoverageOf(h *history.History) Coverage { return goals.Of(h) }

// Reached returns the names of the goals that were reached.
func (c Coverage) Reached() (names []string) {
	for _, r := range c {
		if r.Times > 0 {
			names = append(names, r.Name)
		}
	}
	return names
}

// Missed returns the names of the observable goals that were not reached.
func (c Coverage) Missed() (names []string) {
	for _, r := range c {
		if r.Times == 0 && !r.Unseen {
			names = append(names, r.Name)
		}
	}
	return names
}

// Unseen returns the names of the goals that cannot be observed with this target.
func (c Coverage) Unseen() (names []string) {
	for _, r := range c {
		if r.Unseen {
			names = append(names, r.Name)
		}
	}
	return names
}

// KnowsLeaders reports whether the run knew its leaders, so that the goals about leaders could be detected.
func (c Coverage) KnowsLeaders() bool { return goals.KnowsLeaders(c) }

// Seen returns the number of observable goals.
func (c Coverage) Seen() int { return len(c) - len(c.Unseen()) }

// And returns the combined coverage of two runs.
func (c Coverage) And(other Coverage) Coverage {
	if len(c) == 0 {
		return other
	}
	sum := append(Coverage(nil), c...)
	for i, r := range sum {
		for _, o := range other {
			if o.Name == r.Name {
				sum[i].Times, sum[i].Unseen = r.Times+o.Times, r.Unseen && o.Unseen
			}
		}
	}
	return sum
}

// mostMissed limits the missed goals named in a sentence; the report lists them all.
const mostMissed = 4

// Sentence summarizes the coverage in one line, including the first few missed goals.
func (c Coverage) Sentence() string {
	if len(c) == 0 {
		return ""
	}
	text := fmt.Sprintf("%d of %d coverage goals were reached", len(c.Reached()), c.Seen())
	if !c.KnowsLeaders() {
		text = "no member reported that it leads, so goals about leaders are not counted; " + text
	}
	return text + notReached(c.Missed())
}

// notReached returns the end of a sentence that names the first few missed items.
func notReached(missed []string) (text string) {
	if len(missed) > 0 {
		text = "; missed: " + strings.Join(missed[:min(len(missed), mostMissed)], ", ")
	}
	if more := len(missed) - mostMissed; more > 0 {
		text += fmt.Sprintf(", and %d more that the report lists", more)
	}
	return text
}
