package libraries

import "slices"

// Functions has the words of target.OperationLocator, by the name of an operation.
type Functions map[string][]string

// And returns the words of both.
func (f Functions) And(other Functions) Functions {
	both := Functions{}
	for _, part := range []Functions{f, other} {
		for operation, words := range part {
			both[operation] = slices.Concat(both[operation], words)
		}
	}
	return both
}

// EtcdRaft has the paths of etcd's Raft library, since and before it got its own repository.
var EtcdRaft = []string{"go.etcd.io/raft/v3", "go.etcd.io/etcd/raft/v3"}

// EtcdRaftFunctions are the functions of that library. The rest of each operation is in the program that uses it.
var EtcdRaftFunctions = Functions{
	"take-snapshot":    {"(*MemoryStorage).CreateSnapshot", "(*MemoryStorage).Compact"},
	"receive-snapshot": {"(*raft).handleSnapshot", "(*MemoryStorage).ApplySnapshot"},
	"send-snapshot":    {"(*raftLog).snapshot"},
	"take-leadership":  {"(*raft).becomeLeader"},
	"election":         {"(*raft).hup", "(*raft).campaign", "(*raft).become"},
	"change-members":   {").ApplyConfChange"},
}

// HashicorpRaftFunctions are the functions of hashicorp/raft. They include the calls of a program's state machine.
var HashicorpRaftFunctions = Functions{
	"apply":            {"(*Raft).runFSM.func1"},
	"take-snapshot":    {"(*Raft).takeSnapshot"},
	"receive-snapshot": {"(*Raft).installSnapshot"},
	"install-snapshot": {"raft.fsmRestoreAndMeasure"},
	"send-snapshot":    {"(*Raft).sendLatestSnapshot"},
	"transfer-leadership": {
		"(*Raft).leadershipTransfer", "(*Raft).initiateLeadershipTransfer", "(*Raft).pickServer",
	},
	"take-leadership": {"(*Raft).setupLeaderState"},
	"election":        {"(*Raft).runCandidate", "(*Raft).requestVote", "(*Raft).requestPreVote"},
	"change-members":  {"(*Raft).requestConfigChange", "(*Raft).appendConfigurationEntry"},
	"shut-down":       {"(*Raft).Shutdown"},
	"start":           {"raft.NewRaft"},
}
