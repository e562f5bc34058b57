package precondition

import "github.com/sunder-dev/sunder/checkers/internal/excuse"

// EntryOfLaterTerm requires that a deposed leader has sent an entry that it created in its successor's term. The
// checkers wire and stored decide that.
var EntryOfLaterTerm = excuse.DeclarePrecondition(nil, excuse.Rule{
	Name:     "entry-of-later-term",
	Checkers: []string{"wire", "stored"},
	Event:    "an append has an entry of a higher term than its own, which differs from the copy of that term's leader",
	Anomaly:  "a diverged log; on the disks, only if all end up with the same entry at that index",
	Node:     "its sender",
	Period:   "that message",
	Why:      "hashicorp/raft reads the term anew when it stores a write, and a heartbeat may just have raised it.",
})
