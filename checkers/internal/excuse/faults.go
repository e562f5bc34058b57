package excuse

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// catchUp is the time after a fault by which a node has certainly caught up.
const catchUp = 5 * time.Second

// during returns a window for each fault and each node that a function selects, from the injection until the end of
// the heal. A fault that reported that it did nothing is no evidence.
func (l *Ledger) during(selects func(history.Impact) []string) (all []Window) {
	for _, f := range l.notes.Faults {
		if f.Nothing {
			continue
		}
		for _, node := range selects(f.Impact) {
			all = append(all, windowOf(f, node))
		}
	}
	return all
}

func windowOf(f history.Fault, node string) Window {
	return Window{node, f.Began, f.Healed, fmt.Sprintf("%s at %.3f s", f.F, f.Began.Seconds())}
}

// forGood extends windows to the end of the run, and completes their causes.
func forGood(all []Window, did string) []Window {
	for i := range all {
		all[i].To = history.Never
	}
	return because(all, did)
}

// because completes the causes of windows.
func because(all []Window, did string) []Window {
	for i := range all {
		all[i].Cause += " " + did
	}
	return all
}

// wholeRun returns one window for all nodes and times, if there is a cause.
func wholeRun(cause string) []Window {
	if cause == "" {
		return nil
	}
	return []Window{{AnyNode, 0, history.Never, cause}}
}

func wholeRunIf(holds bool) []Window {
	if !holds {
		return nil
	}
	return []Window{{To: history.Never}}
}

// failedDisk selects the nodes whose disk returns errors, as opposed to being slow.
func failedDisk(t history.Impact) []string {
	return slices.DeleteFunc(slices.Clone(t.Disk), func(node string) bool { return !slices.Contains(t.Down, node) })
}

func (l *Ledger) exits() (all []Window) {
	for _, e := range l.notes.Exits {
		all = append(all, Window{Node: e.Node, From: e.At, To: e.At})
	}
	return all
}

// Restarts returns the periods in which a process of a node ends, and another begins.
func Restarts(l *Ledger) []Window {
	all := append(l.during(func(t history.Impact) []string { return slices.Concat(t.Killed, t.Erased) }), l.exits()...)
	for _, f := range l.notes.Faults {
		if f.Nothing {
			continue
		}
		for _, node := range f.Impact.Version { // the node runs while the fault is held
			all = append(all, Window{Node: node, From: f.Began, To: f.InForce})
			if !slices.Contains(f.Impact.Upgraded, node) {
				all = append(all, Window{Node: node, From: f.Healing, To: f.Healed})
			}
		}
	}
	return all
}

// Ended returns the earliest time by which the process that a node ran at a given time had certainly ended, or
// [history.Never].
func (l *Ledger) Ended(node string, ran time.Duration) time.Duration {
	at := history.Never
	for _, f := range l.notes.Faults {
		switch t := f.Impact; {
		case !f.Confirmed || f.Began < ran:
		case slices.Contains(t.Killed, node) && slices.Contains(t.Disk, node): // it may run on with a failing disk
			at = min(at, f.Healed)
		case slices.Contains(t.Killed, node) || slices.Contains(t.Version, node):
			at = min(at, f.InForce)
		}
	}
	for _, e := range l.notes.Exits {
		if e.Node == node && e.At > ran {
			at = min(at, e.At)
		}
	}
	return at
}

// UntilSuccess extends each window until the first successful call that began after it, at its node, and that matches.
func (l *Ledger) UntilSuccess(all []Window, matches func(history.Call) bool) []Window {
	byEnd := make([]*Window, len(all))
	for i := range all {
		byEnd[i] = &all[i]
	}
	slices.SortFunc(byEnd, func(a, b *Window) int { return cmp.Compare(a.To, b.To) })
	var open []*Window
	for c := range l.calls {
		if c.Kind() != history.OK || !matches(c) {
			continue
		}
		for ; len(byEnd) > 0 && byEnd[0].To <= c.Begin(); byEnd = byEnd[1:] {
			byEnd[0].To = history.Never
			open = append(open, byEnd[0])
		}
		for _, w := range open {
			if w.Node == AnyNode || w.Node == c.Node() {
				w.To = min(w.To, c.End())
			}
		}
		// Calls come in the order of their starts, so no later one ends before this one began.
		open = slices.DeleteFunc(open, func(w *Window) bool { return w.To <= c.Begin() })
	}
	for _, w := range byEnd {
		w.To = history.Never
	}
	return all
}

// untilServed extends each window until its node has answered a call that began after it.
func (l *Ledger) untilServed(all []Window) []Window {
	return l.UntilSuccess(all, func(history.Call) bool { return true })
}

