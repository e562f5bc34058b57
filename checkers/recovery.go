package checkers

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// recovery checks that a cluster serves again after the faults: once the last fault is healed, the network is whole
// and all members are up, it must serve within a stated time. This is the one promise of liveness, because what a
// cluster can do during a fault depends on the fault. If the machine was too busy, a cluster that recovers too slowly
// is Unknown and not Invalid. One that never recovers is Invalid as long as its nodes got processor time.
type recovery struct{}

// DefaultRecoverWithin is how soon a whole cluster must serve, if a run does not say.
const DefaultRecoverWithin = 30 * time.Second

// recoveryBound returns how soon the cluster of a run must serve.
func recoveryBound(notes *history.Notes) time.Duration {
	if notes.Test != nil && notes.Test.RecoverWithin > 0 {
		return notes.Test.RecoverWithin
	}
	return DefaultRecoverWithin
}

// grace is how much later than the bound the controller may come to say that the members agreed within it: it looks
// at their containers in between.
const grace = 10 * time.Second

// KindAvailability attaches how well a run was served: an [Availability].
const KindAvailability = "availability"

// Availability is how well a run was served. Times that never came are left out.
type Availability struct {
	// Longest is the longest time under load without a call that succeeded, and From when it began.
	Longest time.Duration `json:"longest_ns"`
	From    time.Duration `json:"longest_from_ns"`
	// AfterFault is the time from a fault being in force until the next call succeeded, and AfterHeal that from a heal
	// until a call succeeded that began after it. NewLeader is the time from a fault being in force until a node claimed
	// a new term, if one did before the heal.
	AfterFault Spread `json:"after_fault"`
	AfterHeal  Spread `json:"after_heal"`
	NewLeader  Spread `json:"new_leader"`
}

// Spread is the median and the greatest of some times, and of how many.
type Spread struct {
	N      int           `json:"n"`
	Median time.Duration `json:"median_ns"`
	Most   time.Duration `json:"most_ns"`
	// MostFrom is when the longest of the periods began.
	MostFrom time.Duration `json:"most_from_ns,omitempty"`
}

func spreadOf(periods []stretch) Spread {
	if len(periods) == 0 {
		return Spread{}
	}
	slices.SortFunc(periods, func(a, b stretch) int { return cmp.Compare(a.to-a.from, b.to-b.from) })
	median, longest := periods[len(periods)/2], periods[len(periods)-1]
	return Spread{len(periods), median.to - median.from, longest.to - longest.from, longest.from}
}

// Check implements [Checker].
func (recovery) Check(_ context.Context, h *history.History) Result {
	notes := h.Notes()
	span, ok := notes.Phase(history.PhaseLoad)
	if !ok {
		return Result{Verdict: Unknown, Why: "the cluster never served, so that there was nothing to recover"}
	}
	served, firsts := successes(h, span.From)
	end := h.End()
	if p, ok := notes.Phase(history.PhaseRecover); ok {
		end = p.From
	}
	a := availability(notes, served, firsts, stretch{span.From, end})
	r := judgeRecovery(h, notes, firsts, end)
	if r.Verdict == Invalid && len(served) == 0 {
		r = Result{Verdict: Unknown, Why: "no call ever succeeded, so there was no service to recover"}
	}
	r.Attach = attach(KindAvailability, a)
	if r.Verdict == Valid {
		r.Why += fmt.Sprintf("; the longest time without a success was %s, from %s on", seconds(a.Longest), seconds(a.From))
	}
	return r
}

