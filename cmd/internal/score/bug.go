package score

import (
	"cmp"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports/score"
)

// explain records whether the planted bug of a run was triggered, and which kinds of checkers found it.
func explain(run *score.Run, c score.Planned, results []checking.Result, h *history.History) {
	if c.Reports {
		triggered := firstTrigger(h, c.Bug) != history.Never
		run.Triggered = &triggered
		if run.Status == score.Found && !triggered { // something else has caused the violation
			run.Status = score.Alarm
			return
		}
	}

	test, _ := h.Test()
	mayBeOwn := func(f checking.Finding) bool { return !IsOtherCrash(c.Bug, f.Signature) }
	otherCrash := false
	for _, r := range checking.Counted(results) {
		switch {
		case r.Verdict != checking.Invalid || r.Unrelated(test):
		case !slices.ContainsFunc(r.Violations(h), mayBeOwn):
			otherCrash = true
		case r.Internal:
			run.RuleBroken = true
		default:
			run.ClientHarmed = true
		}
	}
	if otherCrash && !run.RuleBroken && !run.ClientHarmed {
		run.Status = score.Alarm
	}
}

// firstTrigger returns when a node first reported that a bug was triggered, or [history.Never].
func firstTrigger(h *history.History, bug string) time.Duration {
	for _, t := range h.Notes().LoggedSteps {
		if t.What.What == history.StepBugTriggered && t.What.Bug == bug {
			return t.At
		}
	}
	return history.Never
}

// listOtherBugs lists the violations in a run of a search that the planted bug cannot have caused, because of their
// kind or because they preceded its trigger. It returns the results with any other; without one, the bug was missed.
func (s scoreRecord) listOtherBugs(
	run *score.Run, p score.Planned, results []checking.Result, h *history.History,
) (explained []checking.Result) {
	const logDelay = 2 * time.Second // from a node's log into the history
	test, _ := h.Test()
	triggered := firstTrigger(h, p.Bug)
	for _, r := range results {
		for _, f := range r.Violations(h) {
			tooEarly := f.Repeats == 0 && cmp.Or(f.At, h.End()) < triggered-logDelay // a repeat may be later
			untriggered := p.Reports && (triggered == history.Never || tooEarly)
			if !untriggered && !r.Unrelated(test) && !IsOtherCrash(p.Bug, f.Signature) {
				explained = append(explained, r)
				continue
			}
			s.AddOtherBug(score.OtherBug{
				Profile: p.Profile, Bug: p.Bug, Seed: p.Seed, Signature: cmp.Or(f.Signature, r.Checker), Dir: run.Dir,
			})
			run.Status = score.Missed
			run.Checker = ""
		}
	}
	if run.Status == score.Missed && len(explained) > 0 {
		run.Status = score.Found
		run.Checker = explained[0].Checker
	}
	return explained
}
