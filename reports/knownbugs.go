package reports

import (
	"maps"
	"slices"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/prose"
)

// The labels of the lines about known bugs.
const (
	KnownBugLabel   = "known bug"
	UnprovokedLabel = "not provoked"
)

// toleratedBugs counts the findings that fail no job, by the sentence that names their bug.
func (r Run) toleratedBugs() map[string]int {
	times := map[string]int{}
	for _, result := range r.Results {
		for _, f := range result.Tolerated {
			for _, bug := range checkers.KnownBugsOf(r.History, f) {
				if f.Unproved {
					bug = "probably, but without proof: " + bug
				}
				times[bug] += 1 + f.Repeats
			}
		}
	}
	return times
}

// toleratedLines says what these bugs did, and how often.
func (r Run) toleratedLines() (lines []Line) {
	times := r.toleratedBugs()
	for _, bug := range slices.Sorted(maps.Keys(times)) {
		lines = append(lines, Line{KnownBugLabel, prose.Count(times[bug], "time") + ": " + bug})
	}
	return lines
}

// unprovokedLines lists the bugs that the server has, and that the run did not provoke.
func (r Run) unprovokedLines() (lines []Line) {
	for _, bug := range checkers.Unprovoked(r.History) {
		if lines == nil {
			lines = append(lines, Line{UnprovokedLabel, "this release has these known bugs, the worst first:"})
		}
		lines = append(lines, Line{UnprovokedLabel, "- " + bug})
	}
	return lines
}

// KnownBugs describes the known bugs that the violations which count may be, and those that seem to be fixed.
// [Run.Overview] has the others.
func (r Run) KnownBugs() []string {
	return append(r.matchedBugs(), checkers.SeemFixed(r.History, r.Results)...)
}

func (r Run) matchedBugs() (bugs []string) {
	for _, result := range checking.Counted(r.Results) {
		for _, f := range result.Findings {
			for _, bug := range checkers.KnownBugsOf(r.History, f) {
				if !slices.Contains(bugs, bug) {
					bugs = append(bugs, bug)
				}
			}
		}
	}
	return bugs
}

// allKnownBugs returns [Summary].KnownBugs.
func (r Run) allKnownBugs() []string {
	all := append(slices.Sorted(maps.Keys(r.toleratedBugs())), r.KnownBugs()...)
	for _, bug := range checkers.Unprovoked(r.History) {
		all = append(all, UnprovokedLabel+": "+bug)
	}
	return all
}

// Proved returns the tolerated signatures for which some finding is certain.
func (s Summary) Proved() []string {
	unproved := func(signature string) bool { return slices.Contains(s.Unproved, signature) }
	return slices.DeleteFunc(slices.Clone(s.Tolerated), unproved)
}

// unproved returns the tolerated signatures for which no finding is certain.
func (r Run) unproved() (signatures []string) {
	proved := map[string]bool{}
	for _, result := range r.Results {
		for _, f := range result.Tolerated {
			proved[f.Signature] = proved[f.Signature] || !f.Unproved
		}
	}
	maps.DeleteFunc(proved, func(_ string, ok bool) bool { return ok })
	return slices.Sorted(maps.Keys(proved))
}

// counts returns how often each signature showed, and in how many episodes. Both are nil if none did.
func (r Run) counts() (counts, episodes map[string]int) {
	found := map[string][]history.Circumstances{}
	for _, result := range checking.Counted(r.Results) {
		for _, f := range slices.Concat(result.Findings, result.Tolerated) {
			found[f.Signature] = append(found[f.Signature], f.Circumstances)
			counts = with(counts, f.Signature, counts[f.Signature]+1+f.Repeats)
		}
	}
	for signature, all := range found {
		episodes = with(episodes, signature, max(1, history.Episodes(all...)))
	}
	return counts, episodes
}
