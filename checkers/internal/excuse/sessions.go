package excuse

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// These describe Consul's agent/consul/session_ttl.go.
const (
	// sessionTimer is the number of TTLs without a renewal after which a server proposes to end a session.
	sessionTimer = 2
	// If that fails, the server tries again after firstRetry. The delay doubles with each of its expiryAttempts.
	firstRetry     = 10 * time.Second
	expiryAttempts = 6
)

// explainSession is [Ledger.Explain] for Consul. Logged evidence comes first.
func (l *Ledger) explainSession(e Expiry) *Rule {
	for _, r := range l.silentRetries() {
		if rule := l.retriedBecause(r, e); rule != nil {
			return rule
		}
	}
	switch {
	case slices.ContainsFunc(l.leaders(), func(r reign) bool { return l.renewedByDeposed(r, e) }):
		return DeposedRenewal
	case l.lapsedJustBefore(e):
		return LateRenewal
	}
	return nil
}

// retry is the next attempt of a process to end a session. Its window is the time at which it runs.
type retry struct {
	Window
	failures int           // of the attempts before it
	began    time.Duration // when the first of them was logged
}

// silentRetries returns the retries that fell due in a running process, and for which it logged no failure.
//
// A failure does not name its session. But each is followed by one retry after a known delay, so a failure continues
// the chain whose retry was due then, and otherwise begins one. A failure that is only near a retry can be either,
// because lines are read late, and an attempt can wait for a quorum. Both readings are then kept.
func (l *Ledger) silentRetries() []retry {
	const onTime = 100 * time.Millisecond
	if l.retries != nil {
		return l.retries
	}
	l.retries = []retry{}
	var pending []retry
	schedule := func(node string, failed time.Duration, failures int, began time.Duration) {
		due := failed + l.notes.Test.Real(firstRetry<<(failures-1))
		if failures < expiryAttempts && due < l.Ended(node, failed) {
			pending = append(pending, retry{Window{Node: node, From: due, To: l.released(node, due)}, failures, began})
		}
	}

	for _, t := range l.notes.LoggedSteps {
		if t.What.What != history.StepExpiryFailed {
			continue
		}
		pending = slices.DeleteFunc(pending, func(r retry) bool {
			over := r.To < t.At && l.Uncovered(AnyFault, r.To, t.At) > margin
			if over {
				l.retries = append(l.retries, r)
			}
			return over
		})
		nearest, distance := -1, history.Never
		for i, r := range pending {
			if d := max(r.From-t.At, t.At-r.To, 0); r.Node == t.Node && r.From-margin <= t.At && d < distance {
				nearest, distance = i, d
			}
		}

		if nearest >= 0 {
			schedule(t.Node, t.At, pending[nearest].failures+1, pending[nearest].began)
		}
		if distance <= onTime {
			pending = slices.Delete(pending, nearest, nearest+1)
		} else {
			schedule(t.Node, t.At, 1, t.At)
		}
	}
	l.retries = append(l.retries, pending...)
	return l.retries
}

// retriedBecause returns the known bug that began the chain of a retry, if that retry can have ended a session. Its
// process led, the session ended as soon as a proposal is applied, and its timer can have caused the first failure.
func (l *Ledger) retriedBecause(r retry, e Expiry) *Rule {
	inTime := r.From-margin <= e.Gone && l.Uncovered(AnyFault, r.To, max(r.To, e.Alive)) <= margin
	if !inTime || !l.ledDuring(r.Node, r.From-margin, r.To) || e.Alive > l.drained(AnyNode, r.To) {
		return nil
	}
	atThisNode := func(renewal Renewal) bool { return l.LeaderAt(renewal.Sent) == r.Node && l.reachedLeader(renewal) }
	if !slices.ContainsFunc(l.lapses(e, atThisNode), func(fired Window) bool {
		return fired.From <= r.began && l.Uncovered(AnyFault, min(fired.To, r.began), r.began) <= e.TTL
	}) {
		return nil
	}

	// A server stops its timers when it resigns, unless it never got past its first barrier. A timer that fires on any
	// other follower is another bug.
	if l.ledDuring(r.Node, r.began-margin, r.began) {
		return RetriedExpiry
	}
	if slices.ContainsFunc(l.notes.LoggedSteps, func(t history.Observed[history.Step]) bool {
		return t.What.What == history.StepBarrierFailed && t.Node == r.Node && t.At <= r.began &&
			r.began <= after(l.released(r.Node, t.At+sessionTimer*e.TTL), margin)
	}) {
		return LeftoverTimer
	}
	return nil
}

// lapses returns the periods in which a timer for a session may have fired, if only some renewals certainly reset it.
func (l *Ledger) lapses(e Expiry, reached func(Renewal) bool) (all []Window) {
	starts := slices.Clone(e.Renewals)
	for _, r := range l.leaders() { // a new leader starts all timers again
		if slices.ContainsFunc(e.Renewals, func(granted Renewal) bool { return granted.Sent < r.won }) {
			starts = append(starts, Renewal{Sent: r.won - margin, Answered: r.won + margin})
		}
	}

	// A session can have thousands of renewals, and usually the very next one resets its timer.
	renewals := slices.SortedFunc(slices.Values(e.Renewals), func(a, b Renewal) int { return cmp.Compare(a.Sent, b.Sent) })
	for _, last := range starts {
		fired := Window{From: last.Sent + sessionTimer*e.TTL, To: after(last.Answered, sessionTimer*e.TTL)}
		later := renewals[sort.Search(len(renewals), func(i int) bool { return renewals[i].Sent > last.Answered }):]
		later = later[:sort.Search(len(later), func(i int) bool { return later[i].Sent >= fired.From })]
		if !slices.ContainsFunc(later, func(r Renewal) bool { return r.Answered < fired.From && reached(r) }) {
			all = append(all, fired)
		}
	}
	return all
}

// lapsedJustBefore reports whether Consul's timer for a session may have fired within a TTL before the promise. Time
// under faults does not count, because they can keep the proposal to end the session from being applied.
func (l *Ledger) lapsedJustBefore(e Expiry) bool {
	return slices.ContainsFunc(l.lapses(e, func(Renewal) bool { return true }), func(fired Window) bool {
		return fired.From <= e.Promise.Answered &&
			l.Uncovered(AnyFault, min(fired.To, e.Promise.Sent), e.Promise.Sent) <= e.TTL &&
			e.Alive <= l.drained(AnyNode, after(fired.To, margin))
	})
}