// firstContact is the time from when a node knows its leader until it has accepted a message of that leader.
const firstContact = time.Second

func rejoins(l *Ledger) []Window {
	// The history does not show when a node that exited was started again, but it shows when the node answered.
	all := append(Restarts(l), l.untilServed(l.exits())...)
	for i, w := range all {
		all[i].To = after(w.To, catchUp)
		for _, s := range l.statusesSince(w.To) {
			if s.Node == w.Node && s.What.Leader != "" {
				all[i].To = min(all[i].To, s.At+firstContact)
				break
			}
		}
	}
	return all
}

func outages(l *Ledger) []Window {
	all := l.during(func(t history.Impact) []string { return t.Down })
	for i := range all {
		all[i].To = all[i].From
	}
	return append(all, l.exits()...)
}

func erased(t history.Impact) []string { return t.Erased }

func erasedDisks(l *Ledger) []Window {
	all := l.during(erased)
	for _, m := range l.notes.Memberships {
		for _, node := range l.notes.MembersAt(-1) {
			if !slices.Contains(m.What.Nodes, node) {
				all = append(all, Window{Node: node, From: m.At, To: m.At})
			}
		}
	}
	return all
}

func erasedVoters(l *Ledger) []Window {
	return forGood(l.during(erased), "erased a disk")
}

func erasedMembers(l *Ledger) []Window {
	return forGood(slices.DeleteFunc(l.erasures(), l.replaced), "erased a disk")
}

// StaysErased decides [ErasedVoter] for a disk that cannot be read at the end.
func (l *Ledger) StaysErased(node string) bool { return l.Covers(OwnCluster, node, 0, history.Never) }

func damagedData(l *Ledger) []Window {
	// What errors have done shows at the next start.
	passing := l.during(func(t history.Impact) []string { return notFull(t, failedDisk(t)) })
	for _, w := range l.during(func(t history.Impact) []string { return notFull(t, t.Erring) }) {
		w.To = l.Ended(w.Node, w.From)
		passing = append(passing, w)
	}

	// Damaged bytes may first be read at any later start, unless the member was replaced.
	var lasting []Window
	for _, w := range l.erasures() {
		if l.replaced(w) {
			passing = append(passing, w)
		} else {
			w.To = history.Never
			lasting = append(lasting, w)
		}
	}
	return because(append(lasting, l.untilServed(passing)...), "may have damaged its data")
}

// notFull returns those of the nodes whose disk has other errors than a lack of space.
func notFull(t history.Impact, nodes []string) []string {
	return slices.DeleteFunc(slices.Clone(nodes), func(node string) bool { return slices.Contains(t.Full, node) })
}

func lostSyncedData(l *Ledger) []Window {
	all := slices.DeleteFunc(l.during(erased), func(w Window) bool { // a replacement is empty too, but is a new member
		return slices.ContainsFunc(l.notes.Memberships, func(m history.Observed[history.Members]) bool {
			return !slices.Contains(m.What.Nodes, w.Node)
		})
	})
	for i, w := range all {
		all[i].Cause = w.Node
	}
	return forGood(all, "had lost data that it had synced, which Raft does not tolerate")
}

func mixedVersions(l *Ledger) []Window {
	changed := l.during(func(t history.Impact) []string {
		return slices.DeleteFunc(slices.Clone(t.Version), func(n string) bool { return slices.Contains(t.Upgraded, n) })
	})
	return because(l.untilServed(changed), "changed its version and back, which may leave data that it cannot read")
}

// powerFailures returns the windows in which a node may lose unsynced writes. That of a power failure ends when its
// heal begins, because the data is lost by then.
func powerFailures(l *Ledger) []Window {
	all := failedDisks(l)
	for _, f := range l.notes.Faults {
		for _, node := range f.Impact.Unsynced {
			if !f.Nothing {
				all = append(all, Window{Node: node, From: f.Began, To: f.Healing})
			}
		}
	}
	return all
}

func failedDisks(l *Ledger) []Window { return l.during(failedDisk) }

func clockFaults(l *Ledger) []Window {
	all := l.during(func(t history.Impact) []string { return t.Clock })
	all = slices.DeleteFunc(all, func(w Window) bool {
		leaders := l.leadersDuring(w.From, w.To)
		return leaders != nil && !slices.Contains(leaders, w.Node)
	})
	for i := range all {
		all[i].Node = AnyNode // the leader times the leases of all
	}
	return all
}

func anyFaults(l *Ledger) []Window {
	return l.during(func(history.Impact) []string { return []string{AnyNode} })
}

// recently extends windows by the time that nodes need to catch up.
func recently(all []Window) []Window {
	for i := range all {
		all[i].To = after(all[i].To, catchUp)
	}
	return all
}

