package liveness

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checkutil"
	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// recovery checks that a cluster serves again within a time limit after the last fault is healed. If the target
// promises it, a healthy majority must also serve during faults, and each of its members every kind of call. On an
// overloaded machine, a slow recovery is Unknown instead of Invalid. A member that is stuck is Invalid if it ran.
type recovery struct{ checking.Options }

// recordingDelay is how late the controller may record that the members agreed, since it inspects their containers
// first.
const recordingDelay = 10 * time.Second

func (c recovery) Check(_ context.Context, h *history.History) checking.Result {
	notes := h.Notes()
	span, ok := notes.Phase(history.PhaseLoad)
	if !ok {
		return checking.Unknownf("the cluster never served, so there was nothing to recover: look at the node logs").
			Because(checking.NotServing)
	}
	firsts := successes(h, span.From)
	end := h.End()
	if p, ok := notes.Phase(history.PhaseRecover); ok {
		end = p.From
	}
	r := c.judgeRecovery(h, firsts, end)
	if r.Verdict == checking.Invalid && len(firsts) == 0 {
		r = checking.Unknownf("no call ever succeeded, so there was no service to recover: look at the node logs").
			Because(checkutil.OutageReason(h))
	}
	if doubt := excuse.For(h).Cause(excuse.AnyNode, excuse.OutsideFault); r.Verdict == checking.Invalid && doubt != "" {
		r = checking.Unknownf("%s, but %s", r.Why, prose.Quote(doubt)).Because(checking.NotServing)
	}
	recovered := r.Verdict == checking.Valid
	if len(firsts) > 0 {
		r = judgeStalls(h, r)
	}
	if recovered && r.Verdict != checking.Invalid {
		turns := judgeLeaderships(h, r)
		moreSerious := r.Reason == checking.TestedTooLittle && turns.Reason != r.Reason
		if turns.Verdict == checking.Invalid || r.Verdict == checking.Valid || moreSerious {
			r = turns
		}
	}
	return r
}

// lastHeal returns when the last fault was healed or, without faults, when the load began.
func lastHeal(notes *history.Notes) time.Duration {
	load, _ := notes.Phase(history.PhaseLoad)
	healed := load.From
	for _, f := range notes.Faults {
		healed = max(healed, f.Healed)
	}
	return healed
}

func (c recovery) judgeRecovery(h *history.History, firsts []firstSuccess, loadEnd time.Duration) checking.Result {
	notes, excuses := h.Notes(), excuse.For(h)
	for _, f := range notes.Faults {
		if f.Healed == history.Never {
			return checking.Unknownf("%s at %s was never healed, so recovery was not tested",
				prose.Quote(f.F), prose.Seconds(f.Began))
		}
	}
	whole := lastHeal(notes)
	if len(unexplainedExits(c.Options, h, excuses)) > 0 {
		return judgeExits(h, whole)
	}
	// The cluster as a whole must recover, and so must each member, from the faults and from each exit. The reason
	// for an exit is an item of its own.
	tally := checking.NewTally(1+len(notes.MembersAt(h.End()))+2*len(notes.Exits), "recovery check", excuses.Take())
	bound := excuse.RecoverWithin(notes)
	first := firstAfter(firsts, whole)
	final, served := checkutil.FinalPhase(notes)
	unless := func(doubt, why string) checking.Result {
		if doubt != "" {
			return checking.Unknownf("%s, but %s", why, doubt).Because(checking.TestedTooLittle)
		}
		outage := checking.Finding{Anomaly: checking.Anomaly{Name: checking.NoRecovery, Why: why}, From: whole, At: whole +
			bound}
		return checking.Result{Verdict: checking.Invalid, Why: why, Findings: []checking.Finding{outage}}
	}
	late := func(format string, args ...any) checking.Result {
		return unless(excuses.CauseDuring(excuse.Starved, whole, history.Never), fmt.Sprintf(format, args...))
	}
	dead := func(format string, args ...any) checking.Result {
		return unless(checkutil.NoCPU(h, whole), fmt.Sprintf(format, args...))
	}
	switch {
	case first == history.Never && loadEnd-whole >= bound:
		return dead(
			"the cluster does not serve: for %s after the last heal (%s), with no partition and all members up, no call "+
				"succeeded (--recover-timeout is %s)", prose.Seconds(loadEnd-whole), prose.Seconds(whole), bound)
	case first != history.Never && first-whole > bound:
		return late(
			"the cluster was slow to serve: the first call succeeded %s after the last heal (%s), with no partition and all "+
				"members up (--recover-timeout is %s)", prose.Seconds(first-whole), prose.Seconds(whole), bound)
	}
	if tried, done := changesSince(h, whole); first != history.Never && tried >= minCalls && !done {
		if loadEnd-whole < bound {
			return checking.Unknownf("after the last heal, reads succeeded but none of %s did; the load "+
				"ended %s after the heal, before the recovery timeout", prose.Count(tried, "write"),
				prose.Seconds(loadEnd-whole)).Because(checkutil.OutageReason(h))
		}
		return dead("the cluster accepts no writes: for %s after the last heal (%s), with no partition and all members "+
			"up, reads succeeded but none of %s did (--recover-timeout is %s)",
			prose.Seconds(loadEnd-whole), prose.Seconds(whole), prose.Count(tried, "write"), bound)
	}
	recovering, _ := notes.Phase(history.PhaseRecover)
	gaveUp := min(recovering.To, h.End())
	if _, triedFinalCalls := notes.Phase(history.PhaseFinal); triedFinalCalls {
		gaveUp = h.End()
	}
	for _, view := range h.ByWorkload() {
		if why := stuckLock(view, view.Notes(), final, bound); why != "" {
			return dead("%s", why)
		}
	}
	switch {
	case served && final.From-max(whole, recovering.From)-recordingDelay > bound:
		return late(
			"the cluster was slow to recover: its members agreed on a leader %s after the last heal (%s), with no partition "+
				"and all members up (--recover-timeout is %s)", prose.Seconds(final.From-whole),
			prose.Seconds(whole), bound)
	case !served && notes.Recovery == nil:
		return checking.Unknownf("the run ended before recovery was tested: let it finish").Because(checking.CutShort)
	case !served && gaveUp-whole < bound:
		return checking.Unknownf("the run ended %s after the last heal, before the recovery timeout",
			prose.Seconds(gaveUp-whole)).Because(checkutil.OutageReason(h))
	case !served && notes.Recovery.Advancing:
		return checking.Unknownf("a new member got no vote in time (%s), but %s", prose.Quote(notes.Recovery.Why),
			stillAdvancing).Because(checkutil.OutageReason(h))
	case !served:
		return dead(
			"the cluster does not recover: %s after the last heal (%s), with no partition and all members up, %s "+
				"(--recover-timeout is %s)", prose.Seconds(gaveUp-whole), prose.Seconds(whole), prose.Quote(notes.Recovery.Why),
			bound)
	case first == history.Never:
		return checking.Unknownf("no call succeeded after the last heal; the members agreed on a leader at %s",
			prose.Seconds(final.From)).Because(checkutil.OutageReason(h))
	}
	if notes.Test != nil && notes.Test.ExternalFaults {
		return tally.Passf("the cluster served at the end; external faults are not recorded")
	}
	if len(notes.Faults) == 0 {
		return tally.Passf("no fault was injected, and the first call succeeded after %s", prose.Seconds(first-whole))
	}
	return tally.Passf("after the last heal the first call succeeded within %s", prose.Seconds(first-whole))
}

