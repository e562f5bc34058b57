package tracking

import (
	"cmp"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/reports"
)

// This file adds the runs of a night to the sources of a row.

// updateSources adds the runs of the night to the sources of a row, in order. fresh has the hits that are not counted
// yet. It returns how many runs could have shown the row, and how many clean repeats the row has gained.
func (n *Night) updateSources(r *Row, fresh map[*Run]bool) (runs, clean int) {
	for i := range n.Runs {
		run := &n.Runs[i]
		if s, _ := r.sourceOf(run); s == nil && fresh[run] {
			r.Sources = append(r.Sources, Source{ID: run.ID, Job: run.Job, Class: run.Class, Example: r.exampleIn(run)})
			r.Changed = true // it may be another bug, which the row's ticket would hide
		}
	}
	for i := range r.Sources {
		s := &r.Sources[i]
		if s.RepeatHits > 0 { // its rate may be borrowed or migrated
			s.Series = max(1, s.Series)
		}
		n.assign(s)
	}
	for i := range n.Runs {
		run := &n.Runs[i]
		if s, sought := r.sourceOf(run); sought && s != nil && !fresh[run] && n.hasOtherSettings(*s, run) {
			s.OtherSettings = true
			s.Blocked = "no test case has the settings with which the server showed it"
			continue
		}
		r.addRun(run, fresh[run])
	}

	for i := range r.Sources {
		s := &r.Sources[i]
		if s.Confirmed {
			s.Series++
		}
		switch {
		case s.Hit: // the night's clean repeats are misses, and lower the rate
			s.Clean = 0
			s.Quiet = 0
		case s.abnormal:
			s.forgetCleanRepeats()
		case s.runs > 0:
			s.Quiet++
		}
		n.addObstacles(s, *r)
		r.SeenOn = distinct(r.SeenOn, []string{s.Server})
		runs += s.runs
		clean += min(s.Clean, s.clean)
	}
	return runs, clean
}

// owns reports whether a source belongs to one of the night's jobs.
func (n *Night) owns(s Source) bool { return s.Job == "" || slices.Contains(n.Jobs, s.Job) }

