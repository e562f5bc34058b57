package tracking

import (
	"fmt"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/reports/story"
)

// A Night is what the runs of one record say about findings.
type Night struct {
	Known
	Started time.Time
	// Reports says that it has a final result. A shard leaves that to its merge. Done says that it has finished.
	Reports, Done bool
	// Jobs names its suites and searches.
	Jobs      []string
	Runs      []Run
	Obstacles []Obstacle

	hits map[findingKey][]Hit
}

type findingKey struct{ target, signature string }

// Track returns the rows as they stand after the night, except for those that nothing concerns any more.
func (n Night) Track() (rows Rows) {
	n.Runs = slices.Clone(n.Runs)
	slices.SortStableFunc(n.Runs, func(a, b Run) int { return a.Started.Compare(b.Started) })
	found := n.index()

	for _, r := range n.group(n.renamed(found), found) {
		n.begin(&r)

		// Only the findings that show again have returned.
		for _, part := range split(r, func(f Finding) bool { return r.State.gone() && r.isHit(f) }) {
			if part.Active() || part.Changed || len(n.hitsOf(part)) > 0 {
				n.update(&part)
				rows = append(rows, part)
			}
		}
	}
	return rows
}

// index sets hits, and returns a new row for each signature of the night.
func (n *Night) index() (found Rows) {
	n.hits = map[findingKey][]Hit{}
	places := map[findingKey]int{}
	for i := range n.Runs {
		run := &n.Runs[i]
		for _, v := range run.Violations {
			h := Hit{Run: run, Violation: v, Fails: run.Unacceptable || n.Reason(run.Server, v, run.Violations...) == ""}
			key := findingKey{TargetOf(run.Server), v.Signature}
			earlier := n.hits[key]
			if earlier == nil {
				f := Finding{Signature: v.Signature, Formerly: v.Formerly, First: h.sighting(), Example: run.exampleOf(v)}
				places[key] = len(found)
				found = append(found, Row{Target: key.target, State: New, Findings: []Finding{f}})
			}
			if f := &found[places[key]].Findings[0]; run.Dir != "" && byClarity(run.exampleOf(v), f.Example) < 0 {
				f.Example = run.exampleOf(v)
			}

			// A try has other faults and another rate, so it counts only if it shows what no run has shown.
			firstToFail := h.Fails && !slices.ContainsFunc(earlier, Hit.fails)
			if run.Kind != Try || earlier == nil || firstToFail {
				n.hits[key] = append(earlier, h)
			}
		}
	}
	return found
}

// hitsOf returns the night's hits of a row.
func (n *Night) hitsOf(r Row) (hits []Hit) {
	for _, f := range r.Findings {
		hits = append(hits, n.hits[findingKey{r.Target, f.Signature}]...)
	}
	return hits
}

// begin applies the events that come before the night's hits.
func (n *Night) begin(r *Row) {
	const day = 20 * time.Hour
	informed := func(job string) bool { return slices.Contains(r.Informed, job) }
	ranAgain := slices.ContainsFunc(n.Jobs, informed) && n.Started.After(r.Night)
	dayHasPassed := r.Informed != nil && n.Started.Sub(r.Night) > day
	if (ranAgain || dayHasPassed) && !r.isUnreported() {
		r.apply(nextNight)
	}

	if len(r.Sources) == 0 && r.State == New {
		n.noteChange(r)
	}
	for i, f := range r.Findings {
		r.Findings[i].Tonight = n.hits[findingKey{r.Target, f.Signature}]
	}
	if isNew := func(f Finding) bool { return f.Last.At.IsZero() }; slices.ContainsFunc(r.Findings, isNew) {
		r.apply(newSignature)
		r.Changed = true
		r.Informed = nil
		r.putFirst(isNew)
	}

	t := n.speaksFor(*r, r.Findings[0])
	failsBeforeTheFix := slices.ContainsFunc(n.hitsOf(*r), func(h Hit) bool { return h.Fails && t.lacksFix(h.Run.Server) })
	if t.isClaim() && !failsBeforeTheFix && (r.apply(claim) || t.Claim != r.Claim.Claim) {
		r.Claim = t
		r.Watched = 0
	}

	isNewClaim := t.isClaim() && !slices.Contains(r.Listed, t.Claim)
	for i, f := range r.Findings {
		r.Findings[i].Unreported = f.Unreported && !isNewClaim // a person has seen it
		for _, t := range n.ticketsOf(*r, f) {
			r.Listed = distinct(r.Listed, []string{t.name()})
		}
	}
}

