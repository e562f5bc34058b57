package tracking

import (
	"cmp"
	"slices"

	"github.com/sunder-dev/sunder/reports"
)

// This file adds the runs of a night to the sources of a row.

// sources is the state of a row's sources during a night.
type sources struct {
	row row
	// fresh has the hits that are not counted yet.
	fresh map[*Run]bool
	// spare has, by the ID of a source, a hit of tonight that can replace its example.
	spare map[string]*Run
	// runs counts the runs that could have shown the row, and clean the repeats that have brought it closer to its end.
	runs  int
	clean map[string]int
}

// updateSources adds the runs of the night to the sources of a row, in order. It returns how many runs could have
// shown the row, and how many clean repeats it has gained.
func (n *Night) updateSources(r row, fresh []*Run) (runs, clean int) {
	leader := r[0]
	all := sources{row: r, fresh: map[*Run]bool{}, spare: map[string]*Run{}, clean: map[string]int{}}
	for _, hit := range fresh {
		all.fresh[hit] = true
		if s, _ := r.sourceOf(hit); s == nil {
			added := Source{ID: hit.ID, Job: hit.Job, Class: hit.Class, Example: r.exampleIn(hit)}
			leader.Sources = append(leader.Sources, added)
		}
	}
	for i := range leader.Sources {
		n.claim(&leader.Sources[i])
	}
	for i := range n.Runs {
		all.add(&n.Runs[i])
	}

	for i := range leader.Sources {
		s := &leader.Sources[i]
		if s.Hit { // the night's clean repeats are misses
			s.setRate()
		}
		if s.Hit || s.Troubled {
			s.Clean = 0
		}
		clean += min(s.Clean, all.clean[s.ID])
		n.addObstacles(s, r)
	}
	leader.Sources = slices.DeleteFunc(leader.Sources, func(s Source) bool { return s.Untested >= MostUntested })
	return all.runs, clean
}

// claim decides whether tonight's job may repeat a source. It stands in for another job only if it tests the very same
// server, or if that job has stopped.
func (n *Night) claim(s *Source) {
	s.Due = s.Job == "" || slices.Contains(n.Jobs, s.Job)
	for i := 0; i < len(n.Runs) && !s.Due && s.Deployment != ""; i++ {
		if run := &n.Runs[i]; run.Kind == Planned && run.Deployment == s.Deployment {
			s.Due = true
			s.StandIn = run.Class
		}
	}
	if s.Due {
		s.Blocked = ""
	}
}

// add adds a run to the source that it is for, or else to that of its test case.
func (all *sources) add(run *Run) {
	s, sought := all.row.sourceOf(run)
	hit := all.fresh[run]
	if s == nil || !hit && !run.Started.After(s.Until) {
		return
	}
	if run.Started.After(s.Until) {
		s.Until = run.Started
	}
	if hit {
		s.addHit(run, all.row)
	}

	switch {
	case sought && run.Kind == Try:
		all.addTry(s, run)
	case sought && run.Of == s.Example.ID:
		all.addRepeat(s, run, hit)
	case hit, run.Kind == Planned && run.Judged:
		all.addRun(s, run, hit)
	}
	if spare := all.spare[s.ID]; spare != nil && spare.ID != s.Example.ID && s.isStale() {
		s.Apart = s.Apart || s.Example.Measured
		s.choose(all.row.exampleIn(spare))
	}
	all.lend()
}

func (s *Source) addHit(run *Run, r row) {
	s.Hit = true
	s.Server = run.Server
	s.CleanOn = ""
	if run.Kind == Planned {
		s.Deployment = run.Deployment
	}
	for _, v := range run.Violations {
		if r.has(v.Signature) {
			s.Signatures = distinct(append(slices.Clone(s.Signatures), v.Signature))
		}
	}
}

// addRun adds a planned run, or a hit that was made for another purpose.
func (all *sources) addRun(s *Source, run *Run, hit bool) {
	all.runs++
	s.Runs++
	if !hit {
		return
	}
	s.Hits++
	if run.Kind == Planned && run.Dir != "" && all.spare[s.ID] == nil {
		all.spare[s.ID] = run
	}
}

func (all *sources) addRepeat(s *Source, run *Run, hit bool) {
	s.Job = cmp.Or(s.Job, run.Job)
	s.Unusable = false
	s.Troubled = s.Troubled || run.Troubled
	clean := slices.Contains(run.Lacks, s.Example.Signature) && !all.row.showsIn(run)
	if !hit && !clean { // it is no miss either
		s.Blocked = run.Blind
		return
	}

	all.runs++
	s.Repeats++
	s.Blocked = ""
	if hit {
		s.RepeatHits++
		s.Misses = 0
		s.Confirmed = true
		if v, ok := run.violation(s.Example.Signature); ok {
			s.Example.Had = fewerFaults(s.Example.Had, v.Had)
		}
		return
	}
	s.Misses++
	s.Clean++
	s.CleanOn = run.Server
	all.clean[s.ID]++
}

// addTry makes a reproducer the example. Repeats then need only undo what its fresh tries have shown.
func (all *sources) addTry(s *Source, run *Run) {
	s.Hits = max(s.Hits, 1)
	s.Runs = max(s.Runs, 1)
	s.Example.Shrunk = s.Example.Shrunk || run.Shrinks != ""
	if run.Rate.Hits == 0 || run.Dir == "" || len(run.Violations) == 0 {
		return
	}

	e := run.exampleOf(run.Violations[0])
	if all.row.showsIn(run) {
		e = all.row.exampleIn(run)
	}
	e.Signature = run.Shrinks
	e.Profile = s.Example.Profile
	e.Shrunk = true
	e.Measured = true
	s.choose(e)
	s.Repeats = run.Rate.Tries
	s.RepeatHits = run.Rate.Hits
	s.Hit = true
	s.Confirmed = true
	s.setRate()
}

// lend gives a reproducer to the sources whose own examples have never shown the bug again. If one of them then shows
// the bug while the reproducer does not, it gets an example of its own.
func (all *sources) lend() {
	leader := all.row[0]
	k := slices.IndexFunc(leader.Sources, func(s Source) bool { return s.Example.Measured && !s.Unusable })
	for i := range leader.Sources {
		if s := &leader.Sources[i]; k >= 0 && s.RepeatHits == 0 && !s.Apart {
			lender := leader.Sources[k]
			s.choose(lender.Example)
			s.RateHits = lender.RateHits
			s.RateRuns = lender.RateRuns
			s.forgetCleanRepeats()
		}
	}
}

// addObstacles notes why the night has not repeated a source.
func (n *Night) addObstacles(s *Source, r row) {
	untested := false
	for _, o := range n.Obstacles {
		if o.Source == s.ID && o.Target == r[0].Target && r.has(o.Signature) {
			s.Blocked = cmp.Or(s.Blocked, o.Why)
			s.Unusable = s.Unusable || o.Cause == Unusable
			untested = untested || o.Cause == Untested
		}
	}
	if untested {
		s.Untested++
	} else if s.Due && slices.ContainsFunc(n.Runs, func(run Run) bool { return TargetOf(run.Server) == r[0].Target }) {
		s.Untested = 0
	}
}

// fewerFaults returns the conditions that are easier to repeat, of two runs that showed a finding. Either may be nil.
func fewerFaults(a, b *reports.Conditions) *reports.Conditions {
	if a == nil || b != nil && len(b.Faults) < len(a.Faults) {
		return b
	}
	return a
}
