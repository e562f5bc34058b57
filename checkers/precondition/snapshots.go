package precondition

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/harness/history"
)

// SecondSnapshot requires that the node has received a snapshot while it may still be applying another.
var SecondSnapshot = excuse.DeclarePrecondition(secondSnapshots, excuse.Rule{
	Name:     "second-snapshot",
	Checkers: []string{"log"},
	Event:    "one process receives a second snapshot, and has not shown that it applied the first",
	Anomaly:  "a panic (variant received-snapshot-is-gone)",
	Node:     "that node",
	Period:   "until it saves a later snapshot, acknowledges a write or ends",
	Why:      "etcd deletes the first snapshot, which it may not have applied.",
})

// secondSnapshots returns the periods in which a process has received a snapshot, and may not have applied the one
// before it.
func secondSnapshots(l *excuse.Ledger) (all []excuse.Window) {
	previous := map[string]history.Observed[history.Step]{} // by node
	for _, t := range l.Notes().LoggedSteps {
		if t.What.What != history.StepInstalledSnapshot {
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

		if until := min(appliedBy(l, first), l.Ended(t.Node, first.At)); t.At < until {
			all = append(all, excuse.Window{Node: t.Node, From: t.At, To: excuse.ReadBy(until)})
		}
	}
	return all
}

// appliedBy returns a time by which a node had applied a snapshot that it had received, or [history.Never].
func appliedBy(l *excuse.Ledger, received history.Observed[history.Step]) time.Duration {
	at := l.UntilSuccess([]excuse.Window{{Node: received.Node, To: received.At}}, commits)[0].To
	for _, t := range l.Notes().LoggedSteps {
		saved := t.Node == received.Node && t.What.What == history.StepSavedSnapshot
		if index := received.What.SnapshotIndex; saved && index != 0 && t.What.SnapshotIndex > index {
			return min(at, t.At)
		}
	}
	return at
}

// OlderSnapshot requires that the last snapshot that the node has saved is not its newest.
var OlderSnapshot = excuse.DeclarePrecondition(olderSnapshots, excuse.Rule{
	Name:     "older-snapshot",
	Checkers: []string{"recovery"},
	Event:    "a node saves a snapshot that is older than one that it has received",
	Anomaly:  "it cannot read its WAL at a start (variant older-snapshot-saved-last)",
	Node:     "that node",
	Period:   "until its next snapshot",
	Why:      "etcd 3.7 starts from the last snapshot in its WAL, and not from the newest.",
})

// olderSnapshots returns the periods in which the last snapshot that a node has stored is not its newest.
func olderSnapshots(l *excuse.Ledger) (all []excuse.Window) {
	received := map[string]history.Observed[history.Step]{} // by node: the last installed snapshot
	open := map[string]int{}                                // by node: an index of all
	for _, t := range l.Notes().LoggedSteps {
		saved := t.What.What == history.StepSavedSnapshot
		if !saved && t.What.What != history.StepInstalledSnapshot {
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
		case t.What.SnapshotIndex < newer.What.SnapshotIndex && t.At <= excuse.ReadBy(l.Ended(t.Node, newer.At)):
			open[t.Node] = len(all)
			all = append(all, excuse.Window{Node: t.Node, From: t.At, To: history.Never})
		}
	}
	return all
}

// LostOwnSnapshot requires that a power failure has undone the renaming of a snapshot that the node had received.
var LostOwnSnapshot = excuse.DeclarePrecondition(lostSnapshots, excuse.Rule{
	Name:     "lost-own-snapshot",
	Checkers: []string{"log", "recovery"},
	Event:    "within 15 s of receiving a snapshot, a node loses a name that ends in .snap.db, or all unsynced names",
	Anomaly:  "it cannot start",
	Node:     "that node",
	Period:   "from the power failure on",
	Why:      "etcd renames the snapshot to its database, and does not sync the directory.",
})

// LostSnapshot requires that of any node, because two hashes do not show which of them is wrong.
var LostSnapshot = excuse.DeclarePrecondition(func(l *excuse.Ledger) []excuse.Window {
	all := lostSnapshots(l)
	for i := range all {
		all[i].Node = excuse.AnyNode
	}
	return all
}, excuse.Rule{
	Name:     "lost-snapshot",
	Checkers: []string{"state"},
	Event:    "within 15 s of receiving a snapshot, a node loses a name that ends in .snap.db, or all unsynced names",
	Anomaly:  "diverged state",
	Node:     "any",
	Period:   "from the power failure on",
	Why:      "etcd renames the snapshot to its database, and does not sync the directory.",
})

// lostSnapshots returns the periods after such power failures.
func lostSnapshots(l *excuse.Ledger) (all []excuse.Window) {
	const soon = 15 * time.Second // a simulated disk keeps older renames, but a fault can delay the rename
	for _, f := range l.Notes().Faults {
		var seen struct {
			Lost  map[string]int      `json:"names_lost"`
			Paths map[string][]string `json:"paths_lost"`
		}
		_ = json.Unmarshal(f.Evidence, &seen) // other faults have no such evidence
		for _, node := range slices.Sorted(maps.Keys(seen.Lost)) {
			received := func(t history.Observed[history.Step]) bool {
				recent := f.Began-soon <= t.At && t.At <= excuse.ReadBy(f.InForce)
				return t.Node == node && t.What.What == history.StepInstalledSnapshot && recent
			}
			// Only the fault lost-names lists no paths. It undoes every rename that was not synced, as this one is not.
			lostAll := seen.Lost[node] > 0 && len(seen.Paths[node]) == 0
			lost := lostAll || slices.ContainsFunc(seen.Paths[node], isReceivedSnapshot)
			if lost && slices.ContainsFunc(l.Notes().LoggedSteps, received) {
				all = append(all, excuse.Window{Node: node, From: f.Began, To: history.Never})
			}
		}
	}
	return all
}

func isReceivedSnapshot(path string) bool { return strings.HasSuffix(path, ".snap.db") }
