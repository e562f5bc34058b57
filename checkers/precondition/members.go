package precondition

import (
	"slices"

	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/harness/history"
)

// RestartedLeader requires that the node leads after a restart, and has not committed a write yet.
var RestartedLeader = excuse.DeclarePrecondition(restartedLeaders, excuse.Rule{
	Name:     "restarted-leader",
	Checkers: []string{"log"},
	Event:    "a node restarts, and wins an election",
	Anomaly:  "a panic (variant database-ahead-of-snapshot)",
	Node:     "that node",
	Period:   "until it acknowledges a write",
	Why:      "etcd's database may be ahead of the commit index in its log.",
})

func restartedLeaders(l *excuse.Ledger) (all []excuse.Window) {
	for _, w := range l.UntilSuccess(excuse.Restarts(l), commits) {
		if i := slices.IndexFunc(l.Notes().Claims, func(c history.Observed[history.Claim]) bool {
			return c.Node == w.Node && w.From <= c.At && c.At <= w.To
		}); i >= 0 {
			all = append(all, excuse.Window{Node: w.Node, From: l.Notes().Claims[i].At, To: w.To})
		}
	}
	return all
}

// commits reports whether a node answers a call only once it has applied the call's own entry.
func commits(c history.Call) bool { return c.F() == "write" || c.F() == "put" }

// RemovedMember requires that the node is being removed.
var RemovedMember = excuse.DeclarePrecondition(removals, excuse.Rule{
	Name:     "removed-member",
	Checkers: []string{"log"},
	Event:    "a fault removes a member",
	Anomaly:  "a panic (variant own-id-is-unknown)",
	Node:     "that node",
	Period:   "until its removal is recorded",
	Why:      "The member has applied its own removal, and was about to exit.",
})

func removals(l *excuse.Ledger) (all []excuse.Window) {
	for _, f := range l.Notes().Faults {
		for _, node := range f.Impact.Erased {
			w := l.Erasure(f, node)
			switch at, ok := l.Removed(w); {
			case ok:
				w.To = excuse.ReadBy(at)
			case f.Nothing, f.Confirmed && !excuse.RequestedRemoval(f):
				continue
			default:
				// The member may apply its removal long before the harness learns of it, and a live checker looks meanwhile.
				w.To = excuse.ReadBy(w.To)
			}
			all = append(all, w)
		}
	}
	return all
}
