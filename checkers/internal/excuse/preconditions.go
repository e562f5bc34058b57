package excuse

import (
	"cmp"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// These are the preconditions of known bugs.
var (
	DeposedRevoke = rule(Rule{
		Name: "deposed-revoke", Effect: Attributed,
		Checkers: []string{"lease", "kv"},
		Event: "a leader's process outlives the next election, and the lease runs out on its timer before it learns " +
			"of that",
		Anomaly: "a lease ends early (variant in-handover)",
		Node:    "any",
		Period: "from when the old leader runs and can reach a member until 0.5 s after its next grant or " +
			"revocation, and at most 7 s after the handover; and the handover again, delayed by etcd's request timeout",
		Why:     "etcd's old leader asks the new one to revoke the lease. Further requests wait until lost ones time out.",
		Variant: "in-handover",
		Clause:  "leadership had just changed, and a deposed leader can still end leases",
	})
	StalledRevoke = rule(Rule{
		Name: "stalled-revoke", Effect: Attributed,
		Checkers: []string{"lease", "kv"},
		Event:    "as for deposed-revoke, if a slow disk was the only fault of the leader when it was replaced",
		Anomaly:  "a lease ends early (variant in-handover)",
		Node:     "any",
		Period:   "as for deposed-revoke",
		Why:      "etcd guards against this case, so it is much rarer, and has a bound of its own.",
		Variant:  "in-handover",
		Clause:   "the leader's disk had hung until it was deposed, and a deposed leader can still end leases",
	})
	LatePromotion = rule(Rule{
		Name: "late-promotion", Effect: Attributed,
		Checkers: []string{"lease", "kv"},
		Event:    "a goroutine of an etcd member is held from when it wins an election until it has a successor",
		Anomaly:  "a lease ends early (variant in-handover)",
		Node:     "any",
		Period:   "from one TTL after both the hold and the grant, until the next election",
		Why:      "The member starts a leader's timers when it goes on, and no renewal reaches them.",
		Variant:  "in-handover",
		Clause:   "a leader had been held until it was deposed, and may have started its timers only then",
	})
	DeposedRenewal = rule(Rule{
		Name: "deposed-renewal", Effect: Attributed,
		Checkers: []string{"lease", "kv"},
		Event:    "a leader's process outlives the next election, and the lease is renewed during the handover",
		Anomaly:  "a lease ends early (variant in-handover)",
		Node:     "any",
		Period:   "from one TTL after the election",
		Why:      "The new leader does not learn of a renewal that the old one answered.",
		Variant:  "in-handover",
		Clause:   "leadership had just changed, and a deposed leader can still renew leases",
	})
	RetriedExpiry = rule(Rule{
		Name: "retried-expiry", Effect: Attributed,
		Checkers: []string{"lease"},
		Event: "a session runs out on the timer of a Consul leader that is deposed or tries to hand over, and the same " +
			"process leads later",
		Anomaly: "a session ends early (variant on-retry)",
		Node:    "any",
		Period:  "0, 10, 30, 70, 150 or 310 s after the handover or the attempt, on the members' clocks",
		Why:     "Consul retries the expiry until it succeeds, without looking at renewals.",
		Variant: "on-retry",
		Clause:  "the leader had been deposed or had tried to hand over, and now retries the expiries that failed then",
	})
	LateRenewal = rule(Rule{
		Name: "late-renewal", Effect: Attributed,
		Checkers: []string{"lease"},
		Event:    "a Consul session is not renewed for twice its TTL",
		Anomaly:  "it is renewed, and still ends (variant after-late-renewal)",
		Node:     "any",
		Period:   "one TTL, not counting faults, and at most until 0.5 s after a later grant or revocation",
		Why:      "The end of the session has been proposed already.",
		Variant:  "after-late-renewal",
		Clause:   "the session's end may already have been proposed when the renewal came",
	})
	ExpiryDuringRenewal = rule(Rule{
		Name: "expiry-during-renewal", Effect: Attributed,
		Checkers: []string{"lease", "kv"},
		Event:    "an etcd lease falls due while a keep-alive is in flight",
		Anomaly:  "the keep-alive succeeds, and the lease still ends (variant during-renewal)",
		Node:     "any",
		Period:   "at most until 0.5 s after a later grant or revocation",
		Why:      "The leader does not check again whether the lease has expired, and its revocation is under way.",
		Variant:  "during-renewal",
		Clause:   "the lease fell due while the keep-alive was in flight",
	})
	ReusedLeaseID = rule(Rule{
		Name: "reused-lease-id", Effect: Attributed,
		Checkers: []string{"kv"},
		Event:    "a lease is due to expire, and its ID is granted again",
		Anomaly:  "the new lease ends early (variant early-expiry-of-reused-id)",
		Node:     "any",
		Period:   "from 7 s before the grant until the leader has applied it",
		Why:      "etcd revokes an expired lease by its ID alone.",
		Variant:  "of-reused-id",
		Clause:   "an earlier lease with this ID was due to expire then",
	})
	RestartedLeader = rule(Rule{
		Name: "restarted-leader", Effect: Attributed, windows: restartedLeaders,
		Checkers: []string{"log"},
		Event:    "a node restarts, and wins an election",
		Anomaly:  "a panic (variant database-ahead-of-snapshot)",
		Node:     "that node",
		Period:   "until it acknowledges a write",
		Why:      "etcd's database may be ahead of the commit index in its log.",
	})
	SecondSnapshot = rule(Rule{
		Name: "second-snapshot", Effect: Attributed, windows: secondSnapshots,
		Checkers: []string{"log"},
		Event:    "one process receives a second snapshot, and has not shown that it applied the first",
		Anomaly:  "a panic (variant received-snapshot-is-gone)",
		Node:     "that node",
		Period:   "until it saves a later snapshot, acknowledges a write or ends",
		Why:      "etcd deletes the first snapshot, which it may not have applied.",
	})
	OlderSnapshot = rule(Rule{
		Name: "older-snapshot", Effect: Attributed, windows: olderSnapshots,
		Checkers: []string{"recovery"},
		Event:    "a node saves a snapshot that is older than one that it has received",
		Anomaly:  "it cannot read its WAL at a start (variant older-snapshot-saved-last)",
		Node:     "that node",
		Period:   "until its next snapshot",
		Why:      "etcd 3.7 starts from the last snapshot in its WAL, and not from the newest.",
	})
	OutdatedSnapshot = rule(Rule{
		Name: "outdated-snapshot", Effect: Attributed, windows: outdatedSnapshots,
		Checkers: []string{"state"},
		Event:    "a node installs a snapshot that ends before an entry that it has acknowledged or committed",
		Anomaly:  "a part of its state differs (variant PART-after-outdated-snapshot)",
		Node:     "that node",
		Period:   "until its next snapshot from a leader, or until the process ends",
		Why:      "hashicorp/raft takes the snapshot's members, and does not read the later ones in its log again.",
		Variant:  "after-outdated-snapshot",
		Clause:   "a node had installed a snapshot that was behind its log",
	})
	RemovedMember = rule(Rule{
		Name: "removed-member", Effect: Attributed, windows: removals,
		Checkers: []string{"log"},
		Event:    "a fault removes a member",
		Anomaly:  "a panic (variant own-id-is-unknown)",
		Node:     "that node",
		Period:   "until its removal is recorded",
		Why:      "The member has applied its own removal, and was about to exit.",
	})
	RacingHeartbeat = rule(Rule{
		Name: "racing-heartbeat", Effect: Attributed,
		Checkers: []string{"wire"},
		Event:    "a process enters a term that has a leader only after it has entered a higher one",
		Anomaly:  "its term falls (variant skipped-term)",
		Node:     "that node",
		Period:   "3 s, not counting faults that delay the node or its messages",
		Why:      "hashicorp/raft handles heartbeats outside its main goroutine.",
		Variant:  "skipped-term",
	})
	RacingCandidacy = rule(Rule{
		Name: "racing-candidacy", Effect: Attributed,
		Checkers: []string{"wire"},
		Event:    "a process asks for votes, and the term before has a leader",
		Anomaly:  "it accepts a message of that term (variant new-candidate)",
		Node:     "that node",
		Period:   "0.1 s; if it logged by then that it follows again, until it answers in the new term",
		Why:      "hashicorp/raft stores a heartbeat's term if the node is a candidate, without comparing it again.",
		Variant:  "new-candidate",
	})
)

func restartedLeaders(l *Ledger) (all []Window) {
	for _, w := range l.untilSuccess(restarts(l), commits) {
		if i := slices.IndexFunc(l.notes.Claims, func(c history.Said[history.Claim]) bool {
			return c.Node == w.Node && w.overlaps(c.At, c.At)
		}); i >= 0 {
			all = append(all, Window{Node: w.Node, From: l.notes.Claims[i].At, To: w.To})
		}
	}
	return all
}

// secondSnapshots returns the periods in which a process has received a snapshot, and may not have applied the one
// before it.
func secondSnapshots(l *Ledger) (all []Window) {
	previous := map[string]history.Said[history.Told]{} // by node
	for _, t := range l.notes.Told {
		if t.What.What != history.ToldInstalledSnapshot {
			continue
		}
		first, ok := previous[t.Node]
		index := first.What.SnapshotIndex                // 0 if the history does not have it
		if index != 0 && index == t.What.SnapshotIndex { // etcd logs each snapshot twice
			continue
		}
		previous[t.Node] = t
		if !ok {
			continue
		}

		if until := min(appliedBy(l, first), l.ended(t.Node, first.At)); t.At < until {
			all = append(all, Window{Node: t.Node, From: t.At, To: after(until, margin)})
		}
	}
	return all
}

// appliedBy returns a time by which a node had applied a snapshot that it had received, or [history.Never].
func appliedBy(l *Ledger, received history.Said[history.Told]) time.Duration {
	at := l.untilSuccess([]Window{{Node: received.Node, To: received.At}}, commits)[0].To
	for _, t := range l.notes.Told {
		saved := t.Node == received.Node && t.What.What == history.ToldSavedSnapshot
		if index := received.What.SnapshotIndex; saved && index != 0 && t.What.SnapshotIndex > index {
			return min(at, t.At)
		}
	}
	return at
}

// commits reports whether a node answers a call only once it has applied the call's own entry.
func commits(c history.Call) bool { return c.F() == "write" || c.F() == "put" }

// Precondition returns the name by which a known bug requires the rule.
func (r *Rule) Precondition() history.Precondition { return history.Precondition(r.Name) }

// Meets reports whether a precondition holds for a node at some time. One that needs more than a node and a time never
// does: its checker decides it, and names it in the finding.
func (l *Ledger) Meets(p history.Precondition, node string, at time.Duration) bool {
	return slices.ContainsFunc(Table, func(r *Rule) bool {
		return r.Precondition() == p && r.Effect == Attributed && r.windows != nil && l.Covers(r, node, at, at)
	})
}

// HeartbeatRaced decides [RacingHeartbeat]. high is a node's first message in some term, and low is its later message
// in a lower term. The node sent nothing in the lower term before entered, and that term's leader nothing before led.
func (l *Ledger) HeartbeatRaced(node string, high, low history.Message, entered, led time.Duration) bool {
	const soon = 3 * time.Second
	skipped := low.Started == high.Started && entered > cmp.Or(high.Asked, high.Sent) && led <= low.Sent
	return skipped && l.Uncovered(delayed, high.Sent, entered, node) <= soon
}

// delayed covers the periods in which a fault may hold back a node's work or its messages.
var delayed = &Rule{windows: delayedNodes}

func delayedNodes(l *Ledger) (all []Window) {
	for _, f := range l.notes.Faults {
		nodes := slices.Concat(f.Took.Down, f.Took.Frozen, f.Took.Disk)
		for _, link := range slices.Concat(f.Took.Cut, f.Took.Lossy, f.Took.Slow) {
			nodes = append(nodes, link.From, link.To)
		}
		for _, node := range nodes {
			all = append(all, Window{Node: node, From: f.Began, To: f.Healed})
		}
	}
	return all
}

// CandidacyRaced decides [RacingCandidacy], with the arguments of [Ledger.HeartbeatRaced]. The heartbeat was accepted
// before the new term was stored, so the node is back in the old one at once. Its next recorded answer can be later,
// for example if it needs a snapshot first. An answer in the new term before that shows an ordinary lost election.
func (l *Ledger) CandidacyRaced(node string, high, low history.Message, led time.Duration) bool {
	const soon = 100 * time.Millisecond
	candidate := high.Type == history.MessageRequestVote && low.Started == high.Started
	if !candidate || low.Term+1 != high.Term || led > high.Sent {
		return false
	}
	if low.Asked <= high.Sent+soon {
		return true
	}

	followed := slices.ContainsFunc(l.notes.Told, func(t history.Said[history.Told]) bool {
		return t.Node == node && t.What.What == history.ToldFollower && t.At >= high.Sent && t.At <= high.Sent+soon
	})
	keptTerm := func(m history.Said[history.Message]) bool {
		between := m.What.Asked > high.Sent+soon && m.What.Sent < low.Asked
		return between && m.Node == node && m.What.Term >= high.Term
	}
	return followed && !slices.ContainsFunc(l.notes.Messages, keptTerm)
}

// olderSnapshots returns the periods in which the last snapshot that a node has stored is not its newest.
func olderSnapshots(l *Ledger) (all []Window) {
	received := map[string]history.Said[history.Told]{} // by node: the last installed snapshot
	open := map[string]int{}                            // by node: an index of all
	for _, t := range l.notes.Told {
		saved := t.What.What == history.ToldSavedSnapshot
		if !saved && t.What.What != history.ToldInstalledSnapshot {
			continue
		}
		if i, ok := open[t.Node]; ok {
			all[i].To = t.At
			delete(open, t.Node)
		}
		newer := received[t.Node]
		switch {
		case !saved:
			received[t.Node] = t
		case t.What.SnapshotIndex < newer.What.SnapshotIndex && t.At <= after(l.ended(t.Node, newer.At), margin):
			open[t.Node] = len(all)
			all = append(all, Window{Node: t.Node, From: t.At, To: history.Never})
		}
	}
	return all
}

// outdatedSnapshots returns the periods in which the last snapshot that a process has installed was behind its own log.
func outdatedSnapshots(l *Ledger) (all []Window) {
	open := map[string]int{} // by node: an index of all
	for _, t := range l.notes.Told {
		if t.What.What != history.ToldInstalledSnapshot {
			continue
		}
		if i, ok := open[t.Node]; ok {
			all[i].To = min(all[i].To, after(t.At, margin))
			delete(open, t.Node)
		}

		m, ok := l.lastSnapshotTo(t.Node, t.At)
		if !ok || l.reachedBy(t.Node, m.Sent) <= m.Index {
			continue
		}
		if ended := l.ended(t.Node, m.Sent); t.At <= ended {
			open[t.Node] = len(all)
			all = append(all, Window{Node: t.Node, From: m.Sent, To: ended})
		}
	}
	return all
}

// lastSnapshotTo returns the last snapshot that was sent to a node by some time.
func (l *Ledger) lastSnapshotTo(node string, at time.Duration) (history.Message, bool) {
	for _, m := range slices.Backward(l.notes.Messages) {
		if m.What.Type == history.MessageSnapshot && m.What.To == node && m.What.Sent <= at {
			return m.What, true
		}
	}
	return history.Message{}, false
}

// reachedBy returns the last index that the process of a node had acknowledged or committed by some time. It looks
// only at the latest evidence of each kind, because a log can also become shorter.
func (l *Ledger) reachedBy(node string, at time.Duration) (index uint64) {
	for _, m := range slices.Backward(l.notes.Messages) {
		if m.Node == node && m.What.Type == history.MessageAck && m.What.Index > 0 && m.What.Sent <= at {
			if l.ended(node, m.What.Sent) >= at {
				index = m.What.Index
			}
			break
		}
	}
	for _, s := range slices.Backward(l.notes.Statuses) {
		if s.Node == node && s.At <= at {
			if l.ended(node, s.At) >= at {
				index = max(index, s.What.Commit)
			}
			break
		}
	}
	return index
}

func removals(l *Ledger) (all []Window) {
	for _, f := range l.notes.Faults {
		for _, node := range f.Took.Erased {
			w := Window{Node: node, From: f.Began, To: f.Healed}
			switch at, ok := l.removed(w); {
			case ok:
				w.To = after(at, margin) // a log is read with some delay
			case f.Confirmed || f.Nothing:
				continue
			default:
				// The member may apply its removal long before the harness learns of it, and a live checker looks meanwhile.
				w.To = after(w.To, margin)
			}
			all = append(all, w)
		}
	}
	return all
}
