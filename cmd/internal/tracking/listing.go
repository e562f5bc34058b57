package tracking

import (
	"cmp"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/reports"
)

// This file prepares rows for display.

// summarize displays the sources of a row in its leader. cleanTonight is the pace at which it is closing.
func (r row) summarize(cleanTonight int) {
	leader := r[0]
	leader.CleanRepeats = 0
	leader.NeededRepeats = 0
	leader.Blocked = ""
	seenOn := strings.Fields(leader.SeenOn)
	var cleanOn, stillOn, foundBy []string
	for _, s := range leader.Sources {
		leader.CleanRepeats += min(s.Clean, s.Needed())
		leader.NeededRepeats += s.Needed()
		seenOn = append(seenOn, s.Server)
		foundBy = append(foundBy, s.place())
		if s.Unproven() {
			leader.Blocked = cmp.Or(leader.Blocked, s.Blocked)
			stillOn = append(stillOn, cmp.Or(s.CleanOn, s.Server))
		} else {
			cleanOn = append(cleanOn, s.CleanOn)
		}
	}
	cleanOn = slices.DeleteFunc(cleanOn, func(server string) bool { return slices.Contains(stillOn, server) })
	leader.SeenOn = strings.TrimSpace(strings.Join(distinct(seenOn), " "))
	leader.CleanOn = strings.TrimSpace(strings.Join(distinct(cleanOn), " "))
	leader.FoundBy = strings.Join(distinct(foundBy), "; ")

	if !leader.Foreign {
		leader.NightsLeft = 0
	}
	if cleanTonight > 0 {
		leader.NightsLeft = (leader.NeededRepeats - leader.CleanRepeats + cleanTonight - 1) / cleanTonight
	}
	leader.show()
}

// compare puts first the source whose example is of most use: one that is not clean, and has a reproducer.
func (s Source) compare(other Source) int {
	rank := func(s Source) (worse int) {
		if !s.Unproven() {
			worse += 2
		}
		if !s.Example.Measured {
			worse++
		}
		return worse
	}
	return rank(s) - rank(other)
}

// show displays the example of most use, and returns it.
func (f *Finding) show() Example {
	e := f.Example
	if len(f.Sources) > 0 {
		s := slices.MinFunc(f.Sources, Source.compare)
		e = s.Example
		f.RateHits = s.RateHits
		f.RateRuns = s.RateRuns
	}
	f.Sentence = e.Sentence
	f.Command = e.Command
	return e
}

var statesByUrgency = []reports.FindingState{
	reports.StateFound, reports.StateNew, reports.StateReturned, reports.StateOngoing, reports.StateAccepted,
	reports.StateClosed, reports.StateFixed, reports.StateObsolete,
}

// Listing returns findings as they are displayed: the most urgent row first, and each leader before the rest of its
// row. evidence is the directory of the remembered runs.
func Listing(all []Finding, evidence string) (listed []reports.SuiteFinding) {
	rows := rowsOf(all)
	for _, r := range rows {
		for _, f := range r {
			if f.Accepted != "" && !f.Ended() {
				f.State = reports.StateAccepted
			}
			f.Dir = f.show().Path(evidence)
		}
	}

	slices.SortStableFunc(rows, func(a, b row) int {
		urgency := slices.Index(statesByUrgency, a[0].State) - slices.Index(statesByUrgency, b[0].State)
		return cmp.Or(urgency, b[0].HitsTonight-a[0].HitsTonight, b[0].Hits-a[0].Hits)
	})
	for _, f := range slices.Concat(rows...) {
		listed = append(listed, f.SuiteFinding)
	}
	return listed
}
