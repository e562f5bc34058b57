package record

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/cmd/internal/tracking"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
)

// This file reads records of version 1, and the suite.json of the releases that wrote no record.

// backgroundV1 has the fields that a [Background] no longer has.
type backgroundV1 struct {
	Findings []tracking.FindingV1 `json:"findings"`
	// Accepted has the reasons by signature. Release e9c5298d had it in place of tickets.
	Accepted map[string]string `json:"accepted"`
}

// migrate completes an entry from its line of version 1. It also reads a line of version 2 right, because the line with
// the version may be damaged.
func (e *entry) migrate(line []byte) error {
	switch {
	case e.Plan != nil:
		e.Plan.renameCases()
		e.Plan.FormerDefaults = true
		e.Plan.AssumedServer = assumedServer(e.Plan.Name)
	case e.Attempt != nil:
		// Release e9c5298d named only the example of a repeat. The source that a migration gives it has that ID.
		e.Attempt.Source = cmp.Or(e.Attempt.Source, e.Attempt.Example)
	case e.Background != nil:
		var old struct{ Background backgroundV1 }
		if err := json.Unmarshal(line, &old); err != nil {
			return err
		}
		b := e.Background
		b.Rows = append(b.Rows, tracking.Migrate(old.Background.Findings)...)
		for _, signature := range slices.Sorted(maps.Keys(old.Background.Accepted)) {
			bug := history.KnownBug{About: old.Background.Accepted[signature], Signatures: []string{signature}}
			b.Tickets = append(b.Tickets, tracking.Ticket{KnownBug: bug})
		}
	}
	return nil
}

// renameCases gives the test cases of a stored plan their current names.
func (p *Plan) renameCases() {
	for i, stored := range p.Cases {
		p.Cases[i] = stored.WithCurrentName()
		if build, ok := p.Builds[stored.Class]; ok {
			delete(p.Builds, stored.Class)
			p.Builds[p.Cases[i].Class] = build
		}
	}
}

// assumedServer returns [Plan].AssumedServer for a job of version 1, whose outcomes need not name their servers.
func assumedServer(job string) string { return strings.TrimPrefix(job, SearchPrefix) }

// predatesRecords reports whether a result is from a release that wrote no record.
func predatesRecords(s reports.Suite) bool { return s.Version < 2 && s.Tested == nil }

// lacksJobOf reports whether a result is all that is left of the last job in the record's directory. Either the record
// is lost, or a release that wrote none has since searched there.
func (r Record) lacksJobOf(s reports.Suite) bool {
	return len(r.Jobs) == 0 || predatesRecords(s) && !r.Merged && s.Started.After(r.Jobs[0].Started)
}

// importSuite gives the record the job in dir whose result is s, in place of any other. damaged says that the directory
// has a record that could not be read whole.
func (r *Record) importSuite(dir string, s reports.Suite, damaged bool) (err error) {
	if len(r.Jobs) > 0 {
		*r = Record{}
	}

	j := Job{State: Running, Elapsed: s.Elapsed}
	j.Plan = Plan{
		Kind: Suite, Name: s.Name, Started: s.Started, Shard: s.Part, Shards: min(s.Parts, maxShards),
		Tested: s.Tested, Earlier: s.OtherDirs, Imported: true, AssumedServer: assumedServer(s.Name),
		FormerDefaults: s.Version < reports.SuiteVersion,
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

	// With a record, a job writes its final suite.json before it reports. Without one, that file proves that it did.
	r.Reported = s.Done && predatesRecords(s) && !damaged
	if r.Reported && j.Kind == Search { // it has kept runs that it does not count
		j.Earlier, err = Subdirs(dir)
	}
	r.Jobs = append(r.Jobs, j)
	return err
}
