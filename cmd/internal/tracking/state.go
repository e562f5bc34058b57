package tracking

import (
	"fmt"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
)

// This file decides the state of a row.

// reopen lets a row that had ended begin again, if it has shown where no ticket expects it. Only reproducers stay.
func (n *Night) reopen(r row, fresh []*Run) {
	leader := r[0]
	later := slices.DeleteFunc(slices.Clone(fresh), func(run *Run) bool { return run.Started.Before(leader.Night) })
	if !leader.Ended() || len(later) == 0 {
		return
	}
	if leader.State == reports.StateFixed && allBefore(leader.FixedIn, later) {
		if n.anyUnaccepted(r, later) { // the claim may hold, but this job does not pass despite the bug
			leader.State = reports.StateOngoing
			leader.Settled = ""
		}
		return
	}

	if leader.State != reports.StateClosed {
		leader.Refuted = append(slices.Clip(leader.Refuted), leader.Settled)
	}
	leader.State = reports.StateReturned
	leader.Informed = nil
	leader.Runs = 0
	for _, f := range r {
		f.Hits = 0
		for _, hit := range slices.Backward(fresh) { // the old evidence may be gone
			if v, ok := hit.violation(f.Signature); ok {
				f.Example = hit.exampleOf(v)
			}
		}
	}
	leader.Sources = slices.DeleteFunc(leader.Sources, func(s Source) bool { return !s.Example.Measured || s.Unusable })
	for i := range leader.Sources {
		leader.Sources[i].forgetCleanRepeats()
	}
}

// allBefore reports whether some runs all have releases that lack a fix.
func allBefore(fixed []string, runs []*Run) bool {
	return len(fixed) > 0 && !slices.ContainsFunc(runs, func(run *Run) bool {
		_, affected := history.KnownBug{Fixed: fixed}.For(history.Test{Target: run.Server})
		return !affected
	})
}

// anyUnaccepted reports whether the job does not pass despite some violation of a row.
func (n *Night) anyUnaccepted(r row, hits []*Run) bool {
	return slices.ContainsFunc(hits, func(run *Run) bool {
		return slices.ContainsFunc(run.Violations, func(v Violation) bool {
			return r.has(v.Signature) && (run.Unacceptable || n.Reason(run.Server, v, run.Violations) == "")
		})
	})
}

// advance sets the state that a row has unless a ticket settles it.
func (n *Night) advance(leader *Finding) {
	const day = 20 * time.Hour
	informed := func(job string) bool { return slices.Contains(leader.Informed, job) }
	ranAgain := slices.ContainsFunc(n.Jobs, informed) && n.Started.After(leader.Night)
	nextNight := ranAgain || leader.Informed != nil && n.Started.Sub(leader.Night) > day

	switch {
	case leader.State == "":
		leader.State = reports.StateNew
	case leader.Ended():
	case len(leader.Sources) == 0:
		leader.State = reports.StateObsolete
		leader.Settled = fmt.Sprintf("obsolete: no job has tested %s for %d nights", leader.Target, MostUntested)
	case !slices.ContainsFunc(leader.Sources, Source.Unproven):
		leader.State = reports.StateClosed
		leader.Settled = ""
	case nextNight && !leader.Unreported:
		leader.State = reports.StateOngoing
	}

	if leader.State == reports.StateOngoing || leader.Ended() {
		leader.Informed = nil
	} else {
		leader.Informed = distinct(slices.Concat(leader.Informed, n.Jobs))
	}
	if !leader.Foreign && n.Started.After(leader.Night) {
		leader.Night = n.Started
	}
}

// applyTicket accepts or settles a row, as its ticket says. A job without one leaves the rows of others as they are.
func (n *Night) applyTicket(r row, hits, fresh []*Run) {
	leader := r[0]
	t, ok := n.ticketOfRow(r)
	if ok || !leader.Foreign {
		leader.Accepted = ""
	}

	claims := t.claims(leader.Refuted)
	switch {
	case claims && len(fresh) > 0 && !allBefore(t.Fixed, fresh):
		leader.State = reports.StateReturned
		leader.Informed = n.Jobs
		leader.Refuted = append(slices.Clip(leader.Refuted), t.Claim)
		leader.Settled = t.Claim
	case claims && !n.anyUnaccepted(r, fresh) && (leader.State != t.Settles || leader.Settled != t.Claim):
		leader.State = t.Settles
		leader.Settled = t.Claim
		leader.FixedIn = t.Fixed
		leader.Watched = 0
	case ok && t.Settles == "" && !n.anyUnaccepted(r, hits) && n.acceptsAll(r):
		leader.Accepted = t.About
		if leader.State == reports.StateFixed { // the ticket has replaced the claim
			leader.State = reports.StateOngoing
			leader.Settled = ""
		}
	}

	ownNight := func(s Source) bool { return s.Job == "" || slices.Contains(n.Jobs, s.Job) }
	if leader.State == reports.StateFixed && (len(leader.Sources) == 0 || slices.ContainsFunc(leader.Sources, ownNight)) {
		leader.Watched++
	}
}

// acceptsAll reports whether tickets accept a row in every server that may still have it.
func (n *Night) acceptsAll(r row) bool {
	return !slices.ContainsFunc(r[0].Sources, func(s Source) bool {
		return s.Unproven() && !slices.ContainsFunc(r, func(f *Finding) bool {
			return n.Reason(s.Server, Violation{Signature: f.Signature, Formerly: f.Formerly}, nil) != ""
		})
	})
}

// report makes sure that some night fails for each hit, even if the night of that hit was killed.
func (n *Night) report(leader *Finding, fresh []*Run) {
	settled := leader.State == reports.StateFixed || leader.State == reports.StateObsolete
	counts := leader.Accepted == "" && !settled
	leader.Recovered = leader.Unreported && counts && n.Reports
	leader.Unreported = counts && (leader.Unreported || len(fresh) > 0) && !n.Done
	leader.Foreign = leader.Foreign && !leader.Recovered
}
