package etcd

import (
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/harness/target"
)

// unsealedBugs returns the part of the benchmark that may be run and studied. Each bug undoes the upstream fix that its
// Source names. targetset.Bug.InBenchmark says how the fixes were chosen.
func unsealedBugs() []target.Bug {
	return []target.Bug{
		{
			Name: "etcd-campaign-in-snapshot", Layer: "raft", Source: "etcd-io/etcd#12163",
			About:    "starts an election before it has applied a snapshot that it received, and panics",
			Property: "log", NotByDefault: true,
			Edits: []programs.Edit{
				{
					Module: raftModule, File: "raft.go",
					Old: "	if r.promotable() && r.pastElectionTimeout() {\n",
					New: "	if r.pastElectionTimeout() && r.mayCampaign() {\n",
				},
				{
					Module: raftModule, File: "raft.go",
					Old: "	if !r.promotable() {\n		r.logger.Warningf(\"%x is unpromotable and",
					New: "	if !r.mayCampaign() {\n		r.logger.Warningf(\"%x is unpromotable and",
				},
				{
					Module: raftModule, File: "raft.go",
					Old: "func (r *raft) promotable() bool {\n",
					New: "func (r *raft) mayCampaign() bool {\n	pr := r.trk.Progress[r.id]\n" +
						"	return r.promotable() || pr != nil && !pr.IsLearner && sunderSwitch(\"etcd-campaign-in-snapshot\")\n" +
						"}\n\nfunc (r *raft) promotable() bool {\n",
				},
			},
		},
		{
			Name: "etcd-cut-record-fatal", Layer: "server", Source: "etcd-io/etcd#15068",
			About:    "cannot start if a crash left a last WAL record that reaches beyond the end of its file",
			Property: "log or recovery", NotByDefault: true,
			Edits: []programs.Edit{{
				Module: serverModule, File: "storage/wal/decoder.go",
				Old: "	if recBytes > maxEntryLimit {\n",
				New: "	if recBytes > maxEntryLimit {\n		if sunderSwitch(\"etcd-cut-record-fatal\") {\n" +
					"			return errors.New(\"wal: a record is longer than the rest of its file\")\n" +
					"		}\n",
			}},
		},
		{
			Name: "etcd-index-left-behind", Layer: "server", Source: "etcd-io/etcd#14419",
			About:    "an alarm request that writes nothing leaves the applied index behind, so a restart can fail",
			Property: "log or recovery", NotByDefault: true,
			Edits: []programs.Edit{{
				Module: serverModule, File: "etcdserver/server.go",
				Old: "			if newIndex < e.Index {\n",
				New: "			if newIndex < e.Index && (ar == nil || ar.Err != nil || !sunderSwitch(\"etcd-index-left-behind\")) {\n",
			}},
		},
		{
			Name: "etcd-message-for-another", Layer: "server", Source: "etcd-io/etcd#17078",
			About:    "accepts Raft messages for another member, such as the one that had its address before",
			Property: "log or state or linear", NotByDefault: true,
			Edits: []programs.Edit{{
				Module: serverModule, File: "etcdserver/server.go",
				Old: "	if s.MemberID() != types.ID(m.To) {\n",
				New: "	if s.MemberID() != types.ID(m.To) && !sunderSwitch(\"etcd-message-for-another\") {\n",
			}},
		},
		{
			Name: "etcd-old-pre-vote-ignored", Layer: "raft", Source: "etcd-io/etcd#8525",
			About: "does not answer pre-votes of earlier terms, so the member with the best log may never learn " +
				"the term",
			Property: "recovery", NotByDefault: true,
			Edits: []programs.Edit{{
				Module: raftModule, File: "raft.go",
				Old: "		} else if m.Type == pb.MsgPreVote {\n",
				New: "		} else if m.Type == pb.MsgPreVote && !sunderSwitch(\"etcd-old-pre-vote-ignored\") {\n",
			}},
		},
		{
			Name: "etcd-promotion-not-replayed", Layer: "server", Source: "etcd-io/etcd#20387",
			About:    "a restart skips the promotion of a member that was removed later, and rejects the next learner",
			Property: "log or state or recovery", NotByDefault: true,
			Edits: []programs.Edit{{
				Module: serverModule, File: "etcdserver/api/membership/cluster.go",
				Old: "		if _, ok := membersMap[id]; ok {\n",
				New: "		if _, ok := membersMap[id]; ok && (c.members[id] != nil || " +
					"!sunderSwitch(\"etcd-promotion-not-replayed\")) {\n",
			}},
		},
		{
			Name: "etcd-ttl-of-demoted", Layer: "server", Source: "etcd-io/etcd#17642",
			About:    "a member that is gaining or losing the leadership reports a lease's remaining time as centuries",
			Property: "kv or lease", NotByDefault: true,
			Edits: []programs.Edit{
				{
					Module: serverModule, File: "etcdserver/v3_server.go",
					Old: "		if le.Demoted() {\n",
					New: "		if le.Demoted() && !sunderSwitch(\"etcd-ttl-of-demoted\") {\n",
				},
				{
					Module: serverModule, File: "lease/leasehttp/http.go",
					Old: "		if l.Demoted() {\n",
					New: "		if l.Demoted() && !sunderSwitch(\"etcd-ttl-of-demoted\") {\n",
				},
			},
		},
		{
			Name: "etcd-votes-not-reset", Layer: "raft", Source: "etcd-io/etcd#8346",
			About:    "a pre-candidate keeps the answers of its last round, so a split vote can last forever",
			Property: "recovery", NotByDefault: true,
			Edits: []programs.Edit{{
				Module: raftModule, File: "raft.go",
				Old: "	r.trk.ResetVotes()\n	r.tick = r.tickElection\n",
				New: "	if n := len(r.trk.Votes); n == 0 || n == 1 && r.trk.Votes[r.id] || " +
					"!sunderSwitch(\"etcd-votes-not-reset\") {\n" +
					"		r.trk.ResetVotes()\n	}\n	r.tick = r.tickElection\n",
			}},
		},
	}
}
