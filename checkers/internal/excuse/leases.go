package excuse

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

const (
	// revokeTimeout is how long etcd's leader tries to revoke an expired lease, with the default election timeout.
	revokeTimeout = 7 * time.Second
	// sessionTimer is the number of TTLs without a renewal after which Consul's leader proposes to end a session.
	sessionTimer = 2
	// reportLag is the longest delay between a node's loss of leadership and the status that shows it.
	reportLag = time.Second
)

// retries are the delays after which a Consul server retries the failed expiry of a session
// (agent/consul/session_ttl.go, invalidateSession). It does not check whether the session was renewed meanwhile.
var retries = []time.Duration{
	10 * time.Second, 30 * time.Second, 70 * time.Second, 150 * time.Second, 310 * time.Second,
}

// Renewal is a grant or a keep-alive. Answered is [history.Never] if it is indeterminate.
type Renewal struct {
	Node           string
	Sent, Answered time.Duration
}

// Expiry is a lease that ended before its TTL was over.
type Expiry struct {
	// Renewals are the lease's grants and its successful keep-alives. Promise is the one that was broken.
	Renewals []Renewal
	Promise  Renewal
	// TTL is the shortest that a lease with this ID had, in real time. Renewed is the TTL that Promise renewed, or 0 if
	// that is a grant.
	TTL, Renewed time.Duration
	// The lease ended after Alive and before Gone.
	Alive, Gone time.Duration
}

// granted returns the earliest time at which the lease can have existed.
func (e Expiry) granted() time.Duration {
	at := history.Never
	for _, r := range e.Renewals {
		at = min(at, r.Sent)
	}
	return at
}

// Explain returns the rule of a known bug whose precondition holds for an early expiry, or nil.
func (l *Ledger) Explain(e Expiry) *Rule {
	sessions := l.notes.Test.Has(history.SessionTimers)
	for _, r := range l.leaders() {
		handover := r.handover()
		switch {
		case !r.survived() || handover.From > e.Gone:
		case l.renewedByDeposed(r, e):
			return DeposedRenewal
		case l.due(r, e) > min(handover.To, e.Gone):
		case sessions && l.retried(r, e):
			return RetriedExpiry
		case sessions || l.due(r, e) > r.steppedDown(): // Consul stops its timers later, in a goroutine of its own
		case (l.revocations(r).overlaps(e.Alive, e.Gone) || l.revokedFromQueue(r, e)) &&
			!l.isolated(r.node, l.due(r, e), e.Gone):
			if l.onlyDiskHung(r) {
				return StalledRevoke
			}
			return DeposedRevoke
		}
	}
	if !sessions && l.promotedLate(e) {
		return LatePromotion
	}
	if sessions && l.retriedAfterTransfer(e) {
		return RetriedExpiry
	}
	if sessions && l.lapsedJustBefore(e) {
		return LateRenewal
	}
	if !sessions && l.fellDueDuringRenewal(e) {
		return ExpiryDuringRenewal
	}
	return nil
}

// onlyDiskHung reports whether a slow disk was the only fault of a leader during its handover.
func (l *Ledger) onlyDiskHung(r reign) (hung bool) {
	for _, f := range l.notes.Faults {
		t := f.Impact
		if f.Nothing || !r.handover().overlaps(f.Began, f.Healed) {
			continue
		}
		ofNode := func(link history.Link) bool { return link.From == r.node || link.To == r.node }
		otherwiseHit := slices.Contains(slices.Concat(t.Down, t.Frozen, t.Clock, t.Erring), r.node) ||
			slices.ContainsFunc(slices.Concat(t.Cut, t.Lossy, t.Slow), ofNode)
		if otherwiseHit {
			return false
		}
		hung = hung || slices.Contains(t.Disk, r.node)
	}
	return hung
}

