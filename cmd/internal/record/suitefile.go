package record

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/reports"
)

// This file reads attempts back from suite.json: all that earlier releases wrote, and a second copy of a record.

// SearchPrefix begins the name of a search.
const SearchPrefix = "search of "

// importSuite adds the job whose result is s.
func (r *Record) importSuite(s reports.Suite) {
	j := Job{State: Running, Took: s.Took}
	j.Plan = Plan{
		Kind: Suite, Name: s.Name, Started: s.Started, Shard: s.Part, Shards: min(s.Parts, maxShards),
		Tested: s.Tested, Earlier: s.OtherDirs, Imported: true,
	}
	isRuns := func(o reports.Outcome) bool { return o.Class == RunsClass }
	if strings.HasPrefix(s.Name, SearchPrefix) && slices.ContainsFunc(s.Outcomes, isRuns) {
		j.Kind = Search
	}
	if s.Done {
		j.State = Finished
	}

	for _, o := range s.Outcomes {
		a := j.attemptOf(o)
		switch {
		case o.Part:
			if o.Status != reports.NotRun && !slices.Contains(r.Problems, o) {
				r.Problems = append(r.Problems, o)
			}
			continue
		case o.Class == unplannedClass, o.Class == FindingsClass:
		case j.Kind == Suite || isRuns(o):
			a.Role = OfCase
			a.Case = len(j.Cases)
			j.Cases = append(j.Cases, o)
		}
		j.add(a)
	}
	r.Jobs = append(r.Jobs, j)
	// This release writes its final suite.json before it reports, so only an earlier one's proves that it did.
	r.Reported = s.Done && s.Tested == nil
}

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
