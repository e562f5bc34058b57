package coordination

import (
	"slices"
	"time"

	"github.com/sunder-dev/sunder/checkers/internal/budget"
	"github.com/sunder-dev/sunder/harness/history"
)

const (
	// steadyFor is how long a node must stand by a report that it leads. It spans several polls.
	steadyFor = 300 * time.Millisecond
	// logDelay is how much later than a status the log line of the same moment may be recorded.
	logDelay = 2 * time.Second
)

type statusNote = history.Observed[history.Status]

// unclaimed returns a status for each term that a node steadily reported to lead, but never claimed. Such a term shows
// that claims are being lost, so it may have had a second leader.
//
// A vague status can pair a role with the wrong term in two ways, and neither counts. A leader that steps down may
// show its successor's term for an instant: that report is not steady. A new leader may show an old term until it has
// applied an entry, however long that takes: it has then claimed a higher term.
func unclaimed(b *budget.Budget, notes *history.Notes, claims map[uint64][]Claim) (found []statusNote) {
	type reign struct {
		node string
		term uint64
	}
	reports := map[reign]int{} // by the leader or its followers
	for _, s := range notes.Statuses {
		if s.What.Role == "leader" {
			reports[reign{s.Node, s.What.Term}]++
		} else {
			reports[reign{s.What.Leader, s.What.Term}]++
		}
	}

	inherited := inheritedTerm(notes)
	listed := map[uint64]bool{}
	for i, s := range notes.Statuses {
		term := s.What.Term
		if s.What.Role != "leader" || term <= inherited || listed[term] {
			continue
		}
		claimed := slices.ContainsFunc(claims[term], func(c Claim) bool { return c.Node == s.Node })
		if claimed || reports[reign{s.Node, term}] < 2 {
			continue
		}
		if !b.Step(len(notes.Claims) + len(notes.Faults)) {
			break
		}

		termLags := slices.ContainsFunc(notes.Claims, func(c history.Observed[history.Claim]) bool {
			return c.Node == s.Node && c.What.Term > term && c.At <= s.At+logDelay
		})
		if !termLags && isSteady(s, notes.Statuses[i+1:], notes.Faults) {
			listed[term] = true
			found = append(found, s)
		}
	}
	return found
}

// inheritedTerm returns the term in which sunder found a cluster that it attached to, or else 0. Its election is not in
// the logs that were read.
func inheritedTerm(notes *history.Notes) uint64 {
	first := slices.IndexFunc(notes.Statuses, func(s statusNote) bool { return s.What.Role == "leader" })
	if notes.Test == nil || !notes.Test.Attached || first < 0 {
		return 0
	}
	return notes.Statuses[first].What.Term
}

// isSteady reports whether a node kept running with the role and term of a status for [steadyFor]. Statuses are
// recorded when they change.
func isSteady(s statusNote, later []statusNote, faults []history.Fault) bool {
	until := s.At + steadyFor
	if slices.ContainsFunc(faults, func(f history.Fault) bool {
		return f.Began <= until && s.At <= f.Healed && slices.Contains(f.Impact.Down, s.Node)
	}) {
		return false
	}

	for _, next := range later {
		changed := next.What.Role != s.What.Role || next.What.Term != s.What.Term
		switch {
		case next.At >= until:
			return true
		case next.Node == s.Node && changed:
			return false
		}
	}
	return false // the observation ended
}