// putFirst moves some findings to the front of the row.
func (r *Row) putFirst(chosen func(Finding) bool) {
	others := slices.DeleteFunc(slices.Clone(r.Findings), chosen)
	r.Findings = append(slices.DeleteFunc(r.Findings, func(f Finding) bool { return !chosen(f) }), others...)
}

// isHit reports whether a finding has a fresh hit, other than in a release that lacks the row's fix.
func (r Row) isHit(f Finding) bool {
	return slices.ContainsFunc(f.fresh(), func(h Hit) bool {
		return r.State != Settled || !r.Claim.lacksFix(h.Run.Server)
	})
}

// maxCounted limits [Finding].Counted.
const maxCounted = 20

// fresh returns the hits of tonight that no earlier record has added.
func (f Finding) fresh() []Hit {
	return slices.DeleteFunc(slices.Clone(f.Tonight), func(h Hit) bool {
		forgotten := len(f.Counted) == maxCounted && h.Run.Started.Before(f.Counted[0])
		return forgotten || slices.ContainsFunc(f.Counted, h.Run.Started.Equal)
	})
}

// update adds the night's runs to a row.
func (n *Night) update(r *Row) {
	if slices.ContainsFunc(r.Findings, r.isHit) && r.apply(hit) {
		n.reopen(r)
	}
	failsAgain := func(f Finding) bool { return slices.ContainsFunc(f.fresh(), Hit.fails) }
	if slices.ContainsFunc(r.Findings, failsAgain) && r.apply(unaccepted) {
		r.Claim = Ticket{}
	}

	fresh := map[*Run]bool{}
	for _, f := range r.Findings {
		for _, h := range f.fresh() {
			fresh[h.Run] = true
		}
	}
	runs, clean := n.updateSources(r, fresh)
	isDue := slices.ContainsFunc(r.Sources, func(s Source) bool { return s.Due })
	r.OtherJobs = len(n.hitsOf(*r)) == 0 && !isDue && !r.Changed

	n.applyTickets(r)
	for i := range r.Findings {
		n.report(r, &r.Findings[i])
	}
	if !r.OtherJobs {
		r.Hits += len(fresh)
		n.count(r, max(runs, len(fresh)), len(fresh) > 0)
		r.estimate(clean)
	}
	n.end(r)
}

// reopen lets a row begin again after a hit. Only its reproducers stay, because its other evidence may be gone.
func (n *Night) reopen(r *Row) {
	r.Sources = slices.DeleteFunc(r.Sources, func(s Source) bool { return !s.Example.Measured || s.Unusable })
	for i, f := range r.Findings {
		if hits := f.fresh(); len(hits) > 0 {
			r.Findings[i].Example = hits[0].Run.exampleOf(hits[0].Violation)
		}
	}
	if r.State != Returned {
		return
	}

	r.Change = ""
	n.noteChange(r)
	r.Informed = nil
	r.Runs = 0
	r.Hits = 0
	r.ReturnedAt = n.Started
	for i := range r.Sources {
		r.Sources[i].forgetCleanRepeats()
	}
	r.Outdated = r.Listed
	r.MoreOutdated = false
	for i := range r.Findings {
		r.Findings[i].Hits = 0
	}
}