// assign decides whether tonight's job may repeat a source. It stands in for another job only if it tests the very same
// server, or if that job has stopped.
func (n *Night) assign(s *Source) {
	s.Due = n.owns(*s)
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

// hasOtherSettings reports whether a repeat is made by a stand-in whose server differs from that of a source in more
// than its version. A clean repeat then says nothing. Only an edit of the very test case can be the fix, and searches
// have no names that would tell them apart.
func (n *Night) hasOtherSettings(s Source, repeat *Run) bool {
	settings := func(deployment string) string {
		_, rest, _ := strings.Cut(deployment, " ")
		return rest
	}
	isOwnTestCase := repeat.Job == s.Job && repeat.Class == s.Class && s.Class != SearchClass
	return !isOwnTestCase && s.Deployment != "" && slices.ContainsFunc(n.Runs, func(run Run) bool {
		isStandIn := run.Kind == Planned && run.Job == repeat.Job && run.Class == repeat.Class
		return isStandIn && run.Deployment != "" && settings(run.Deployment) != settings(s.Deployment)
	})
}

// addRun adds a run to the source that it is for, or else to that of its test case.
func (r *Row) addRun(run *Run, isHit bool) {
	s, sought := r.sourceOf(run)
	if s == nil || !isHit && !run.Started.After(s.Until) {
		return
	}
	if run.Started.After(s.Until) {
		s.Until = run.Started
	}
	if isHit {
		s.addHit(run, *r)
	}

	switch {
	case sought && run.Kind == Try:
		s.addTry(run, *r)
	case sought && run.Of == s.Example.ID:
		s.addRepeat(run, *r, isHit)
	case isHit, run.Kind == Planned && run.Judged:
		s.runs++
		s.Runs++
		if isHit {
			s.Hits++
		}
	}

	if s.spare != nil && s.spare.ID != s.Example.ID && s.isStale(s.spare) {
		s.Apart = s.Apart || s.Example.Measured
		s.choose(r.exampleIn(s.spare))
	}
	r.lend()
}

func (s *Source) addHit(run *Run, r Row) {
	s.Hit = true
	s.Server = run.Server
	s.Build = run.Build
	s.CleanOn = ""
	for _, v := range run.Violations {
		if r.has(v.Signature) {
			s.Signatures = distinct(s.Signatures, []string{v.Signature})
		}
	}
	if run.Kind != Planned {
		return
	}

	s.Deployment = run.Deployment
	if run.Dir != "" && s.spare == nil {
		s.spare = run
	}
}

func (s *Source) addRepeat(run *Run, r Row, isHit bool) {
	s.Job = cmp.Or(s.Job, run.Job)
	s.Unusable = false
	s.abnormal = s.abnormal || run.Abnormal
	isClean := slices.Contains(run.RuledOut, s.Example.Signature) && !r.showsIn(run)
	if !isHit && !isClean { // it is no miss either
		s.Blocked = run.Inconclusive
		return
	}

	s.runs++
	s.Repeats++
	s.Blocked = ""
	if isHit {
		s.RepeatHits++
		s.Misses = 0
		s.Confirmed = true
		if v, ok := run.violation(s.Example.Signature); ok {
			s.Example.Conditions = fewerFaults(s.Example.Conditions, v.Conditions)
		}
		return
	}

	sameBuild := run.Build != "" && run.Build == s.Build
	if s.SameBuild && !sameBuild { // the earlier ones were misses, and lower the rate
		s.Clean = 0
	}
	s.SameBuild = sameBuild
	s.Misses++
	s.Clean++
	s.CleanOn = run.Server
	if sameBuild {
		s.Blocked = "the server and its settings are the same as when it showed, so clean repeats prove no fix"
	} else {
		s.clean++
	}
}

// addTry makes a shrunk run the example, with the rate of its fresh tries.
func (s *Source) addTry(run *Run, r Row) {
	s.Example.Shrunk = s.Example.Shrunk || run.Shrinks != ""
	if run.Rate.Hits == 0 || run.Dir == "" || len(run.Violations) == 0 {
		return
	}

	e := run.exampleOf(run.Violations[0])
	if r.showsIn(run) {
		e = r.exampleIn(run)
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
}

// lend gives a reproducer to the sources whose own examples have never shown the bug again. Its rate holds only for the
// deployment that measured it. If a borrower shows the bug while the reproducer does not, it gets its own example.
func (r *Row) lend() {
	k := slices.IndexFunc(r.Sources, func(s Source) bool { return s.Example.Measured && s.RepeatHits > 0 && !s.Unusable })
	if k < 0 {
		return
	}

	lender := r.Sources[k]
	for i := range r.Sources {
		s := &r.Sources[i]
		if s.RepeatHits > 0 || s.Apart || s.Example.Measured {
			continue
		}
		s.choose(lender.Example)
		if s.Deployment != "" && s.Deployment == lender.Deployment {
			s.Repeats = lender.Rate().Tries
			s.RepeatHits = lender.Rate().Hits
		}
	}
}

// addObstacles notes why the night has not repeated a source.
func (n *Night) addObstacles(s *Source, r Row) {
	untested := s.OtherSettings
	for _, o := range n.Obstacles {
		if o.Source == s.ID && o.Target == r.Target && r.has(o.Signature) {
			s.Blocked = cmp.Or(s.Blocked, o.Why)
			s.Unusable = s.Unusable || o.Cause == Unusable
			untested = untested || o.Cause == Untested
		}
	}
	if untested {
		s.Untested++
	} else if s.Due && slices.ContainsFunc(n.Runs, func(run Run) bool { return TargetOf(run.Server) == r.Target }) {
		s.Untested = 0
	}
}

// cleanRepeats returns how many clean repeats the row has, and how many close it. Both are 0 if a source has no rate.
func (r Row) cleanRepeats() (clean, needed int) {
	for _, s := range r.Sources {
		if s.Needed() == 0 {
			return 0, 0
		}
		if !s.SameBuild {
			clean += min(s.Clean, s.Needed())
		}
		needed += s.Needed()
	}
	return clean, needed
}

// estimate sets NightsLeft, at the pace of a night that had some clean repeats.
func (r *Row) estimate(cleanTonight int) {
	r.NightsLeft = 0
	if clean, needed := r.cleanRepeats(); cleanTonight > 0 {
		r.NightsLeft = (needed - clean + cleanTonight - 1) / cleanTonight
	}
}

// fewerFaults returns the conditions that are easier to repeat, of two runs that showed a finding. Either may be nil.
func fewerFaults(a, b *reports.Conditions) *reports.Conditions {
	if a == nil || b != nil && len(b.Faults) < len(a.Faults) {
		return b
	}
	return a
}
