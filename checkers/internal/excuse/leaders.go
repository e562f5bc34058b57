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

// handover is the time from the successor's election until the leader has learned of it or has ended.
func (r reign) handover() Window {
	return Window{From: r.replaced - margin, To: after(r.steppedDown(), margin)}
}

// steppedDown returns a time by which the leader no longer believed that it led. It needs no margin, because statuses
// and claims are recorded after the fact. etcd demotes its lessor before it applies an entry of the new term, which its
// status reports, and hashicorp/raft becomes a follower before it stores the term.
func (r reign) steppedDown() time.Duration { return max(r.replaced, r.deposed) }

// mayLead reports whether the leader may have believed that it led at some time in a period.
func (r reign) mayLead(from, to time.Duration) bool {
	return r.won-margin <= to && from <= r.handover().To
}

// resigned returns a time by which a leader had stopped its leases' timers and refused to renew them. A leader without
// a quorum logs that it steps down long before it learns of a successor, and acts on that unless it is held up.
func (l *Ledger) resigned(r reign) time.Duration {
	steps := l.notes.LoggedSteps
	for _, t := range steps[sort.Search(len(steps), func(i int) bool { return steps[i].At > r.won }):] {
		if t.Node == r.node && t.What.What == history.StepFollower && cmp.Or(t.What.Term, r.term) >= r.term {
			return min(r.steppedDown(), after(l.released(r.node, t.At), margin))
		}
	}
	return r.steppedDown()
}

// ledDuring reports whether a node may have acted as the leader at some time in a period.
func (l *Ledger) ledDuring(node string, from, to time.Duration) bool {
	return slices.ContainsFunc(l.leaders(), func(r reign) bool {
		return r.node == node && r.mayLead(from, to) && from <= l.resigned(r)
	})
}

// heldUp covers the periods in which some goroutines of a node may not run.
var heldUp = &Rule{windows: func(l *Ledger) []Window {
	return append(l.stalled(shortStall), l.during(func(t history.Impact) []string {
		if t.Held { // the impact of a stall at a failpoint does not name the node
			return []string{AnyNode}
		}
		return slices.Concat(t.Paused, t.Frozen, t.Disk)
	})...)
}}

// released returns the end of the periods in which a node is held up at about some time, or else that time.
func (l *Ledger) released(node string, at time.Duration) time.Duration {
	w, held := l.Find(heldUp, node, at, after(at, margin))
	for held && at < history.Never {
		at = after(w.To, 1)
		w, held = l.Find(heldUp, node, at, at)
	}
	return at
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
				for _, w := range merged(recently(anyFaults(l))) {
					if w.overlaps(claim.At, last.deposed) {
						last.deposed = max(last.deposed, w.To)
					}
				}
			}
		}
		l.reigns = append(l.reigns, reign{
			node: claim.Node, term: claim.What.Term, won: claim.At, replaced: history.Never, deposed: history.Never,
			ended: l.Ended(claim.Node, claim.At),
		})
	}
	return l.reigns
}

func (l *Ledger) statusesSince(at time.Duration) []history.Observed[history.Status] {
	all := l.notes.Statuses
	return all[sort.Search(len(all), func(i int) bool { return all[i].At >= at }):]
}

// leadersDuring returns the nodes that may have believed that they led at some time in a period, or nil if that is
// unknown.
func (l *Ledger) leadersDuring(from, to time.Duration) (nodes []string) {
	if l.LeaderAt(from) == "" {
		return nil
	}
	for _, r := range l.leaders() {
		if r.mayLead(from, to) {
			nodes = append(nodes, r.node)
		}
	}
	return nodes
}

// learned returns when a node was first seen in a term or a later one, from some time on.
func (l *Ledger) learned(node string, term uint64, since time.Duration) time.Duration {
	for _, s := range l.statusesSince(since) {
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

// LateAnswers returns the parts of handovers in which a fault may deliver earlier messages to the old leader.
func LateAnswers(l *Ledger) (all []Window) {
	for _, r := range l.leaders() {
		toLeader := func(link history.Link) bool { return link.To == r.node }
		for _, f := range l.notes.Faults {
			if f.Nothing || !r.survived() || f.Began > r.replaced || f.Healed < r.handover().From {
				continue
			}
			w := r.handover()
			switch t := f.Impact; {
			case slices.ContainsFunc(slices.Concat(t.Slow, t.Lossy), toLeader):
				all = append(all, w)
			case slices.ContainsFunc(t.Cut, toLeader) && f.Healing <= w.To:
				w.From = max(w.From, f.Healing)
				all = append(all, w)
			}
		}
	}
	return all
}

func newLeaders(l *Ledger) (all []Window) {
	for _, r := range l.leaders() {
		all = append(all, Window{From: r.won, To: r.won})
	}
	return l.UntilSuccess(all, func(c history.Call) bool { return c.F() == "grant" })
}

func elections(l *Ledger) (all []Window) {
	nodes := l.notes.MembersAt(-1)
	if len(nodes) == 0 {
		nodes = []string{AnyNode}
	}
	for _, c := range l.notes.Claims {
		later := l.statusesSince(c.At)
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
		all = append(all, Window{Node: r.node, From: r.won, To: r.steppedDown()})
		first = min(first, r.won)
	}
	for _, s := range l.notes.Statuses { // a cluster that sunder attached to has no claims
		if s.At < first && s.What.Role == "leader" {
			all = append(all, Window{Node: s.Node, From: s.At - margin, To: first})
		}
	}
	return all
}

// RestartedTimer applies [timerRestart]: it reports whether elections left no stretch between two times that is longer
// than a lease may last, and if so counts the item.
func (l *Ledger) RestartedTimer(item int, from, to, lasts time.Duration) bool {
	for _, c := range l.notes.Claims {
		if c.At > from && c.At <= from+lasts {
			from = c.At
		}
	}
	return l.countIf(to <= from+lasts, timerRestart, item)
}
