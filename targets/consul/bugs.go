package consul

import (
	"slices"

	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/harness/target"
)

// The modules that contain the planted bugs.
const (
	consulModule = "github.com/hashicorp/consul"
	raftModule   = "github.com/hashicorp/raft"
	walModule    = "github.com/hashicorp/raft-wal"
)

// Bugs returns the bugs that can be planted in Consul. Each is modelled on a past Consul bug or a known pitfall of
// Raft. A default run should find each, unless its Hunt field names the workload that it needs, or it is marked
// NotByDefault.
func Bugs() []target.Bug {
	return slices.Concat(tunedBugs(), heldOutBugs(), unsealedBugs(), sealedBugs(), searchBugs())
}

// tunedBugs returns the bugs on which the defaults were tuned. Each edit calls sunderSwitch only where the correct code
// would do something else, because the call also reports that the bug was triggered.
func tunedBugs() []target.Bug {
	const ignoreOwnLog = "" +
		"	if (lastTerm > req.LastLogTerm || lastTerm == req.LastLogTerm && lastIdx > req.LastLogIndex) &&\n" +
		"		sunderSwitch(\"consul-vote-stale-log\") {\n		lastIdx, lastTerm = 0, 0\n	}\n"
	return []target.Bug{
		{
			Name: "consul-check-session-any", Layer: "store", Source: "Consul's API, /v1/txn: check-session",
			About: "check-session passes if any session holds the key", Property: "tree", Hunt: "--workload tree",
			Edits: []programs.Edit{{
				Module: consulModule, File: "agent/consul/state/kvs.go",
				Old: "	if e.Session != session {\n",
				New: "	if e.Session != session && (e.Session == \"\" || !sunderSwitch(\"consul-check-session-any\")) {\n",
			}},
		},
		{
			Name: "consul-commit-old-term", Layer: "raft", Source: "Raft §5.4.2, Figure 8",
			About: "a leader commits entries of earlier terms by counting replicas", Property: "linear or state",
			Edits: []programs.Edit{{
				Module: raftModule, File: "commitment.go",
				Old: "	if quorumMatchIndex > c.commitIndex && quorumMatchIndex >= c.startIndex {\n",
				New: "	if quorumMatchIndex > c.commitIndex &&\n" +
					"		(quorumMatchIndex >= c.startIndex || sunderSwitch(\"consul-commit-old-term\")) {\n",
			}},
		},
		{
			Name: "consul-log-not-synced", Layer: "raft", Source: "Raft Figure 2 (persistent state)",
			About: "acknowledges entries before they are on disk", Property: "linear or state",
			Edits: []programs.Edit{{
				Module: walModule, File: "segment/writer.go",
				Old: "	// Sync file\n	if err := w.wf.Sync(); err != nil {\n",
				New: "	var err error\n	if !sunderSwitch(\"consul-log-not-synced\") {\n		err = w.wf.Sync()\n	}\n	if err != nil {\n",
			}},
		},
		{
			Name: "consul-read-catching-up", Layer: "server", Source: "hashicorp/consul#2644",
			About: "a new leader answers consistent reads before it has applied its log", Property: "linear",
			Edits: []programs.Edit{{
				Module: consulModule, File: "agent/consul/server.go",
				Old: "	return atomic.LoadInt32(&s.readyForConsistentReads) == 1\n",
				New: "	return atomic.LoadInt32(&s.readyForConsistentReads) == 1 || sunderSwitch(\"consul-read-catching-up\")\n",
			}},
		},
		{
			Name: "consul-read-unconfirmed", Layer: "server", Source: "hashicorp/consul#54",
			About: "a leader answers consistent reads without confirming its leadership with a quorum", Property: "linear",
			Edits: []programs.Edit{{
				Module: consulModule, File: "agent/consul/rpc.go",
				Old: "	future := s.raft.VerifyLeader()\n	if err := future.Error(); err != nil {\n" +
					"		return err // fail fast if leader verification fails\n",
				New: "	if sunderSwitch(\"consul-read-unconfirmed\") {\n		return nil\n	}\n" +
					"	future := s.raft.VerifyLeader()\n	if err := future.Error(); err != nil {\n" +
					"		return err // fail fast if leader verification fails\n",
			}},
		},
		{
			Name: "consul-session-not-renewed", Layer: "server", Source: "hashicorp/consul#912",
			About: "sessions expire after their first TTL, even if clients renew them", Property: "lease",
			Hunt: "--workload lease",
			Edits: []programs.Edit{{
				Module: consulModule, File: "agent/consul/session_ttl.go",
				Old: "	ttl = ttl * structs.SessionTTLMultiplier\n",
				New: "	if s.sessionTimers.Get(id) != nil && sunderSwitch(\"consul-session-not-renewed\") {\n		return\n	}\n" +
					"	ttl = ttl * structs.SessionTTLMultiplier\n",
			}},
		},
		{
			Name: "consul-tombstone-missing", Layer: "store", Source: "Consul's blocking queries: a delete raises the index",
			About: "a delete leaves no tombstone, so the index of a listing decreases", Property: "tree",
			Hunt: "--workload tree",
			Edits: []programs.Edit{{
				Module: consulModule, File: "agent/consul/state/kvs.go",
				Old: "	// Create a tombstone.\n",
				New: "	if sunderSwitch(\"consul-tombstone-missing\") {\n" +
					"		return kvsDeleteWithEntry(tx, entry.(*structs.DirEntry), idx)\n	}\n",
			}},
		},
		{
			Name: "consul-truncate-matching", Layer: "raft", Source: "hashicorp/raft#113",
			About:    "a follower that receives entries again deletes its log from there on",
			Property: "wire or linear or state or log",
			Edits: []programs.Edit{{
				Module: raftModule, File: "raft.go",
				Old: "			if entry.Term != storeEntry.Term {\n",
				New: "			if entry.Term != storeEntry.Term || sunderSwitch(\"consul-truncate-matching\") {\n",
			}},
		},
		{
			Name: "consul-txn-half", Layer: "store", Source: "Consul's API, /v1/txn: all or nothing",
			About: "a failed transaction keeps its earlier writes", Property: "cycles", Hunt: "--workload append",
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
			Name: "consul-vote-not-saved", Layer: "raft", Source: "hashicorp/raft#661",
			About: "does not persist its vote, and votes again in the same term", Property: "leader or linear",
			Edits: []programs.Edit{{
				Module: raftModule, File: "raft.go",
				Old: "	if err := r.persistVote(req.Term, candidateBytes); err != nil {\n",
				New: "	if sunderSwitch(\"consul-vote-not-saved\") {\n		r.logger.Debug(\"the vote is not saved\")\n" +
					"	} else if err := r.persistVote(req.Term, candidateBytes); err != nil {\n",
			}},
		},
		{
			Name: "consul-vote-stale-log", Layer: "raft", Source: "Raft §5.4.1",
			About: "votes for candidates that lack committed entries", Property: "linear or state",
			Edits: []programs.Edit{
				{
					Module: raftModule, File: "raft.go",
					Old: "			resp.Granted = true\n		}\n		return\n	}\n\n" +
						"	// Reject if their term is older\n	lastIdx, lastTerm := r.getLastEntry()\n",
					New: "			resp.Granted = true\n		}\n		return\n	}\n\n" +
						"	// Reject if their term is older\n	lastIdx, lastTerm := r.getLastEntry()\n" +
						ignoreOwnLog,
				},
				{
					Module: raftModule, File: "raft.go",
					Old: "		r.logger.Warn(\"rejecting pre-vote request since node is not a voter\", \"from\", candidate)\n" +
						"		return\n	}\n\n	// Reject if their term is older\n	lastIdx, lastTerm := r.getLastEntry()\n",
					New: "		r.logger.Warn(\"rejecting pre-vote request since node is not a voter\", \"from\", candidate)\n" +
						"		return\n	}\n\n	// Reject if their term is older\n	lastIdx, lastTerm := r.getLastEntry()\n" +
						ignoreOwnLog,
				},
			},
		},
		{
			Name: "consul-wait-misses", Layer: "store", Source: "hashicorp/consul#1626",
			About: "a blocking query is not woken when its key changes", Property: "wakeup", Hunt: "--workload wait",
			Edits: []programs.Edit{{
				Module: consulModule, File: "agent/consul/state/kvs.go",
				Old: "	ws.Add(watchCh)\n	if entry != nil {\n		return idx, entry.(*structs.DirEntry), nil\n",
				New: "	if ws == nil || !sunderSwitch(\"consul-wait-misses\") {\n		ws.Add(watchCh)\n	}\n" +
					"	if entry != nil {\n		return idx, entry.(*structs.DirEntry), nil\n",
			}},
		},
	}
}
