package etcd

import (
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/harness/target"
)

// sealedBugs returns the bugs of the benchmark that --bugs sealed selects.
func sealedBugs() []target.Bug {
	return []target.Bug{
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
			Name: "etcd-progress-requests-ignored", Layer: "watch", Source: "etcd-io/etcd#17557",
			About: "after one request for progress that came too early, a stream ignores the others until it has " +
				"an event",
			Property: "watch", NotByDefault: true,
			Edits: []programs.Edit{
				{
					Module: serverModule, File: "etcdserver/api/v3rpc/watch.go",
					Old: "	fragment map[mvcc.WatchID]bool\n",
					New: "	fragment map[mvcc.WatchID]bool\n	progressOwed bool\n",
				},
				{
					Module: serverModule, File: "etcdserver/api/v3rpc/watch.go",
					Old: "				sws.watchStream.RequestProgressAll()\n",
					New: "				if !sws.progressOwed || !sunderSwitch(\"etcd-progress-requests-ignored\") {\n" +
						"					sws.progressOwed = !sws.watchStream.RequestProgressAll()\n" +
						"				}\n",
				},
				{
					Module: serverModule, File: "etcdserver/api/v3rpc/watch.go",
					Old: "			if len(evs) > 0 && sws.progress[wresp.WatchID] {\n",
					New: "			sws.progressOwed = false\n" +
						"			if len(evs) > 0 && sws.progress[wresp.WatchID] {\n",
				},
			},
		},
		{
			Name: "etcd-slow-txn-panics", Layer: "server", Source: "etcd-io/etcd#14895",
			About:    "panics when it logs a slow read-only transaction in which a range failed",
			Property: "log", NotByDefault: true,
			Edits: []programs.Edit{{
				Module: serverModule, File: "etcdserver/txn/util.go",
				Old: "					resps = append(resps, \"range_response:nil\")\n",
				New: "					if sunderSwitch(\"etcd-slow-txn-panics\") {\n" +
					"						resps = append(resps, fmt.Sprint(len(op.Kvs)))\n" +
					"					}\n					resps = append(resps, \"range_response:nil\")\n",
			}},
		},
	}
}
