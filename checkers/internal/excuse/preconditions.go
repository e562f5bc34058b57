package excuse

import (
	"cmp"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// These are the preconditions of known bugs that a checker decides. Package precondition declares the others.
var (
	DeposedRevoke = rule(Rule{
		Name: "deposed-revoke", Effect: Attributed,
		Checkers: []string{"lease", "kv"},
		Event: "a leader is paused or held up when it is replaced, and the lease runs out on its timer before it has " +
			"stepped down",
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
	QueuedRevoke = rule(Rule{
		Name: "queued-revoke", Effect: Attributed,
		Checkers: []string{"lease", "kv"},
		Event: "as for deposed-revoke, if nothing held the leader up; it has stepped down 0.5 s after it logs that it " +
			"follows",
		Anomaly: "a lease ends early (variant in-handover)",
		Node:    "any",
		Period:  "as for deposed-revoke",
		Why:     "Such a leader's proposals are lost with its log, unless they still wait, so this has a bound of its own.",
		Variant: "in-handover",
		Clause:  "leadership had just changed, and the old leader may still have had revocations to send",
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
		Event: "a leader's process outlives the next election, and a keep-alive is sent before it has stepped down; " +
			"not once it has run in isolation for four election timeouts and 1 s, in which it must step down",
		Anomaly: "a lease ends early (variant in-handover)",
		Node:    "any",
		Period:  "from one TTL after the election; in Consul, two",
		Why:     "The new leader does not learn of a renewal that the old one answered.",
		Variant: "in-handover",
		Clause:  "leadership had just changed, and a deposed leader can still renew leases",
	})
	RetriedExpiry = rule(Rule{
		Name: "retried-expiry", Effect: Attributed,
		Checkers: []string{"lease"},
		Event: "a Consul server that leads, or has just stepped down, logs a failed expiry when the session's timer can " +
			"have fired; its process leads when a retry is due, and logs no failure for it",
		Anomaly: "a session ends early (variant on-retry)",
		Node:    "any",
		Period:  "0.5 s around that retry, not counting faults",
		Why:     "Consul retries the expiry after 10, 20, 40, 80 and 160 s, without looking at renewals.",
		Variant: "on-retry",
		Clause:  "the leader had logged a failed expiry, and retried it just then",
	})
	LeftoverTimer = rule(Rule{
		Name: "leftover-timer", Effect: Attributed,
		Checkers: []string{"lease"},
		Event:    "as for retried-expiry, if a follower logs the first failure within twice the TTL after a failed barrier",
		Anomaly:  "a session ends early (variant on-retry)",
		Node:     "any",
		Period:   "as for retried-expiry",
		Why:      "A server that loses the leadership before its first barrier does not stop its timers.",
		Variant:  "on-retry",
		Clause:   "the leader had kept a timer from a short earlier term, and retried its failed expiry just then",
	})
	LateRenewal = rule(Rule{
		Name: "late-renewal", Effect: Attributed,
		Checkers: []string{"lease"},
		Event:    "a Consul session is not renewed for twice its TTL, and then by a call that can reach a leader",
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
		Event: "an etcd lease falls due while a keep-alive is in flight, and a fault or a busy machine holds up the " +
			"leader",
		Anomaly: "the keep-alive succeeds, and the lease still ends (variant during-renewal)",
		Node:    "any",
		Period:  "at most until 0.5 s after a later grant or revocation",
		Why:     "The leader does not check again whether the lease has expired, and its revocation is under way.",
		Variant: "during-renewal",
		Clause:  "the lease fell due while the keep-alive was in flight",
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
	FastRefusal = rule(Rule{
		Name: "fast-refusal", Effect: Attributed,
		Checkers: []string{"kv"},
		Event:    "a lease is due to expire, and a follower grants its ID again, while etcd's gate FastLeaseKeepAlive is on",
		Anomaly:  "a keep-alive is told that the new lease is gone (variant new-lease-reported-gone)",
		Node:     "the leader",
		Period:   "until an answer of the leader shows that it has applied the end of the old lease",
		Why:      "The leader finds the old lease, so it does not wait for its log, and reports that lease's end.",
		Variant:  "new-lease-reported-gone",
		Clause:   "the leader may still have had an expired lease with this ID",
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

// DeclarePrecondition adds a rule that holds for a finding if one of some windows has its node and its time.
func DeclarePrecondition(windows func(*Ledger) []Window, r Rule) history.Precondition {
	r.Effect = Attributed
	r.windows = windows
	return rule(r).Precondition()
}

// Notes returns the notes of the run, for the windows of a precondition.
func (l *Ledger) Notes() *history.Notes { return l.notes }

// ReadBy returns the time by which the history has a line that a node logged at some time.
func ReadBy(logged time.Duration) time.Duration { return after(logged, margin) }

// Precondition returns the name by which a known bug requires the rule.
func (r *Rule) Precondition() history.Precondition { return history.Precondition(r.Name) }

// Meets reports whether a precondition holds for a node at some time. One that needs more than a node and a time never
// does: its checker decides it, and names it in the finding.
func (l *Ledger) Meets(p history.Precondition, node string, at time.Duration) bool {
	return slices.ContainsFunc(Table, func(r *Rule) bool {
		return r.Precondition() == p && r.Effect == Attributed && r.windows != nil && l.Covers(r, node, at, at)
	})
}

// MetSince returns since when a precondition has held that holds at some time, for the first of some nodes. It returns
// 0 if the precondition has no periods.
func (l *Ledger) MetSince(p history.Precondition, nodes []string, at time.Duration) time.Duration {
	i := slices.IndexFunc(Table, func(r *Rule) bool { return r.Precondition() == p && r.windows != nil })
	if i < 0 {
		return 0
	}
	w, _ := l.Find(Table[i], append(slices.Clip(nodes), AnyNode)[0], at, at)
	return w.From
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
		nodes := slices.Concat(f.Impact.Down, f.Impact.Frozen, f.Impact.Disk)
		for _, link := range slices.Concat(f.Impact.Cut, f.Impact.Lossy, f.Impact.Slow) {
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

	followed := slices.ContainsFunc(l.notes.LoggedSteps, func(t history.Observed[history.Step]) bool {
		return t.Node == node && t.What.What == history.StepFollower && t.At >= high.Sent && t.At <= high.Sent+soon
	})
	keptTerm := func(m history.Observed[history.Message]) bool {
		between := m.What.Asked > high.Sent+soon && m.What.Sent < low.Asked
		return between && m.Node == node && m.What.Term >= high.Term
	}
	return followed && !slices.ContainsFunc(l.notes.Messages, keptTerm)
}

// outdatedSnapshots returns the periods in which the last snapshot that a process has installed was behind its own log.
func outdatedSnapshots(l *Ledger) (all []Window) {
	open := map[string]int{} // by node: an index of all
	for _, t := range l.notes.LoggedSteps {
		if t.What.What != history.StepInstalledSnapshot {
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
		if ended := l.Ended(t.Node, m.Sent); t.At <= ended {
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
			if l.Ended(node, m.What.Sent) >= at {
				index = m.What.Index
			}
			break
		}
	}
	for _, s := range slices.Backward(l.notes.Statuses) {
		if s.Node == node && s.At <= at {
			if l.Ended(node, s.At) >= at {
				index = max(index, s.What.Commit)
			}
			break
		}
	}
	return index
}
