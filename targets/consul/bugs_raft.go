package consul

import (
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/harness/target"
)

// raftBugs returns the bugs that are planted in Consul's Raft library.
func raftBugs() []target.Bug {
	const ignoreOwnLog = "" +
		"	if (lastTerm > req.LastLogTerm || lastTerm == req.LastLogTerm && lastIdx > req.LastLogIndex) &&\n" +
		"		sunderSwitch(\"consul-vote-stale-log\") {\n		lastIdx, lastTerm = 0, 0\n	}\n"
	return []target.Bug{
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
			Name: "consul-pre-vote-counted", Layer: "raft", Source: "canonical/raft#196", HeldOut: true,
			About: "a candidate counts pre-votes that arrive late as votes", Property: "leader or linear or state",
			Edits: []programs.Edit{
				{
					Module: raftModule, File: "raft.go",
					Old: "	preVoteRefusedVotes := 0\n",
					New: "	preVoteRefusedVotes := 0\n	lateCh, late := prevoteCh, 0\n",
				},
				{
					Module: raftModule, File: "raft.go",
					Old: "			if grantedVotes >= votesNeeded {\n",
					New: "			for len(lateCh) > 0 {\n				if (<-lateCh).Granted {\n					late++\n				}\n			}\n" +
						"			if grantedVotes >= votesNeeded ||\n" +
						"				grantedVotes+late >= votesNeeded && sunderSwitch(\"consul-pre-vote-counted\") {\n",
				},
			},
		},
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
		{
			Name: "consul-snapshot-left-unread", Layer: "raft", Source: "hashicorp/raft#215",
			About: "rejects a snapshot without reading it, so the sender of a large one never gets the answer " +
				"and retries",
			Property: "recovery", NotByDefault: true,
			Edits: []programs.Edit{{
				Module: raftModule, File: "raft.go",
				Old: "		_, _ = io.Copy(io.Discard, rpc.Reader)",
				New: "		if rest, ok := rpc.Reader.(*io.LimitedReader); ok && rest.N > 0 &&\n" +
					"			sunderSwitch(\"consul-snapshot-left-unread\") {\n" +
					"			rpc.Respond(resp, rpcErr)\n			return\n		}\n" +
					"		_, _ = io.Copy(io.Discard, rpc.Reader)",
			}},
		},
		{
			Name: "consul-snapshot-not-synced", Layer: "raft", Source: "hashicorp/raft#230",
			About:    "deletes the log behind a snapshot that is not yet on disk",
			Property: "log or recovery or state or linear", NotByDefault: true,
			Edits: []programs.Edit{{
				Module: raftModule, File: "file_snapshot.go",
				Old: "f.noSync,\n",
				New: "f.noSync || sunderSwitch(\"consul-snapshot-not-synced\"),\n",
			}},
		},
		{
			Name: "consul-follower-counted-twice", Layer: "raft", Source: "Ongaro's thesis 6.2, 6.4",
			About:    "a leader that confirms its leadership counts each follower twice, so two of five servers suffice",
			Property: "linear", NotByDefault: true,
			Edits: []programs.Edit{
				{
					Module: raftModule, File: "raft.go",
					Old: "	if contacted < quorum {\n",
					New: "	if contacted < quorum && (2*contacted-1 < quorum || !sunderSwitch(\"consul-follower-counted-twice\")) {\n",
				},
				{
					Module: raftModule, File: "future.go",
					Old: "		v.votes++\n",
					New: "		v.votes++\n" +
						"		if v.votes < v.quorumSize && 2*v.votes-1 >= v.quorumSize &&\n" +
						"			sunderSwitch(\"consul-follower-counted-twice\") {\n" +
						"			v.votes = v.quorumSize\n		}\n",
				},
			},
		},
	}
}
