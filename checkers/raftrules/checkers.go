package raftrules

import "github.com/sunder-dev/sunder/checkers/checking"

// Checkers returns the checkers of this package, by name.
func Checkers() map[string]checking.Entry {
	return map[string]checking.Entry{
		"wire": {
			About: "the Raft messages between members follow the rules of elections, replication and durability", Members: 2,
			Live: checking.LiveNotes,
			New:  func(o checking.Options, _ string) checking.Checker { return wire{o} },
		},
		"stored": {
			About: "on the members' disks, votes are durable and unique, terms never decrease, and logs match",
			Live:  checking.LiveNotes,
			New:   func(o checking.Options, _ string) checking.Checker { return stored{o} },
		},
		"state": {
			About: "nodes that applied the same log index are in the same state", Members: 2,
			Live: checking.LiveNotes,
			New:  func(o checking.Options, _ string) checking.Checker { return state{o} },
		},
		"monotonic": {
			About: "a node's term never decreases, unless its disk was lost",
			New:   func(o checking.Options, _ string) checking.Checker { return monotonic{o} },
		},
	}
}
