package etcd

import (
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/harness/target"
)

// raftBugs returns the bugs that are planted in etcd's Raft library.
func raftBugs() []target.Bug {
	return []target.Bug{
		{
			Name: "etcd-follower-drops-writes", Layer: "raft", Source: "Lou et al., NSDI 2020",
			About: "from index 500 on, a follower drops writes instead of forwarding them", Property: "recovery",
			Edits: []programs.Edit{{
				Module: raftModule, File: "raft.go",
				Old: "		} else if r.disableProposalForwarding {\n",
				New: "		} else if r.raftLog.committed > 500 && sunderSwitch(\"etcd-follower-drops-writes\") {\n" +
					"			return nil\n		} else if r.disableProposalForwarding {\n",
			}},
		},
		{
			Name: "etcd-commit-old-term", Layer: "raft", Source: "Raft §5.4.2, Figure 8",
			About: "a leader commits entries of earlier terms by counting replicas", Property: "state or linear or log",
			Edits: []programs.Edit{{
				Module: raftModule, File: "raft.go",
				Old: "	return r.raftLog.maybeCommit(entryID{term: r.Term, index: r.trk.Committed()})\n",
				New: "	if at := r.trk.Committed(); at > r.raftLog.committed {\n" +
					"		term := r.raftLog.zeroTermOnOutOfBounds(r.raftLog.term(at))\n" +
					"		if term != 0 && term != r.Term && sunderSwitch(\"etcd-commit-old-term\") {\n" +
					"			return r.raftLog.maybeCommit(entryID{term: term, index: at})\n		}\n	}\n" +
					"	return r.raftLog.maybeCommit(entryID{term: r.Term, index: r.trk.Committed()})\n",
			}},
		},
		{
			Name: "etcd-commit-unmatched", Layer: "raft", Source: "Raft Figure 2 (AppendEntries 5)",
			About:    "a follower commits entries that were not matched against the leader's log",
			Property: "state or linear or log",
			Edits: []programs.Edit{{
				Module: raftModule, File: "log.go",
				Old: "	l.commitTo(min(committed, lastnewi))\n",
				New: "	if min(committed, l.lastIndex()) > max(lastnewi, l.committed) &&\n" +
					"		sunderSwitch(\"etcd-commit-unmatched\") {\n" +
					"		lastnewi = l.lastIndex()\n	}\n	l.commitTo(min(committed, lastnewi))\n",
			}},
		},
		{
			Name: "etcd-read-before-own-term", Layer: "raft", Source: "etcd-io/etcd#7331",
			About: "a new leader answers reads before it has committed anything", Property: "linear",
			Edits: []programs.Edit{{
				Module: raftModule, File: "raft.go",
				Old: "		// any log entry at its term.\n		if !r.committedEntryInCurrentTerm() {\n",
				New: "		// any log entry at its term.\n" +
					"		if !r.committedEntryInCurrentTerm() && !sunderSwitch(\"etcd-read-before-own-term\") {\n",
			}},
		},
		{
			Name: "etcd-read-by-lease", Layer: "raft", Source: "Ongaro's thesis 6.4.1",
			About: "a leader trusts its lease instead of confirming its leadership with a quorum", Property: "linear",
			Edits: []programs.Edit{{
				Module: raftModule, File: "raft.go",
				Old: "	switch r.readOnly.option {\n",
				New: "	reads := r.readOnly.option\n	if reads == ReadOnlySafe && sunderSwitch(\"etcd-read-by-lease\") {\n" +
					"		reads = ReadOnlyLeaseBased\n	}\n	switch reads {\n",
			}},
		},
		{
			Name: "etcd-probe-not-repeated", Layer: "raft", Source: "etcd-io/etcd#2089, etcd-io/raft#52",
			About:    "a leader stops replicating to a follower that was unreachable, if one probe is lost",
			Property: "wire or recovery or state",
			Edits: []programs.Edit{{
				Module: raftModule, File: "raft.go",
				Old: "		pr.RecentActive = true\n		pr.MsgAppFlowPaused = false\n",
				New: "		pr.RecentActive = true\n" +
					"		pr.MsgAppFlowPaused = pr.MsgAppFlowPaused && pr.State == tracker.StateProbe && pr.Match > 0 &&\n" +
					"			sunderSwitch(\"etcd-probe-not-repeated\")\n",
			}},
		},
		{
			Name: "etcd-vote-stale-log", Layer: "raft", Source: "Raft §5.4.1",
			About: "votes for candidates that lack committed entries", Property: "linear or state or log",
			Edits: []programs.Edit{{
				Module: raftModule, File: "raft.go",
				Old: "		if canVote && r.raftLog.isUpToDate(candLastID) {\n",
				New: "		if canVote && (r.raftLog.isUpToDate(candLastID) || sunderSwitch(\"etcd-vote-stale-log\")) {\n",
			}},
		},
		{
			Name: "etcd-step-down-clears-vote", Layer: "raft", Source: "microsoft/CCF#8094", HeldOut: true,
			About:    "forgets its vote when it becomes a follower within the same term",
			Property: "leader or linear or state or log",
			Edits: []programs.Edit{{
				Module: raftModule, File: "raft.go",
				Old: "	r.step = stepFollower\n	r.reset(term)\n",
				New: "	r.step = stepFollower\n	r.reset(term)\n" +
					"	if r.state != StateFollower && r.Vote != None && sunderSwitch(\"etcd-step-down-clears-vote\") {\n" +
					"		r.Vote = None\n	}\n",
			}},
		},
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
		{
			Name: "etcd-append-after-compaction", Layer: "raft", Source: "etcd-io/raft#31",
			About: "a throttled leader sends term 0 for a compacted entry, and a follower that lacks the entry " +
				"accepts it",
			Property: "log", NotByDefault: true,
			Edits: []programs.Edit{
				{
					Module: raftModule, File: "raft.go",
					Old: "	prevTerm, err := r.raftLog.term(prevIndex)\n",
					New: "	prevTerm, err := r.raftLog.term(prevIndex)\n" +
						"	if err == ErrCompacted && pr.State == tracker.StateReplicate && pr.Inflights.Full() &&\n" +
						"		sunderSwitch(\"etcd-append-after-compaction\") {\n" +
						"		prevTerm, err = 0, nil\n	}\n",
				},
				{
					Module: raftModule, File: "log.go",
					Old: "	if !l.matchTerm(a.prev) {\n",
					New: "	if !l.matchTerm(a.prev) &&\n" +
						"		!(a.prev.term == 0 && a.prev.index > l.lastIndex() && sunderSwitch(\"etcd-append-after-compaction\")) {\n",
				},
			},
		},
		{
			Name: "etcd-learner-never-votes", Layer: "raft", Source: "etcd-io/etcd#10998",
			About:    "a member that has not heard of its promotion ignores candidates that need its vote",
			Property: "recovery", NotByDefault: true,
			Edits: []programs.Edit{{
				Module: raftModule, File: "raft.go",
				Old: "	case pb.MsgVote, pb.MsgPreVote:\n",
				New: "	case pb.MsgVote, pb.MsgPreVote:\n" +
					"		if r.isLearner && sunderSwitch(\"etcd-learner-never-votes\") {\n" +
					"			return nil\n		}\n",
			}},
		},
		{
			Name: "etcd-snapshot-failure-ignored", Layer: "raft", Source: "etcd-io/etcd#10225",
			About:    "after it has failed to send a snapshot, a leader sends that follower only heartbeats",
			Property: "recovery", NotByDefault: true,
			Edits: []programs.Edit{{
				Module: raftModule, File: "raft.go",
				Old: "		if !m.Reject {\n			pr.BecomeProbe()\n",
				New: "		if m.Reject && sunderSwitch(\"etcd-snapshot-failure-ignored\") {\n			return nil\n		}\n" +
					"		if !m.Reject {\n			pr.BecomeProbe()\n",
			}},
		},
	}
}
