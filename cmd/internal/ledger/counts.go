package ledger

import (
	"maps"
	"slices"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
)

// Counts has tables of counts by name.
type Counts map[string]map[string]int

// tables returns the maps of the ledger whose counts add up in a merge. They are not copies, and must not be nil.
func (l *Ledger) tables() Counts {
	all := Counts{}
	for during, points := range l.Inside {
		for point, counts := range points {
			all["inside "+during+" "+point] = counts
		}
	}
	return all
}

// addExcess adds the amounts by which the counts of more exceed those of less, which may be nil.
func (c Counts) addExcess(more, less Counts) {
	for table, counts := range more {
		for name, n := range counts {
			excess := n - less[table][name]
			if excess <= 0 {
				continue
			}
			if c[table] == nil {
				c[table] = map[string]int{}
			}
			c[table][name] += excess
		}
	}
}

// larger returns the larger of each two counts. It returns nil, which means unknown, if a or b is nil.
func larger(a, b Counts) Counts {
	if a == nil || b == nil {
		return nil
	}
	c := Counts{}
	c.addExcess(a, nil)
	c.addExcess(b, c)
	return c
}

// RecordFor records a run, and credits its counts to a search, whose Added must not be nil.
func (l *Ledger) RecordFor(s *Search, h *history.History, summary reports.Summary) {
	l.Record(h, summary)

	// The growth of l would not do, because it includes the old counts of renamed failpoints.
	alone := New(l.Target)
	alone.Record(h, summary)
	s.Added.addExcess(alone.tables(), nil)
}

// mergeCounts gives each ledger what it lacks of the other's searches, and takes the larger of the two sums. Where it
// is not known what a search added, a sum is too small but never too large. It must precede the merge of the searches.
func (l *Ledger) mergeCounts(other *Ledger) {
	sums := larger(l.countsWith(other.Searches), other.countsWith(l.Searches))
	l.Inside.Merge(other.Inside) // this creates the missing tables
	for table, counts := range l.tables() {
		maps.Copy(counts, sums[table])
	}
}

// countsWith returns the ledger's counts, plus what some searches have added and it certainly lacks.
func (l *Ledger) countsWith(searches []Search) Counts {
	sums := Counts{}
	sums.addExcess(l.tables(), nil)
	for _, s := range searches {
		i, found := l.findSearch(s)
		mayBeForgotten := i == 0 && len(l.Searches) >= maxSearches
		switch {
		case found && l.Searches[i].Added != nil:
			sums.addExcess(s.Added, l.Searches[i].Added)
		case !found && !mayBeForgotten:
			sums.addExcess(s.Added, nil)
		}
	}
	return sums
}

// forgetAdded keeps Added only for the latest searches. The counts of the ledger still include the others.
func (l *Ledger) forgetAdded() {
	size := 0
	for i, s := range slices.Backward(l.Searches) {
		for _, counts := range s.Added {
			size += len(counts)
		}
		if size > maxAdded {
			l.Searches[i].Added = nil
		}
	}
}
