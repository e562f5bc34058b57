package consul

import (
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/harness/target"
)

// storeBugs returns the bugs that are planted in the store of keys and sessions.
func storeBugs() []target.Bug {
	return []target.Bug{
		{
			Name: "consul-check-session-any", Layer: "store", Source: "Consul's API, /v1/txn: check-session",
			About: "check-session passes if any session holds the key", Property: "tree", ReproduceWith: "--workload tree",
			Edits: []programs.Edit{{
				Module: consulModule, File: "agent/consul/state/kvs.go",
				Old: "	if e.Session != session {\n",
				New: "	if e.Session != session && (e.Session == \"\" || !sunderSwitch(\"consul-check-session-any\")) {\n",
			}},
		},
		{
			Name: "consul-tombstone-missing", Layer: "store", Source: "Consul's blocking queries: a delete raises the index",
			About: "a delete leaves no tombstone, so the index of a listing decreases", Property: "tree",
			ReproduceWith: "--workload tree",
			Edits: []programs.Edit{{
				Module: consulModule, File: "agent/consul/state/kvs.go",
				Old: "	// Create a tombstone.\n",
				New: "	if sunderSwitch(\"consul-tombstone-missing\") {\n" +
					"		return kvsDeleteWithEntry(tx, entry.(*structs.DirEntry), idx)\n	}\n",
			}},
		},
		{
			Name: "consul-txn-half", Layer: "store", Source: "Consul's API, /v1/txn: all or nothing",
			About: "a failed transaction keeps its earlier writes", Property: "cycles", ReproduceWith: "--workload append",
			Edits: []programs.Edit{{
				Module: consulModule, File: "agent/consul/state/txn.go",
				Old: "	results, errors := s.txnDispatch(tx, idx, ops)\n	if len(errors) > 0 {\n" +
					"		return nil, errors\n	}\n\n	err := tx.Commit()\n",
				New: "	results, errors := s.txnDispatch(tx, idx, ops)\n	if len(errors) > 0 {\n" +
					"		if len(tx.Txn.Changes()) > 0 && sunderSwitch(\"consul-txn-half\") {\n			_ = tx.Commit()\n		}\n" +
					"		return nil, errors\n	}\n\n	err := tx.Commit()\n",
			}},
		},
		{
			Name: "consul-wait-misses", Layer: "store", Source: "hashicorp/consul#1626",
			About: "a blocking query is not woken when its key changes", Property: "wakeup", ReproduceWith: "--workload wait",
			Edits: []programs.Edit{{
				Module: consulModule, File: "agent/consul/state/kvs.go",
				Old: "	ws.Add(watchCh)\n	if entry != nil {\n		return idx, entry.(*structs.DirEntry), nil\n",
				New: "	if ws == nil || !sunderSwitch(\"consul-wait-misses\") {\n		ws.Add(watchCh)\n	}\n" +
					"	if entry != nil {\n		return idx, entry.(*structs.DirEntry), nil\n",
			}},
		},
		{
			Name: "consul-restore-resets-index", Layer: "store", Source: "hashicorp/consul#8474", HeldOut: true,
			About:    "keys that are restored from a snapshot get the snapshot's index instead of their own",
			Property: "state or tree or linear",
			Edits: []programs.Edit{{
				Module: consulModule, File: "agent/consul/fsm/snapshot_ce.go",
				Old: "	if err := restore.KVS(&req); err != nil {\n",
				New: "	if req.CreateIndex != header.LastIndex && sunderSwitch(\"consul-restore-resets-index\") {\n" +
					"		req.CreateIndex, req.ModifyIndex = header.LastIndex, header.LastIndex\n	}\n" +
					"	if err := restore.KVS(&req); err != nil {\n",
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
			Name: "consul-wait-outlives-store", Layer: "store", Source: "hashicorp/consul#2675",
			About:    "a blocking query sleeps until its timeout if its server installs a snapshot meanwhile",
			Property: "wakeup", NotByDefault: true,
			Edits: []programs.Edit{{
				Module: consulModule, File: "agent/blockingquery/blockingquery.go",
				Old: "		// exit if the state store has been abandoned\n		select {\n		case <-store.AbandonCh():\n",
				New: "		// exit if the state store has been abandoned\n		select {\n		case <-store.AbandonCh():\n" +
					"			if sunderSwitch(\"consul-wait-outlives-store\") {\n				<-ctx.Done()\n			}\n",
			}},
		},
	}
}
