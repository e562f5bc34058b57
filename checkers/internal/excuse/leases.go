package excuse

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// revokeTimeout is how long etcd's leader tries to revoke an expired lease, with the default election timeout.
const revokeTimeout = 7 * time.Second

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
	switch {
	case !l.mayReachLeader(e.Promise): // in each of these bugs, a leader makes the promise
		return nil
	case l.notes.Test.Has(history.SessionTimers):
		return l.explainSession(e)
	}

	for _, r := range l.leaders() {
		if l.renewedByDeposed(r, e) {
			return DeposedRenewal
		}
		if !l.revokedByDeposed(r, e) {
			continue
		}
		switch handover := r.handover(); {
		case l.onlyDiskHung(r):
			return StalledRevoke
		case l.Covers(heldUp, r.node, handover.From, handover.To):
			return DeposedRevoke
		}
		return QueuedRevoke
	}
	switch {
	case l.promotedLate(e):
		return LatePromotion
	case l.fellDueDuringRenewal(e):
		return ExpiryDuringRenewal
	}
	return nil
}

// mayReachLeader reports whether a renewal can have been answered by a node that believed that it led. It is true if
// the leader of that time is unknown.
func (l *Ledger) mayReachLeader(p Renewal) bool {
	return l.LeaderAt(p.Sent) == "" || slices.ContainsFunc(l.leaders(), func(r reign) bool {
		separates := func(f history.Fault) bool {
			isCut := func(link history.Link) bool { return slices.Contains(f.Impact.Cut, link) }
			throughout := f.Confirmed && f.InForce <= p.Sent && p.Answered < f.Healing
			return throughout && slices.ContainsFunc(history.Link{From: p.Node, To: r.node}.Both(), isCut)
		}
		return r.mayLead(p.Sent, p.Answered) && p.Sent <= after(l.resigned(r), margin) &&
			!slices.ContainsFunc(l.notes.Faults, separates)
	})
}

// revokedByDeposed reports whether a lease can have run out on the timer of an etcd leader that had not resigned yet,
// and whether the request to revoke it can have reached a successor when the lease ended.
func (l *Ledger) revokedByDeposed(r reign, e Expiry) bool {
	if !r.survived() || r.handover().From > e.Gone {
		return false
	}
	due := l.due(r, e)
	arrived := l.revocations(r).overlaps(e.Alive, e.Gone) || l.revokedFromQueue(r, e)
	return due <= min(l.resigned(r), e.Gone) && arrived && !l.isolated(r.node, due, e.Gone)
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
// ended as soon as that would explain. Unless something holds up the leader, the race lasts for microseconds.
func (l *Ledger) fellDueDuringRenewal(e Expiry) bool {
	from, to := e.Promise.Sent, e.Promise.Answered
	if !l.Covers(heldUp, cmp.Or(l.LeaderAt(from), e.Promise.Node), from, to) && !l.Covers(BusyMachine, AnyNode, from, to) {
		return false
	}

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
	if !r.survived() || r.handover().From > e.Gone {
		return false
	}
	w := l.handoverAt(r, e.Promise.Node)
	if w.To < e.Promise.Sent || l.outstayed(r, e.Promise.Sent) { // the first rules out most reigns of a long run
		return false
	}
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
	w.To = min(w.To, l.resigned(r))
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
	changes := l.leaseChanges()[node]
	i := sort.Search(len(changes), func(i int) bool { return changes[i].From >= proposed })
	if i == len(changes) {
		return history.Never
	}
	return after(changes[i].To, margin)
}

// leaseChanges returns a window for each successful grant and revoke, by its node and also under [AnyNode]. It runs
// from the start of that call to the earliest end among it and the later ones.
func (l *Ledger) leaseChanges() map[string][]Window {
	if l.changes != nil {
		return l.changes
	}
	l.changes = map[string][]Window{}
	for c := range l.calls {
		if c.Kind() != history.OK || !changesLease(c) {
			continue
		}
		for _, node := range slices.Compact([]string{c.Node(), AnyNode}) {
			l.changes[node] = append(l.changes[node], Window{From: c.Begin(), To: c.End()})
		}
	}
	for _, changes := range l.changes {
		for i := len(changes) - 2; i >= 0; i-- {
			changes[i].To = min(changes[i].To, changes[i+1].To)
		}
	}
	return l.changes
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

// PredecessorDue decides [ReusedLeaseID] and [FastRefusal]. A lease was due to expire at due. A grant of its ID was
// sent at granted. By applied, the leader had applied that grant, or the new lease was found missing.
func PredecessorDue(due, granted, applied time.Duration) bool {
	return granted-revokeTimeout <= due && due <= applied
}
