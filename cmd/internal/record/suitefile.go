package record

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/reports"
)

// This file reads attempts back from suite.json, which is a second copy of a record.

// SearchPrefix begins the name of a search.
const SearchPrefix = "search of "

// attemptOf returns an unplanned attempt with an outcome.
func (p Plan) attemptOf(o reports.Outcome) Attempt {
	a := Attempt{Role: Unplanned, Started: p.Started, Command: o.Command}
	if filepath.IsLocal(o.Dir) {
		a.Dir = o.Dir
	}
	a.End = &End{Outcome: o}
	signatures := strings.Fields(o.Signatures)
	if o.Class == FindingsClass && len(signatures) == 0 {
		signatures = []string{o.Name}
	}
	for _, signature := range signatures {
		a.End.Violations = append(a.End.Violations, Violation{Signature: signature, Why: o.Why})
	}
	return a
}

// restore adds the attempts that a result of this record has shown, and that the record has since lost.
func (r *Record) restore(shown reports.Suite) {
	j := &r.Jobs[len(r.Jobs)-1]
	known := dirsOf(r.Jobs)
	for _, o := range shown.Outcomes {
		if o.Dir == "" || known[o.Dir] || o.Status == reports.NotRun {
			continue
		}
		a := j.attemptOf(o)
		i := slices.IndexFunc(j.Cases, func(c reports.Outcome) bool { return c.Name == o.Name && c.Suite == o.Suite })
		switch {
		case i >= 0:
			a.Role = OfCase
			a.Case = i
		case j.Kind == Search:
			a.Role = OfSearch
		}
		j.add(a)
	}
}