// promotedLate reports whether a lease can have run out on the timers of a member that started them when it no longer
// led. They run until the next election, and no renewal reaches them.
func (l *Ledger) promotedLate(e Expiry) bool {
	reigns := l.leaders()
	for _, r := range reigns {
		for _, f := range l.notes.Faults {
			heldAtElection := f.Confirmed && slices.Contains(f.Impact.Frozen, r.node) && (f.InForce-r.won).Abs() <= margin
			if !heldAtElection || f.Healing < r.replaced-margin {
				continue
			}
			stopped := r.ended
			if i := slices.IndexFunc(reigns, func(next reign) bool { return next.won > after(f.Healed, margin) }); i >= 0 {
				stopped = min(stopped, reigns[i].won)
			}
			running := Window{From: after(max(f.Healing, e.granted()), e.TTL), To: after(stopped, margin)}
			if running.From <= running.To && running.overlaps(e.Alive, e.Gone) {
				return true
			}
		}
	}
	return false
}

// fellDueDuringRenewal reports whether the lease's time ran out while the broken promise was being made, and whether it
// ended as soon as that would explain.
func (l *Ledger) fellDueDuringRenewal(e Expiry) bool {
	earliest, latest := time.Duration(-1), time.Duration(-1) // of the timer's last start before the promise
	for _, r := range e.Renewals {
		if r != e.Promise && r.Answered <= e.Promise.Sent {
			earliest, latest = max(earliest, r.Sent), max(latest, r.Answered)
		}
	}
	if earliest < 0 || e.Renewed == 0 {
		return false
	}
	for _, r := range l.leaders() { // a new leader starts all timers again
		if r.won <= e.Promise.Sent || r.won < earliest+e.Renewed {
			earliest = max(earliest, r.won-margin)
		}
	}
	return earliest+e.Renewed <= min(e.Promise.Answered, e.Gone) && e.Promise.Sent <= latest+e.Renewed &&
		e.Alive <= l.drained(AnyNode, after(e.Promise.Answered, margin))
}

// reachedLeader reports whether a renewal was certainly answered by the leader of its time.
func (l *Ledger) reachedLeader(r Renewal) bool {
	return !l.Covers(Handover, r.Node, r.Sent, r.Answered)
}

// resumed returns the earliest time at which a leader that was paused when it was replaced can have run again.
func (l *Ledger) resumed(r reign) time.Duration {
	at := r.handover().From
	for _, f := range l.notes.Faults {
		if f.Confirmed && slices.Contains(f.Impact.Paused, r.node) && f.InForce <= r.replaced && r.replaced <= f.Healing {
			at = max(at, f.Healing)
		}
	}
	return at
}

// renewedByDeposed reports whether a deposed leader may have made the promise, and its successor's timer has run out.
func (l *Ledger) renewedByDeposed(r reign, e Expiry) bool {
	if e.Renewed == 0 { // a grant goes through the log, so every later leader knows of it
		return false
	}
	if l.outstayed(r, e.Promise.Sent) {
		return false
	}
	w := l.handoverAt(r, e.Promise.Node)
	started := w.From
	for _, renewal := range e.Renewals {
		if renewal.Answered < e.Promise.Sent && l.reachedLeader(renewal) {
			started = max(started, renewal.Sent)
		}
	}
	timer := e.TTL
	if l.notes.Test.Has(history.SessionTimers) {
		timer *= sessionTimer
	}
	w.From = l.resumed(r)
	w.To = min(w.To, r.steppedDown())
	return w.From <= w.To && w.overlaps(e.Promise.Sent, e.Promise.Answered) && e.Gone >= started+timer
}

// outstayed reports whether a deposed leader had been isolated for so long that it should have stepped down by some
// time. etcd and Consul do that within two election timeouts, unless a fault or a busy machine delays their timers or
// the last answers of their followers.
func (l *Ledger) outstayed(r reign, at time.Duration) bool {
	t := l.notes.Test
	if t == nil || t.Timing == nil || t.Timing.Election == 0 || t.Attached {
		return false
	}
	from := at - 4*t.Timing.Election - 2*margin
	if !l.isolated(r.node, from, at) || l.Covers(BusyMachine, r.node, from, at) {
		return false
	}

	toLeader := func(link history.Link) bool { return link.To == r.node }
	return !slices.ContainsFunc(l.notes.Faults, func(f history.Fault) bool {
		impact := f.Impact
		// The impact of a stall at a failpoint does not name the node.
		delaysTimers := impact.Held ||
			slices.Contains(slices.Concat(impact.Down, impact.Frozen, impact.Disk, impact.Clock), r.node)
		delaysAnswers := slices.ContainsFunc(slices.Concat(impact.Slow, impact.Lossy, impact.Garbled), toLeader)
		return f.Began <= at && from <= f.Healed && (delaysTimers || delaysAnswers)
	})
}

