package consul

import (
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/harness/target"
)

// unsealedBugs returns the half of the benchmark that may be run and studied. Each bug undoes the upstream fix that its
// Source names. docs/scoring.md says how the fixes were chosen.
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
	}
}