func judgeRecovery(h *history.History, notes *history.Notes, firsts []firstSuccess, loadEnd time.Duration) Result {
	unknown := func(format string, args ...any) Result {
		return Result{Verdict: Unknown, Why: fmt.Sprintf(format, args...)}
	}
	whole := time.Duration(0) // since when
	for _, f := range notes.Faults {
		if f.Healed == history.Never {
			return unknown("%s at %s was never healed, so that the cluster was not whole", quoted(f.F), seconds(f.Began))
		}
		whole = max(whole, f.Healed)
	}
	if span, _ := notes.Phase(history.PhaseLoad); len(notes.Faults) == 0 {
		whole = span.From
	}
	if len(unexplainedExits(notes)) > 0 {
		return judgeExits(h, whole)
	}
	bound := recoveryBound(notes)
	first := firstAfter(firsts, whole)
	final, served := notes.Phase(history.PhaseFinal)
	unless := func(excuse, why string) Result {
		if excuse != "" {
			return unknown("%s, but %s", why, excuse)
		}
		outage := Finding{Anomaly: Anomaly{Name: NoRecovery, Why: why}, From: whole, At: whole + bound}
		return Result{Verdict: Invalid, Why: why, Findings: []Finding{outage}}
	}
	late := func(format string, args ...any) Result { return unless(Starved(h), fmt.Sprintf(format, args...)) }
	dead := func(format string, args ...any) Result { return unless(starvedOut(h), fmt.Sprintf(format, args...)) }
	switch {
	case first == history.Never && loadEnd-whole >= bound:
		return dead(
			"the cluster does not serve: for %s after the last heal (%s), with the network whole and all members up, no "+
				"call succeeded; %s is the bound (--recover-timeout)",
			seconds(loadEnd-whole),
			seconds(whole),
			bound,
		)
	case first != history.Never && first-whole > bound:
		return late(
			"the cluster was slow to serve: the first call succeeded %s after the last heal (%s), with the network whole "+
				"and all members up; %s is the bound (--recover-timeout)",
			seconds(first-whole),
			seconds(whole),
			bound,
		)
	}
	if tried, done := changesSince(h, whole); first != history.Never && tried >= leastCalls && !done {
		if loadEnd-whole < bound {
			return unknown("calls succeeded after the last heal, but of %s that change something, none did, and the load "+
				"ended %s after the heal, sooner than the cluster had to recover", count(tried, "call"), seconds(loadEnd-whole))
		}
		return dead("the cluster takes no changes: for %s after the last heal (%s), with the network whole and all members "+
			"up, calls that only read succeeded, and none of %s that change something; %s is the bound (--recover-timeout)",
			seconds(loadEnd-whole), seconds(whole), count(tried, "call"), bound)
	}
	recovering, _ := notes.Phase(history.PhaseRecover)
	for _, view := range h.ByWorkload() {
		if why := neverFree(view, view.Notes(), final, bound); why != "" {
			return dead("%s", why)
		}
	}
	switch {
	case served && notes.Recovery != nil && !notes.Recovery.Served:
		return unknown("the run says that the cluster does not recover (%s), and went on as if it had",
			quoted(notes.Recovery.Why))
	case served && final.From-max(whole, recovering.From)-grace > bound:
		return late(
			"the cluster was slow to recover: its members agreed on a leader %s after the last heal (%s), with the "+
				"network whole and all members up; %s is the bound (--recover-timeout)",
			seconds(final.From-whole),
			seconds(whole),
			bound,
		)
	case !served && notes.Recovery == nil:
		return unknown("the run ended before it was seen whether the cluster recovers")
	case !served && h.End()-whole < bound:
		return unknown("the run ended %s after the last heal, sooner than the cluster had to recover", seconds(h.End()-whole))
	case !served:
		return dead(
			"the cluster does not recover: %s after the last heal (%s), with the network whole and all members up, %s; %s "+
				"is the bound (--recover-timeout)",
			seconds(h.End()-whole),
			seconds(whole),
			quoted(notes.Recovery.Why),
			bound,
		)
	case first == history.Never:
		return unknown("no call succeeded after the last heal; the members agreed on a leader at %s", seconds(final.From))
	}
	if len(notes.Faults) == 0 {
		return Result{Verdict: Valid, Why: fmt.Sprintf("nothing was broken, and the first call succeeded after %s",
			seconds(first-whole))}
	}
	return Result{Verdict: Valid, Why: fmt.Sprintf("after the last heal the first call succeeded within %s",
		seconds(first-whole))}
}

// changesSince returns how many calls that change something began at a time or later, and whether the cluster has done
// any of them, or has refused it for what it found.
func changesSince(h *history.History, from time.Duration) (tried int, done bool) {
	notes := h.Notes()
	for c := range h.Calls() {
		if c.Begin() < from || notes.ReadOnly(c.F()) || notes.Lasts(c.F()) {
			continue
		}
		tried++
		done = done || c.Kind() == history.OK || c.Err() == history.Mismatch || c.Err() == history.Conflict
	}
	return tried, done
}

