package record

import (
	"slices"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
)

// Accepted has, by signature, the reasons for the findings despite which a job passes.
type Accepted map[string]string

// An acceptance is all findings despite which a job passes.
type acceptance struct {
	always Accepted
	// limited are accepted only for their targets and versions.
	limited []history.KnownBug
}

func (b Background) acceptance() acceptance { return acceptance{b.Accepted, b.Limited} }
func (n Nights) acceptance() acceptance     { return acceptance{n.Accepted, n.Limited} }

// reason returns why a violation of a server is accepted, or "". It must be under its signature, or under all of its
// former ones, because some of those are common to many crashes.
func (reasons acceptance) reason(server string, v Violation) string {
	reasonFor := func(signature string) string {
		for _, b := range reasons.limited {
			if _, affected := b.For(history.Test{Target: server}); affected && b.Causes(signature) {
				return b.About
			}
		}
		return reasons.always[signature]
	}
	counts := func(signature string) bool { return reasonFor(signature) == "" }
	if counts(v.Signature) && len(v.Formerly) > 0 && !slices.ContainsFunc(v.Formerly, counts) {
		return reasonFor(v.Formerly[0])
	}
	return reasonFor(v.Signature)
}

// apply returns the end of a run as it counts. If all its violations are accepted, that is the end which it has
// without them, except that a checker may have stopped at one. The violations remain, so the run stays invalid.
func (reasons acceptance) apply(e End) End {
	counts := func(v Violation) bool { return reasons.reason(e.Server, v) == "" }
	if e.Status != reports.Failed || e.Excused == nil || slices.ContainsFunc(e.Violations, counts) {
		return e
	}

	rest := *e.Excused
	e.accepted = true
	missedOnlyThese := rest.Reason == checking.BugMissed // a planted bug
	if rest.Status == reports.Passed || rest.Reason == checking.StoppedAtFinding || missedOnlyThese {
		e.Status = reports.Passed
		e.Why = "Invalid, but accepted: " + e.Why
		return e
	}
	e.Status = rest.Status
	e.Reason = rest.Reason
	e.Exits = rest.Exits
	e.Why = "Apart from its accepted violations: " + rest.Why
	return e
}

// applyTo returns a job whose attempts of test cases have the ends that count. Those of a search depend on its base.
func (reasons acceptance) applyTo(j Job) Job {
	if len(reasons.always)+len(reasons.limited) == 0 {
		return j
	}
	j.Attempts = slices.Clone(j.Attempts)
	for i, a := range j.Attempts {
		if a.Role == OfCase && a.End != nil {
			j.Attempts[i].End = new(reasons.apply(*a.End))
		}
	}
	return j
}