// revocations returns the period in which the requests of a deposed leader can end leases.
func (l *Ledger) revocations(r reign) Window {
	sent := r.handover().To
	return Window{From: l.resumed(r), To: min(after(sent, revokeTimeout), l.drained(r.node, sent))}
}

// revokedFromQueue reports whether a lease ended just when the first requests of a deposed leader timed out. etcd has
// at most 16 revocations in flight. If those are lost with the leadership, the others wait for that timeout.
func (l *Ledger) revokedFromQueue(r reign, e Expiry) bool {
	t := l.notes.Test
	if t == nil || t.Timing == nil {
		return false
	}
	timeout := t.Real(5*time.Second) + 2*t.Timing.Election // ServerConfig.ReqTimeout
	sent := Window{From: after(l.resumed(r), timeout), To: after(r.handover().To, timeout)}
	return sent.From < r.ended && sent.overlaps(e.Alive, e.Gone)
}

// isolated reports whether one fault kept a node from sending to any other member for the whole of a period.
func (l *Ledger) isolated(node string, from, to time.Duration) bool {
	members := slices.Concat(l.notes.MembersAt(from), l.notes.MembersAt(to))
	return slices.ContainsFunc(l.notes.Faults, func(f history.Fault) bool {
		if !f.Confirmed || f.InForce > from || f.Healing <= to {
			return false
		}
		reached := func(other string) bool {
			return other != node && !slices.Contains(f.Impact.Cut, history.Link{From: node, To: other})
		}
		return slices.Contains(f.Impact.Unplugged, node) || len(members) > 0 && !slices.ContainsFunc(members, reached)
	})
}

// drained returns a time by which the proposals that a node made up to some time were applied or lost. They go the way
// of clients' writes, so that is soon after the node has acknowledged a later one.
func (l *Ledger) drained(node string, proposed time.Duration) time.Duration {
	return after(l.UntilSuccess([]Window{{Node: node, To: proposed}}, changesLease)[0].To, margin)
}

// due returns the earliest time at which a leader's own timer for a lease can have run out.
//
// The leader starts the timer when it is elected or when the lease is granted, whichever is later. It starts it again
// at each renewal that it answers. A renewal that overlaps a handover may have been answered by another node.
func (l *Ledger) due(r reign, e Expiry) time.Duration {
	renewed := r.won - margin
	for _, renewal := range e.Renewals {
		if renewal.Answered < r.replaced && l.reachedLeader(renewal) {
			renewed = max(renewed, renewal.Sent)
		}
	}
	return after(max(e.granted(), renewed), e.TTL)
}

// retried reports whether the process of a deposed leader led again at a time at which the lease can have ended, and at
// which it tried to end the leases that had been due.
func (l *Ledger) retried(r reign, e Expiry) bool {
	// The first attempt fails when the node stops leading, which may be long before it has a successor.
	failed := Window{From: l.resumed(r), To: r.handover().To}
	for _, s := range l.notes.Statuses {
		if s.Node == r.node && s.At > r.won && s.What.Role != "leader" {
			failed.From = min(failed.From, s.At-reportLag)
			break
		}
	}
	return l.retriedFrom(failed, append([]time.Duration{0}, retries...), e, r.reelectedIn)
}

