package story

import (
	"slices"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports/internal/impact"
)

// addLasting completes a story in whose period no fault was active. It adds the last earlier fault that may have had a
// lasting effect on the nodes. Only if there is none is the story calm.
func (s *Story) addLasting(notes *history.Notes, nodes []string) {
	if slices.ContainsFunc(notes.Faults, func(f history.Fault) bool {
		return f.Began <= s.At && f.Healed >= s.From-before
	}) {
		return
	}
	s.Calm = notes.Test != nil && !notes.Test.ExternalFaults && notes.Interference == nil &&
		(len(notes.Exits) == 0 || notes.Exits[0].At > s.At)
	won := elections(notes)
	for _, f := range slices.Backward(notes.Faults) {
		if f.Began > s.At || !mayLast(f, nodes, won) {
			continue
		}
		s.Calm = false
		if f.Since() <= s.At {
			s.add(faultFact(f))
			return
		}
	}
}

// mayLast reports whether a healed fault may still affect some nodes. That is ruled out only for a fault that delayed
// other nodes, and led to no election.
func mayLast(f history.Fault, nodes []string, won []history.Observed[history.Claim]) bool {
	t := f.Impact
	changesState := t.Past || len(slices.Concat(t.Killed, t.Erased, t.Disk, t.Clock, t.Version)) > 0
	elsewhere := len(nodes) > 0 && len(impact.Nodes(t)) > 0 && severity(t, nodes) == unaffected
	return changesState || !elsewhere || slices.ContainsFunc(won, func(c history.Observed[history.Claim]) bool {
		return c.At >= f.Began && c.At-before <= f.Healed
	})
}
