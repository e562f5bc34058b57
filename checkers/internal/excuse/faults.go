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

// during returns a window for each fault and each node that hit selects, from the injection until the end of the heal.
// A fault that reported that it did nothing is no evidence.
func (l *Ledger) during(hit func(history.Impact) []string) (all []Window) {
	for _, f := range l.notes.Faults {
		if f.Nothing {
			continue
		}
		for _, node := range hit(f.Took) {
			all = append(all, Window{node, f.Began, f.Healed, fmt.Sprintf("%s at %.3f s", f.F, f.Began.Seconds())})
		}
	}
	return all
}

// forGood extends windows to the end of the run, and completes their causes.
func forGood(all []Window, did string) []Window {
	for i := range all {
		all[i].To = history.Never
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

func restarts(l *Ledger) []Window {
	all := append(l.during(func(t history.Impact) []string { return slices.Concat(t.Killed, t.Erased) }), l.exits()...)
	for _, f := range l.notes.Faults {
		if f.Nothing {
			continue
		}
		for _, node := range f.Took.Version { // the node runs while the fault is held
			all = append(all, Window{Node: node, From: f.Began, To: f.InForce})
			if !slices.Contains(f.Took.Upgraded, node) {
				all = append(all, Window{Node: node, From: f.Healing, To: f.Healed})
			}
		}
	}
	return all
}

// ended returns the earliest time by which the process that a node ran at a given time had certainly ended, or
// [history.Never].
func (l *Ledger) ended(node string, ran time.Duration) time.Duration {
	at := history.Never
	for _, f := range l.notes.Faults {
		switch t := f.Took; {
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

// untilSuccess extends each window until the first successful call that began after it, at its node, and that matches.
func (l *Ledger) untilSuccess(all []Window, matches func(history.Call) bool) []Window {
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

func rejoins(l *Ledger) []Window {
	// The history does not show when a node that exited was started again, but it shows when the node answered.
	answered := l.untilSuccess(l.exits(), func(history.Call) bool { return true })
	all := append(restarts(l), answered...)
	for i := range all {
		all[i].To = after(all[i].To, catchUp)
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

// removed returns the time within a window at which its node was recorded as no member.
func (l *Ledger) removed(w Window) (at time.Duration, ok bool) {
	for _, m := range l.notes.Memberships {
		if w.overlaps(m.At, m.At) && !slices.Contains(m.What.Nodes, w.Node) {
			return m.At, true
		}
	}
	return 0, false
}

func erasedMembers(l *Ledger) []Window {
	return forGood(slices.DeleteFunc(l.during(erased), func(w Window) bool {
		_, replaced := l.removed(w)
		return replaced
	}), "erased a disk")
}

func damagedData(l *Ledger) []Window {
	const did = "may have damaged its data"
	all := forGood(l.during(func(t history.Impact) []string {
		return slices.Concat(t.Erased, notFull(t, failedDisk(t)))
	}), did)
	// What a single error has done shows at the next start.
	single := forGood(l.during(func(t history.Impact) []string { return notFull(t, t.Erring) }), did)
	for i, w := range single {
		single[i].To = l.ended(w.Node, w.From)
	}
	return append(all, l.untilSuccess(single, func(history.Call) bool { return true })...)
}

// notFull returns those of the nodes whose disk has other errors than a lack of space.
func notFull(t history.Impact, nodes []string) []string {
	return slices.DeleteFunc(slices.Clone(nodes), func(node string) bool { return slices.Contains(t.Full, node) })
}

func lostSyncedData(l *Ledger) []Window {
	all := slices.DeleteFunc(l.during(erased), func(w Window) bool { // a replacement is empty too, but is a new member
		return slices.ContainsFunc(l.notes.Memberships, func(m history.Said[history.Members]) bool {
			return !slices.Contains(m.What.Nodes, w.Node)
		})
	})
	for i, w := range all {
		all[i].Cause = w.Node
	}
	return forGood(all, "had lost data that it had synced, which Raft does not tolerate")
}

func mixedVersions(l *Ledger) []Window {
	return forGood(l.during(func(t history.Impact) []string {
		return slices.DeleteFunc(slices.Clone(t.Version), func(n string) bool { return slices.Contains(t.Upgraded, n) })
	}), "changed its version and back, which may leave data that it cannot read")
}

// powerFailures returns the windows in which a node may lose unsynced writes. That of a power failure ends when its
// heal begins, because the data is lost by then.
func powerFailures(l *Ledger) []Window {
	all := failedDisks(l)
	for _, f := range l.notes.Faults {
		for _, node := range f.Took.Unsynced {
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
	for i := range all {
		all[i].Node = AnyNode // any node may lead
	}
	return all
}

func anyFaults(l *Ledger) []Window {
	return l.during(func(history.Impact) []string { return []string{AnyNode} })
}

func recentFaults(l *Ledger) []Window {
	all := anyFaults(l)
	for i := range all {
		all[i].To = after(all[i].To, catchUp)
	}
	return all
}

func nodeFaults(l *Ledger) []Window {
	return l.during(func(t history.Impact) []string {
		if !t.Spares(AnyNode) { // the impact names no node
			return []string{AnyNode}
		}
		named := slices.Concat(t.Down, t.Stranded, t.Disk, t.Clock, t.Frozen, t.Version)
		for _, link := range slices.Concat(t.Cut, t.Lossy, t.Slow, t.Garbled) {
			named = append(named, link.From, link.To)
		}
		return slices.DeleteFunc(named, t.Spares)
	})
}

func quietConnections(l *Ledger) []Window {
	all := nodeFaults(l)
	for i, w := range all {
		all[i].To = after(w.To, w.To-w.From)
	}
	return all
}
