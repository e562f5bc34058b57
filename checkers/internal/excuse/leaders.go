package excuse

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

const (
	// margin widens a handover on both sides: claims and statuses are recorded a little after the fact, and a node acts
	// on a new role a little after it reports it.
	margin = 500 * time.Millisecond
	// forwarding is how long after an election a node may still forward calls to the former leader.
	forwarding = 2 * time.Second
)

// reign is the time for which one process believed that it led. Times that never came are [history.Never].
type reign struct {
	node       string
	term, next uint64 // its own, and its successor's
	// won and replaced are the times of its own election and of the next one. By deposed it had learned of that, or had
	// ended, and by ended the latter.
	won, replaced, deposed, ended time.Duration
}

// survived reports whether the leader's process may still have run when its successor was elected.
func (r reign) survived() bool { return r.replaced < r.ended }

// reelectedIn reports whether another reign is a later one of the same process.
func (r reign) reelectedIn(other reign) bool {
	return other.node == r.node && other.won > r.won && other.won < r.ended
}

// handover is the time from the successor's election until the leader has learned of it or has ended.
func (r reign) handover() Window {
	return Window{From: r.replaced - margin, To: after(max(r.replaced, r.deposed), margin)}
}

// leaders returns the reigns that the claims and statuses of a run show, in order.
func (l *Ledger) leaders() []reign {
	if l.reigns != nil {
		return l.reigns
	}
	for _, claim := range l.notes.Claims {
		if n := len(l.reigns); n > 0 {
			last := &l.reigns[n-1]
			if claim.What.Term <= last.term {
				continue
			}
			last.next, last.replaced, last.deposed = claim.What.Term, claim.At, claim.At
			if claim.Node != last.node {
				last.deposed = min(last.ended, l.learned(last.node, last.next, last.won))
			}
			if last.deposed == history.Never && outsideFaults(l) == nil {
				// No status shows that the node stayed behind, so only a fault can have kept it from catching up.
				last.deposed = claim.At + catchUp
				for _, w := range merged(recentFaults(l)) {
					if w.overlaps(claim.At, last.deposed) {
						last.deposed = max(last.deposed, w.To)
					}
				}
			}
		}
		l.reigns = append(l.reigns, reign{
			node: claim.Node, term: claim.What.Term, won: claim.At, replaced: history.Never, deposed: history.Never,
			ended: l.ended(claim.Node, claim.At),
		})
	}
	return l.reigns
}

// learned returns when a node was first seen in a term or a later one, from some time on.
func (l *Ledger) learned(node string, term uint64, since time.Duration) time.Duration {
	all := l.notes.Statuses
	for _, s := range all[sort.Search(len(all), func(i int) bool { return all[i].At >= since }):] {
		if s.Node == node && s.What.Term >= term {
			return s.At
		}
	}
	return history.Never
}

// handoverAt returns the part of a handover in which the calls at a node may reach the old leader.
func (l *Ledger) handoverAt(r reign, node string) Window {
	r.deposed = min(r.deposed, l.learned(node, r.next, r.won))
	w := r.handover()
	w.Node = node
	return w
}

// LeaderAt returns the node that had won the highest term by some time, or "".
func (l *Ledger) LeaderAt(at time.Duration) string {
	all := l.leaders()
	if n := sort.Search(len(all), func(i int) bool { return all[i].won > at }); n > 0 {
		return all[n-1].node
	}
	return ""
}

func handovers(l *Ledger) (all []Window) {
	reigns := l.leaders()
	for i := 1; i < len(reigns); i++ {
		old, next := reigns[i-1], reigns[i]
		// Every node may reach the new leader before it is up to date. etcd reports a term once it has applied an entry
		// of it, and therefore all earlier ones.
		current := next.won
		if at := l.learned(next.node, next.term, old.won); at != history.Never {
			current = max(current, min(at, next.ended))
		}
		all = append(all, Window{From: next.won - margin, To: current + margin}, l.handoverAt(old, old.node))
		for _, node := range l.notes.MembersAt(-1) {
			all = append(all, l.handoverAt(old, node))
		}
	}
	return all
}

func newLeaders(l *Ledger) (all []Window) {
	for _, r := range l.leaders() {
		all = append(all, Window{From: r.won, To: r.won})
	}
	return l.untilSuccess(all, func(c history.Call) bool { return c.F() == "grant" })
}

