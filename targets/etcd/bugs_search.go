package etcd

import (
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/harness/target"
)

// searchBugs returns bugs whose harm passes by itself or needs a narrow window. The search is tuned on them, and they
// are not part of the benchmark.
func searchBugs() []target.Bug {
	return []target.Bug{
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
		{
			Name: "etcd-watch-dropped-silently", Layer: "watch", Source: "etcd-io/etcd#17529",
			About:    "an open watch is dropped without notice if its member installs a snapshot that is compacted past it",
			Property: "watch", NotByDefault: true,
			Edits: []programs.Edit{{
				Module: serverModule, File: "storage/mvcc/watcher_group.go",
				Old: "		if w.minRev < compactRev {\n",
				New: "		if w.minRev < compactRev {\n" +
					"			if w.restore && sunderSwitch(\"etcd-watch-dropped-silently\") {\n" +
					"				w.compacted = true\n				wg.delete(w)\n				continue\n			}\n",
			}},
		},
		{
			Name: "etcd-vote-not-synced", Layer: "server", Source: "Raft §5.2, Figure 2 (persistent state)",
			About:    "writes a new term or vote to its WAL, but syncs it only with the next entries",
			Property: "leader or linear or state or log", NotByDefault: true,
			Edits: []programs.Edit{{
				Module: serverModule, File: "storage/wal/wal.go",
				Old: "	if curOff < SegmentSizeBytes {\n",
				New: "	if curOff < SegmentSizeBytes {\n" +
					"		if mustSync && len(ents) == 0 && sunderSwitch(\"etcd-vote-not-synced\") {\n" +
					"			return w.encoder.flush()\n		}\n",
			}},
		},
	}
}