// applyTickets notes which ticket accepts a row. A job without one leaves the rows of other jobs as they are.
func (n *Night) applyTickets(r *Row) {
	t := n.speaksFor(*r, r.Findings[0])
	if t.name() == "" && r.OtherJobs {
		return
	}

	accepted := !t.isClaim() && !slices.ContainsFunc(n.hitsOf(*r), Hit.fails)
	for _, f := range r.Findings {
		for _, s := range r.Sources { // it must be accepted in every server that may still have it
			covers := func(t Ticket) bool { return t.mayCover(s.Server) }
			accepted = accepted && (s.IsClean() || slices.ContainsFunc(r.applicable(n.ticketsOf(*r, f)), covers))
		}
	}

	r.Accepted = ""
	r.Extensions = nil
	if accepted {
		r.Accepted = t.About
	}
	if r.Accepted == "" {
		r.Extensions = n.extensions(*r)
	}
}

// report makes sure that some night fails for each hit, even if the night of that hit was killed.
func (n *Night) report(r *Row, f *Finding) {
	f.Unreported = f.Unreported && r.Accepted == ""
	f.Recovered = f.Unreported && n.Reports
	f.Unreported = !n.Done && (f.Unreported || slices.ContainsFunc(f.fresh(), Hit.fails))
	r.Changed = r.Changed || f.Recovered
	r.OtherJobs = r.OtherJobs && !f.Recovered
}

// count adds the night to the totals of a row. The worst finding that has shown tonight gives the row its title.
func (n *Night) count(r *Row, runs int, wasHit bool) {
	r.Runs += runs
	r.RunsSinceHit += runs
	if wasHit {
		r.RunsSinceHit = 0
	}
	if n.Started.After(r.Night) {
		r.Night = n.Started
	}
	r.Unchecked = unchecked(n.hitsOf(*r))

	for i := range r.Findings {
		r.Findings[i].count()
	}
	slices.SortStableFunc(r.Findings, func(a, b Finding) int {
		_, rankOfA := story.Title(a.Signature)
		_, rankOfB := story.Title(b.Signature)
		return rankOfA - rankOfB
	})
	r.putFirst(func(f Finding) bool { return f.HitsTonight > 0 })
}

func (f *Finding) count() {
	counted := slices.Clone(f.Counted)
	for _, h := range f.fresh() {
		f.Hits++
		f.Formerly = h.Violation.Formerly
		counted = append(counted, h.Run.Started)
		if h.Run.Started.Before(f.First.At) {
			f.First = h.sighting()
		}
		if !h.Run.Started.Before(f.Last.At) {
			f.Last = h.sighting()
		}
	}

	slices.SortFunc(counted, time.Time.Compare)
	f.Counted = counted[max(0, len(counted)-maxCounted):]
	f.HitsTonight = len(f.Tonight)
}

// unchecked says how much the checkers left out in the runs that passed despite a finding.
func unchecked(hits []Hit) string {
	var checkers []string
	stopped := map[*Run]bool{}
	calls := 0
	for _, h := range hits {
		if len(h.Run.Stopped) > 0 && !stopped[h.Run] {
			stopped[h.Run] = true
			calls += h.Run.Calls
			checkers = distinct(checkers, h.Run.Stopped)
		}
	}
	if len(stopped) == 0 {
		return ""
	}
	return fmt.Sprintf("In %s, it made %s (%s) stop early, which left up to %s unchecked.",
		prose.Count(len(stopped), "invalid run"), prose.Count(len(checkers), "checker"), prose.List(checkers),
		prose.Count(calls, "call"))
}

// end applies the events that follow from the night's clean runs, and notes that its jobs have run.
func (n *Night) end(r *Row) {
	notClean := slices.DeleteFunc(slices.Clone(r.Sources), Source.IsClean)
	switch {
	case len(r.Sources) > 0 && len(notClean) == 0 && r.apply(ruledOut):
		r.Claim = Ticket{}
		r.putFirst(func(f Finding) bool { return f.Signature == r.Sources[0].Example.Signature })
	case !slices.ContainsFunc(notClean, func(s Source) bool { return !s.isQuiet() }):
		r.apply(quiet)
	}
	r.OtherJobs = r.OtherJobs && !r.Changed // some night must say so

	if r.State == New || r.State == Returned {
		r.Informed = distinct(r.Informed, n.Jobs)
	} else {
		r.Informed = nil
	}

	if r.isWatched() && (len(r.Sources) == 0 || slices.ContainsFunc(r.Sources, n.owns)) {
		r.Watched++
	}
}