func elections(l *Ledger) (all []Window) {
	nodes, statuses := l.notes.MembersAt(-1), l.notes.Statuses
	if len(nodes) == 0 {
		nodes = []string{AnyNode}
	}
	for _, c := range l.notes.Claims {
		later := statuses[sort.Search(len(statuses), func(i int) bool { return statuses[i].At >= c.At }):]
		for _, node := range nodes {
			w := Window{Node: node, From: c.At, To: c.At + l.notes.Test.Real(forwarding)}
			for i := 0; i < len(later) && later[i].At < w.To; i++ {
				if s := later[i]; s.Node == node && s.What.Term >= c.What.Term && s.What.Leader == c.Node {
					w.To = s.At
				}
			}
			all = append(all, w)
		}
	}
	return all
}

func nearElections(l *Ledger) (all []Window) {
	for _, c := range l.notes.Claims {
		all = append(all, Window{From: c.At - forwarding, To: c.At + forwarding})
	}
	return all
}

func launch(l *Ledger) []Window {
	load, _ := l.notes.Phase(history.PhaseLoad)
	return []Window{{From: -1, To: load.From - 1}}
}

func fastRenewals(l *Ledger) (all []Window) {
	if !l.notes.Test.Has(history.FastKeepAlive) {
		return nil
	}
	first := history.Never
	for _, r := range l.leaders() {
		all = append(all, Window{Node: r.node, From: r.won, To: max(r.replaced, r.deposed)})
		first = min(first, r.won)
	}
	for _, s := range l.notes.Statuses { // a cluster that sunder attached to has no claims
		if s.At < first && s.What.Role == "leader" {
			all = append(all, Window{Node: s.Node, From: s.At - margin, To: first})
		}
	}
	return all
}

func restartedLeaders(l *Ledger) (all []Window) {
	commits := func(c history.Call) bool { return c.F() == "write" || c.F() == "put" }
	for _, w := range l.untilSuccess(restarts(l), commits) {
		if i := slices.IndexFunc(l.notes.Claims, func(c history.Said[history.Claim]) bool {
			return c.Node == w.Node && w.overlaps(c.At, c.At)
		}); i >= 0 {
			all = append(all, Window{Node: w.Node, From: l.notes.Claims[i].At, To: w.To})
		}
	}
	return all
}

func secondSnapshots(l *Ledger) (all []Window) {
	ends := map[string]time.Duration{} // by node: the end of the process that received its last snapshot
	last := map[string]uint64{}        // the index of that snapshot, or 0 if the history does not have it
	for _, t := range l.notes.Told {
		if t.What.What != history.ToldInstalledSnapshot {
			continue
		}
		repeated := last[t.Node] != 0 && last[t.Node] == t.What.SnapshotIndex // etcd logs each snapshot twice
		if t.At < ends[t.Node] && !repeated {
			all = append(all, Window{Node: t.Node, From: t.At, To: after(ends[t.Node], margin)})
		}
		ends[t.Node] = l.ended(t.Node, t.At)
		last[t.Node] = t.What.SnapshotIndex
	}
	return all
}

// HeartbeatRaced decides [RacingHeartbeat]. high is a node's first message in some term, and low is its later message
// in a lower term. The node sent nothing in the lower term before entered, and that term's leader nothing before led.
func (l *Ledger) HeartbeatRaced(node string, high, low history.Message, entered, led time.Duration) bool {
	const soon = 3 * time.Second
	skipped := low.Started == high.Started && entered > cmp.Or(high.Asked, high.Sent) && led <= low.Sent
	return skipped && l.Uncovered(RacingHeartbeat, high.Sent, entered, node) <= soon
}

// delayedNodes returns the periods in which a fault may hold back a node's work or its messages.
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

// changedVoters returns the time from which the cluster may have had a voter fewer. A change is recorded only after it
// took effect, so the fault that may lead to it counts too.
func changedVoters(l *Ledger) (all []Window) {
	from := func(at time.Duration) { all = append(all, Window{From: at, To: history.Never}) }
	for _, f := range l.notes.Faults {
		if len(f.Took.Erased)+len(f.Took.Stopped) > 0 {
			from(f.Began)
		}
	}
	for _, m := range l.notes.Memberships {
		from(m.At)
	}
	if len(l.notes.Voters) > 0 { // the server changed them at an unknown time
		from(0)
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

// RestartedTimer applies [TimerRestart]: it reports whether elections left no stretch between two times that is longer
// than a lease may last, and if so counts the item.
func (l *Ledger) RestartedTimer(item int, from, to, lasts time.Duration) bool {
	for _, c := range l.notes.Claims {
		if c.At > from && c.At <= from+lasts {
			from = c.At
		}
	}
	return l.countIf(to <= from+lasts, TimerRestart, item)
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