// retriedAfterTransfer reports whether the timer of a session can have fired while its leader tried to hand over, and
// whether the session ended when the same process retried that. Such a leader refuses proposals, even if it stays.
func (l *Ledger) retriedAfterTransfer(e Expiry) bool {
	for _, f := range l.notes.Faults {
		if !f.Impact.Transfer || f.Nothing {
			continue
		}
		transfer := Window{From: f.Began, To: min(f.InForce, f.Healed)}
		for _, fired := range l.lapses(e) {
			failed := Window{From: max(fired.From, transfer.From), To: min(fired.To, transfer.To)}
			if failed.From <= failed.To && l.retriedByOwner(failed, e) {
				return true
			}
		}
	}
	return false
}

// retriedByOwner reports whether the process whose timer caused a failed attempt can have ended the session, in the
// same reign or a later one. A successor has nothing to retry, because its timers start when it wins.
func (l *Ledger) retriedByOwner(failed Window, e Expiry) bool {
	return slices.ContainsFunc(l.leaders(), func(owner reign) bool {
		ownsTimer := owner.won-margin+sessionTimer*e.TTL <= failed.To && failed.From <= owner.replaced
		return ownsTimer && l.retriedFrom(failed, retries, e, func(r reign) bool {
			return r == owner || owner.reelectedIn(r)
		})
	})
}

// retriedFrom reports whether a lease can have ended at one of some delays after a failed attempt, in a reign that
// qualifies.
func (l *Ledger) retriedFrom(failed Window, delays []time.Duration, e Expiry, qualifies func(reign) bool) bool {
	for _, delay := range delays {
		delay = l.notes.Test.Real(delay)
		// An attempt takes effect when it is committed, which a fault can delay.
		attempt := Window{From: failed.From + delay, To: min(after(failed.To, delay), e.Gone)}
		if attempt.From <= attempt.To && l.Uncovered(AnyFault, attempt.To, max(attempt.To, e.Alive)) <= margin &&
			e.Alive <= l.drained(AnyNode, attempt.To) && slices.ContainsFunc(l.leaders(), func(r reign) bool {
			return qualifies(r) && attempt.overlaps(r.won-margin, min(r.replaced, r.ended))
		}) {
			return true
		}
		if l.survivedAttempt(attempt, e, qualifies) {
			return false
		}
	}
	return false
}

// survivedAttempt reports whether a lease outlived a period in which an attempt to end it would have succeeded. Then
// no retry was pending.
func (l *Ledger) survivedAttempt(attempt Window, e Expiry, qualifies func(reign) bool) bool {
	applied := l.drained(AnyNode, attempt.To)
	if e.Alive <= applied || l.Covers(AnyFault, AnyNode, attempt.From, applied) {
		return false
	}
	return slices.ContainsFunc(l.leaders(), func(r reign) bool {
		return qualifies(r) && r.won+margin <= attempt.From && applied < min(r.replaced, r.ended)
	})
}

// lapses returns the periods in which Consul's timer for a session may have fired.
func (l *Ledger) lapses(e Expiry) (all []Window) {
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
		later := sort.Search(len(renewals), func(i int) bool { return renewals[i].Sent > last.Answered })
		resets := func(r Renewal) bool { return r.Answered < fired.From }
		if !slices.ContainsFunc(renewals[later:], resets) {
			all = append(all, fired)
		}
	}
	return all
}

// lapsedJustBefore reports whether Consul's timer for a session may have fired within a TTL before the promise. Time
// under faults does not count, because they can keep the proposal to end the session from being applied.
func (l *Ledger) lapsedJustBefore(e Expiry) bool {
	return slices.ContainsFunc(l.lapses(e), func(fired Window) bool {
		return fired.From <= e.Promise.Answered &&
			l.Uncovered(AnyFault, min(fired.To, e.Promise.Sent), e.Promise.Sent) <= e.TTL &&
			e.Alive <= l.drained(AnyNode, after(fired.To, margin))
	})
}

// PredecessorDue decides [ReusedLeaseID]. A lease was due to expire at due. A grant of its ID was sent at granted. By
// applied, the leader had applied that grant, or the new lease was found missing.
func PredecessorDue(due, granted, applied time.Duration) bool {
	return granted-revokeTimeout <= due && due <= applied
}
