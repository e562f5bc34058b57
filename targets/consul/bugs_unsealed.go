package consul

import (
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/harness/target"
)

// unsealedBugs returns the part of the benchmark that may be run and studied. Each bug undoes the upstream fix that its
// Source names. targetset.Bug.InBenchmark says how the fixes were chosen.
func unsealedBugs() []target.Bug {
	return []target.Bug{
		{
			Name: "consul-snapshot-overtakes", Layer: "raft", Source: "hashicorp/raft#159",
			About:    "a received snapshot overtakes entries that wait to be applied, which are then applied on top of it",
			Property: "state or linear", NotByDefault: true,
			Edits: []programs.Edit{{
				Module: raftModule, File: "raft.go",
				Old: "	future := &restoreFuture{ID: sink.ID()}\n",
				New: "	var overtaken []interface{}\n" +
					"	for len(r.fsmMutateCh) > 0 && sunderSwitch(\"consul-snapshot-overtakes\") {\n" +
					"		select {\n		case batch := <-r.fsmMutateCh:\n" +
					"			overtaken = append(overtaken, batch)\n		default:\n		}\n	}\n" +
					"	defer func() {\n		for _, batch := range overtaken {\n" +
					"			r.fsmMutateCh <- batch\n		}\n	}()\n" +
					"	future := &restoreFuture{ID: sink.ID()}\n",
			}},
		},
		{
			Name: "consul-txn-index-unchanged", Layer: "store", Source: "hashicorp/consul#7832",
			About:    "a transaction that rewrites a key with the same value reports an index that the key does not have",
			Property: "tree", NotByDefault: true,
			Edits: []programs.Edit{{
				Module: consulModule, File: "agent/consul/state/txn.go",
				Old: "		clone.Value = nil\n",
				New: "		clone.Value = nil\n" +
					"		if entry == &op.DirEnt && clone.ModifyIndex != idx && sunderSwitch(\"consul-txn-index-unchanged\") {\n" +
					"			clone.ModifyIndex = idx\n		}\n",
			}},
		},
		{
			Name: "consul-barrier-ends-duties", Layer: "server", Source: "hashicorp/consul#3545",
			About: "a leader whose barrier fails stays the leader, but serves no consistent reads and expires no " +
				"sessions",
			Property: "recovery", NotByDefault: true,
			Edits: []programs.Edit{{
				Module: consulModule, File: "agent/consul/leader.go",
				Old: "	if err := barrier.Error(); err != nil {\n",
				New: "	if err := barrier.Error(); err != nil {\n" +
					"		if s.IsLeader() && sunderSwitch(\"consul-barrier-ends-duties\") {\n" +
					"			return\n		}\n",
			}},
		},
		{
			Name: "consul-log-kept-after-snapshot", Layer: "raft", Source: "hashicorp/raft#545",
			About:    "keeps its old log when it installs a snapshot, and cannot append after the gap",
			Property: "recovery or log or state", NotByDefault: true,
			Edits: []programs.Edit{
				{
					Module: raftModule, File: "raft.go",
					Old: "	if mlogs, ok := r.logs.(MonotonicLogStore); ok && mlogs.IsMonotonic() {\n",
					New: "	oldLast, _ := r.getLastLog()\n" +
						"	if mlogs, ok := r.logs.(MonotonicLogStore); ok && mlogs.IsMonotonic() &&\n" +
						"		(oldLast == 0 || !sunderSwitch(\"consul-log-kept-after-snapshot\")) {\n",
				},
				{
					Module: raftModule, File: "raft.go",
					Old: "ok && logs.IsMonotonic() {\n",
					New: "ok && logs.IsMonotonic() && !sunderSwitch(\"consul-log-kept-after-snapshot\") {\n",
				},
			},
		},
		{
			Name: "consul-transfer-never-ends", Layer: "raft", Source: "hashicorp/raft#493",
			About:    "after a transfer of the leadership has failed, the leader refuses writes for the rest of its term",
			Property: "recovery", NotByDefault: true,
			Edits: []programs.Edit{{
				Module: raftModule, File: "raft.go",
				Old: "				defer r.setLeadershipTransferInProgress(false)\n",
				New: "				defer r.setLeadershipTransferInProgress(false)\n" +
					"				defer func() {\n" +
					"					if r.getState() == Leader && r.getLeadershipTransferInProgress() &&\n" +
					"						sunderSwitch(\"consul-transfer-never-ends\") {\n" +
					"						<-leftLeaderLoop\n					}\n				}()\n",
			}},
		},
	}
}