// neverFree says which lock, or leadership, nobody could take in the end, although all clients had given up theirs and
// the cluster had the time that it may take to recover; empty if there is none.
func neverFree(h *history.History, notes *history.Notes, final history.Span, bound time.Duration) string {
	if notes.Last == nil || len(notes.Last.By) == 0 || final.To-final.From < bound {
		return ""
	}
	taken := make(map[string]int) // by key: how often in vain, or -1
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
			return fmt.Sprintf("%s is never free again: all clients had given up what they held by %s, and none of %s to take "+
				"it succeeded in the %s after that; %s is the bound (--recover-timeout)", quoted(c.Key), seconds(final.From),
				count(n, "attempt"), seconds(final.To-final.From), bound)
		}
	}
	return ""
}

// firstSuccess says when the first call succeeded of those that began at a time or later.
type firstSuccess struct{ began, succeeded time.Duration }

// successes returns the times at which calls succeeded, in order, and the first successes from each call's beginning
// on.
func successes(h *history.History, from time.Duration) (ends []time.Duration, firsts []firstSuccess) {
	notes := h.Notes()
	for c := range h.Calls() {
		if c.Kind() == history.OK && c.End() >= from && !notes.Lasts(c.F()) {
			ends = append(ends, c.End())
			firsts = append(firsts, firstSuccess{c.Begin(), c.End()})
		}
	}
	slices.Sort(ends)
	for i := len(firsts) - 2; i >= 0; i-- {
		firsts[i].succeeded = min(firsts[i].succeeded, firsts[i+1].succeeded)
	}
	return ends, firsts
}

// firstAfter returns when the first call succeeded of those that began at a time or later.
func firstAfter(firsts []firstSuccess, t time.Duration) time.Duration {
	i, _ := slices.BinarySearchFunc(firsts, t, func(f firstSuccess, t time.Duration) int {
		return cmp.Compare(f.began, t)
	})
	if i == len(firsts) {
		return history.Never
	}
	return firsts[i].succeeded
}

// availability measures how well a run was served under load.
func availability(notes *history.Notes, served []time.Duration, firsts []firstSuccess, span stretch) (a Availability) {
	last := span.from
	for _, t := range append(slices.Clone(served), span.to) {
		if t = min(t, span.to); t-last > a.Longest {
			a.Longest, a.From = t-last, last
		}
		last = max(last, t)
	}
	var afterFault, afterHeal, elected []stretch
	elections := Elections(notes)
	for _, f := range notes.Faults {
		if f.Confirmed {
			if i, _ := slices.BinarySearch(served, f.InForce); i < len(served) {
				afterFault = append(afterFault, stretch{f.InForce, served[i]})
			}
			if t, ok := NewLeader(elections, f, nil); ok {
				elected = append(elected, stretch{f.InForce, f.InForce + t})
			}
		}
		if f.Healed != history.Never {
			if t := firstAfter(firsts, f.Healed); t != history.Never {
				afterHeal = append(afterHeal, stretch{f.Healed, t})
			}
		}
	}
	a.AfterFault, a.AfterHeal, a.NewLeader = spreadOf(afterFault), spreadOf(afterHeal), spreadOf(elected)
	return a
}

// Elections returns the claims to terms that are higher than all before, but for the first.
func Elections(notes *history.Notes) (won []history.Said[history.Claim]) {
	highest := uint64(0)
	for _, c := range notes.Claims {
		if c.What.Term > highest {
			if highest > 0 {
				won = append(won, c)
			}
			highest = c.What.Term
		}
	}
	return won
}

// NewLeader returns how long after a fault came into force the next of all elections was won, by a node that is not
// among those taken. It returns false if none was won before the healing began.
func NewLeader(all []history.Said[history.Claim], f history.Fault, taken []string) (time.Duration, bool) {
	i, _ := slices.BinarySearchFunc(
		all,
		f.InForce,
		func(e history.Said[history.Claim], t time.Duration) int { return cmp.Or(cmp.Compare(e.At, t), -1) },
	)
	for ; i < len(all) && all[i].At < f.Healing; i++ {
		if !slices.Contains(taken, all[i].Node) {
			return all[i].At - f.InForce, true
		}
	}
	return 0, false
}