// changesSince counts the writes that need a quorum and began at or after from. It also reports whether any of them
// succeeded, or was refused because of a mismatch. A conflict proves nothing: a database that cannot commit may report
// one for every transaction, and a true one has a winner. Calls that may have failed because another client holds a
// lease or a lock are not counted.
func changesSince(h *history.History, from time.Duration) (tried int, done bool) {
	notes := h.Notes()
	renewed := from
	for c := range h.Calls() {
		if renewed == from && c.Begin() >= from && c.F() == "keepalive" && c.Kind() == history.OK {
			// Earlier writes may have failed for want of a leader, and clients that renew a lease may try no more.
			renewed, tried = c.End(), 0
		}
		if c.Begin() < from || !needsQuorum(notes, c) || c.Err() == history.OverLimit {
			continue
		}
		if c.Begin() >= renewed && c.Err() != history.Taken && !byHolder(notes, c) {
			tried++
		}
		done = done || c.Kind() == history.OK || c.Err() == history.Mismatch
	}
	return tried, done
}

// stuckLock describes a lock or leadership that no client could acquire in the final phase, although all clients had
// released theirs and the recovery time had passed. It returns "" if there is none.
func stuckLock(h *history.History, notes *history.Notes, final history.Span, bound time.Duration) string {
	if notes.Last == nil || len(notes.Last.By) == 0 || final.To-final.From < bound {
		return ""
	}
	taken := make(map[string]int) // by key: the number of failed attempts, or -1 after a success
	for c := range h.Calls() {
		switch {
		case c.Begin() < final.From || taken[c.Key()] < 0:
		case c.Kind() == history.OK:
			taken[c.Key()] = -1
		default:
			taken[c.Key()]++
		}
	}
	for _, c := range notes.Last.Calls {
		if n := taken[c.Key]; n > 0 {
			return fmt.Sprintf("%s could not be acquired again: all clients had released it by %s, and none of %s to acquire "+
				"it succeeded in the next %s (--recover-timeout is %s)", prose.Quote(c.Key), prose.Seconds(final.From),
				prose.Count(n, "attempt"), prose.Seconds(final.To-final.From), bound)
		}
	}
	return ""
}

// firstSuccess is the earliest successful completion among the calls that began at or after began.
type firstSuccess struct{ began, succeeded time.Duration }

// successes returns a firstSuccess for the start of each successful call.
func successes(h *history.History, from time.Duration) (firsts []firstSuccess) {
	notes := h.Notes()
	for c := range h.Calls() {
		if c.Kind() == history.OK && c.End() >= from && !notes.Lasts(c.F()) {
			firsts = append(firsts, firstSuccess{c.Begin(), c.End()})
		}
	}
	for i := len(firsts) - 2; i >= 0; i-- {
		firsts[i].succeeded = min(firsts[i].succeeded, firsts[i+1].succeeded)
	}
	return firsts
}

// firstAfter returns the earliest successful completion among the calls that began at or after t.
func firstAfter(firsts []firstSuccess, t time.Duration) time.Duration {
	i, _ := slices.BinarySearchFunc(firsts, t, func(f firstSuccess, t time.Duration) int {
		return cmp.Compare(f.began, t)
	})
	if i == len(firsts) {
		return history.Never
	}
	return firsts[i].succeeded
}

// Starved explains why a run got too little CPU time. It returns "" if it got enough, or if that was not recorded.
func Starved(h *history.History) string { return excuse.For(h).Cause(excuse.AnyNode, excuse.Starved) }