// AnyFaultRecent decides [RecentFault] for a notification that may come through any member.
func (l *Ledger) AnyFaultRecent(from, to time.Duration) bool {
	return l.Covers(AnyFault, AnyNode, from-catchUp, to)
}

func recentFaults(l *Ledger) (all []Window) {
	for _, f := range l.notes.Faults {
		if f.Nothing {
			continue
		}
		for _, node := range leftBehind(f.Impact, l.leadersDuring(f.Began, after(f.Healed, catchUp))) {
			all = append(all, Window{Node: node, From: f.Began, To: f.Healed})
		}
	}
	return recently(all)
}

// leftBehind returns the nodes that a fault may keep from following some leaders, which are nil if unknown.
func leftBehind(t history.Impact, leaders []string) []string {
	nodes := hit(t)
	leads := func(node string) bool { return slices.Contains(leaders, node) }
	if leaders == nil || slices.ContainsFunc(nodes, leads) {
		return []string{AnyNode}
	}

	for _, link := range slices.Concat(t.Cut, t.Lossy, t.Slow, t.Garbled, t.Stalled) {
		if leads(link.From) {
			nodes = append(nodes, link.To)
		}
		if leads(link.To) {
			nodes = append(nodes, link.From)
		}
	}
	return nodes
}

// hit selects the nodes that have a fault themselves, or on their links to clients.
func hit(t history.Impact) []string {
	if !t.Spares(AnyNode) { // the impact names no node
		return []string{AnyNode}
	}
	named := slices.Concat(t.Down, t.Stranded, t.Disk, t.Clock, t.Frozen, t.Version)
	for _, link := range slices.Concat(t.Cut, t.Lossy, t.Slow, t.Garbled) {
		named = append(named, link.From, link.To)
	}
	return slices.DeleteFunc(named, t.Spares)
}

func nodeFaults(l *Ledger) []Window { return l.during(hit) }

// disconnections returns the windows in which the connections of a node to its clients may die without a sign. They
// outlast their faults, because TCP backs off. An operation that names no node, such as a defragmentation, ends no
// connection, nor does a stall. Any other fault that names none may end all.
func (l *Ledger) disconnections() (all []Window) {
	for _, f := range l.notes.Faults {
		if f.Nothing {
			continue
		}
		nodes := disconnected(f.Impact)
		endsNone := f.Maintenance() || f.Impact.Held || onlyStopsWrites(f.Impact)
		if namesNoNode := !f.Impact.Spares(AnyNode); namesNoNode && !endsNone {
			nodes = []string{AnyNode}
		}
		for _, node := range nodes {
			all = append(all, backedOff(Window{Node: node, From: f.Began, To: f.Healed}))
		}
	}
	return all
}

// disconnected selects those of the nodes of [hit] that are killed, or lose their network or links to clients.
func disconnected(t history.Impact) []string {
	t.Down = slices.DeleteFunc(slices.Clone(t.Down), func(node string) bool { return slices.Contains(t.Paused, node) })
	t.Down = slices.Concat(t.Down, t.Killed, t.Unplugged)
	t.Disk = nil
	t.Clock = nil
	t.Frozen = nil
	return slices.DeleteFunc(hit(t), func(node string) bool { return node == AnyNode })
}

// onlyStopsWrites reports whether an impact keeps clients from writing, and hits no node.
func onlyStopsWrites(t history.Impact) bool { return !t.Spares(AnyNode) && (t.Idle || t.ReadOnly) }

func quietConnections(l *Ledger) []Window {
	return l.during(func(t history.Impact) []string {
		if onlyStopsWrites(t) {
			return nil
		}
		return hit(t)
	})
}

// backedOff doubles the length of a window.
func backedOff(w Window) Window {
	w.To = after(w.To, w.To-w.From)
	return w
}

// Unexplained applies [quietConnection] to a watch or a local wait that was opened at a node, and was silent from since
// to until. It returns the first part of that silence which no fault explains and which is long enough, or else counts
// the watch.
func (l *Ledger) Unexplained(
	watch int, node string, opened, since, until, enough time.Duration,
) (from, to time.Duration, ok bool) {
	for _, w := range l.disconnections() {
		if (w.Node == node || w.Node == AnyNode) && w.overlaps(opened+1, until) {
			until = w.From
		}
	}

	for since <= until-enough {
		w, found := l.Find(quietConnection, node, since+1, until)
		if !found {
			return since, until, true
		}
		if since <= w.From-enough {
			return since, w.From, true
		}
		since = w.To
	}
	l.Count(quietConnection, watch)
	return 0, 0, false
}
