package record

import (
	"slices"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/internal/tracking"
	"github.com/sunder-dev/sunder/reports"
)

// Background is what a job is told besides its plan.
type Background struct {
	tracking.Known
	// OfSuite says that the suite's file has named the file of the tickets, so that they also apply to its merge.
	OfSuite bool `json:"of_suite,omitempty"`
	// Evidence is the directory of the remembered runs, relative to the record. It is empty if there is no memory.
	Evidence string   `json:"evidence,omitempty"`
	Warnings []string `json:"warnings,omitempty"`
}

// apply returns the end of an attempt as it counts. If all its violations are accepted, that is the end which it has
// without them, except that a checker may have stopped at one. The violations remain, so the run stays invalid.
func (b Background) apply(a Attempt, e End) End {
	for _, v := range e.KnownBugs {
		if b.Settles(e.Server, v) && !slices.Contains(e.Signatures(), v.Signature) {
			v.KnownBug = "" // it would call the violation tolerated
			e.Violations = append(slices.Clip(e.Violations), v)
			e.Status = reports.Failed
			e.Reason = ""
			e.Why = "The file of findings has settled " + v.Signature + ", but it is back. " + e.Why
		}
	}

	counts := func(v Violation) bool { return b.Reason(e.Server, v, e.Violations...) == "" }
	if e.Status != reports.Failed || e.Excused == nil || slices.ContainsFunc(e.Violations, counts) {
		return e
	}

	rest := *e.Excused
	e.accepted = true
	missedOnlyThese := rest.Reason == checking.BugMissed // a planted bug
	forgiven := rest.Status == reports.Passed || rest.Reason == checking.StoppedAtFinding || missedOnlyThese
	failedFast := slices.ContainsFunc(e.Violations, func(v Violation) bool {
		return v.Conditions != nil && v.Conditions.FailedFast
	})
	isTry := a.Role != OfCase && len(a.Sought) > 0 // it is meant to end at its hit
	switch {
	case !forgiven:
		e.Status = rest.Status
		e.Reason = rest.Reason
		e.Exits = rest.Exits
		e.Why = "Apart from its accepted violations: " + rest.Why
	case failedFast && !isTry:
		e.Status = reports.Unknown
		e.Reason = checking.StoppedAtFinding
		e.Why = "An accepted violation ended the load early, so the rest was not tested. Remedy: run without fail-fast"
	default:
		e.Status = reports.Passed
		e.Why = "Invalid, but accepted: " + e.Why
	}
	return e
}

// applyTo returns a job whose attempts of test cases have the ends that count. Those of a search depend on its base.
func (b Background) applyTo(j Job) Job {
	if len(b.Tickets) == 0 {
		return j
	}
	j.Attempts = slices.Clone(j.Attempts)
	for i, a := range j.Attempts {
		if a.Role == OfCase && a.End != nil {
			j.Attempts[i].End = new(b.apply(a, *a.End))
		}
	}
	return j
}
