package etcd

import (
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/harness/target"
)

// serverBugs returns the bugs that are planted in the server around Raft and the store.
func serverBugs() []target.Bug {
	return []target.Bug{
		{
			Name: "etcd-compact-hangs", Layer: "server", Source: "Lou et al., NSDI 2020",
			About: "from index 500 on, no request for a compaction is answered", Property: "recovery",
			Edits: []programs.Edit{{
				Module: serverModule, File: "etcdserver/v3_server.go",
				Old: "r *pb.CompactionRequest) (*pb.CompactionResponse, error) {\n",
				New: "r *pb.CompactionRequest) (*pb.CompactionResponse, error) {\n" +
					"	if s.getAppliedIndex() > 500 && sunderSwitch(\"etcd-compact-hangs\") {\n" +
					"		<-ctx.Done()\n		return nil, ctx.Err()\n	}\n",
			}},
		},
		{
			Name: "etcd-apply-twice", Layer: "server", Source: "etcd-io/etcd#13514",
			About: "after a restart, reapplies entries that are already in its database", Property: "state or linear",
			Edits: []programs.Edit{{
				Module: serverModule, File: "etcdserver/server.go",
				Old: "		if e.Index > index {\n			shouldApplyV3 = membership.ApplyBoth\n",
				New: "		if e.Index > index || sunderSwitch(\"etcd-apply-twice\") {\n			shouldApplyV3 = membership.ApplyBoth\n",
			}},
		},
		{
			Name: "etcd-index-before-entry", Layer: "server", Source: "etcd-io/etcd#13766",
			About: "persists the applied index before the entry is applied", Property: "state or linear",
			Edits: []programs.Edit{{
				Module: serverModule, File: "etcdserver/server.go",
				Old: "			s.consistIndex.SetConsistentApplyingIndex(e.Index, e.Term)\n",
				New: "			s.consistIndex.SetConsistentApplyingIndex(e.Index, e.Term)\n" +
					"			if sunderSwitch(\"etcd-index-before-entry\") {\n" +
					"				s.consistIndex.SetConsistentIndex(e.Index, e.Term)\n			}\n",
			}},
		},
		{
			Name: "etcd-lease-of-deposed", Layer: "server", Source: "etcd-io/etcd#15247",
			About: "a deposed leader revokes leases that are kept alive", Property: "lease",
			ReproduceWith: "--workload lease --nemesis slow-disk:stalled@leader=4s/1s --known-bugs fail:etcd#15247",
			Edits: []programs.Edit{{
				Module: serverModule, File: "etcdserver/server.go",
				Old: "	if s.isActive() {\n		lg.Debug(\"The member is active, skip checking leadership\",",
				New: "	if !s.isActive() && sunderSwitch(\"etcd-lease-of-deposed\") {\n		return true\n	}\n" +
					"	if s.isActive() {\n		lg.Debug(\"The member is active, skip checking leadership\",",
			}},
		},
		{
			Name: "etcd-read-local", Layer: "server", Source: "etcd-io/etcd#741",
			About: "answers linearizable reads from its own state", Property: "linear",
			Edits: []programs.Edit{{
				Module: serverModule, File: "etcdserver/v3_server.go",
				Old: "func (s *EtcdServer) linearizableReadNotify(ctx context.Context) error {\n",
				New: "func (s *EtcdServer) linearizableReadNotify(ctx context.Context) error {\n" +
					"	if sunderSwitch(\"etcd-read-local\") {\n		return nil\n	}\n",
			}},
		},
		{
			Name: "etcd-replay-truncated", Layer: "server", Source: "etcd-io/etcd#22442",
			About:    "after a restart, its log has entries again that a later leader had overwritten",
			Property: "stored or state or linear or log",
			Edits: []programs.Edit{{
				Module: serverModule, File: "storage/wal/wal.go",
				Old: "				ents = append(ents[:offset], e)\n",
				New: "				if offset == uint64(len(ents)) || ents[offset].Term == e.Term ||\n" +
					"					!sunderSwitch(\"etcd-replay-truncated\") {\n" +
					"					ents = append(ents[:offset], e)\n				}\n",
			}},
		},
		{
			Name: "etcd-vote-not-saved", Layer: "server", Source: "Raft §5.2, Figure 2 (persistent state)",
			About: "loses its vote in a crash", Property: "leader or linear or state or log",
			Edits: []programs.Edit{{
				Module: serverModule, File: "etcdserver/raft.go",
				Old: "				if err := r.storage.Save(rd.HardState, rd.Entries); err != nil {\n",
				New: "				if rd.HardState.Vote != raft.None && sunderSwitch(\"etcd-vote-not-saved\") {\n" +
					"					rd.HardState.Vote = raft.None\n				}\n" +
					"				if err := r.storage.Save(rd.HardState, rd.Entries); err != nil {\n",
			}},
		},
		{
			Name: "etcd-wal-not-synced", Layer: "server", Source: "etcd-io/etcd#14370",
			About: "acknowledges entries before they are on disk", Property: "linear or state or log",
			Edits: []programs.Edit{{
				Module: serverModule, File: "storage/wal/wal.go",
				Old: "		if mustSync {\n			// gofail: var walBeforeSync struct{}\n",
				New: "		if mustSync && !sunderSwitch(\"etcd-wal-not-synced\") {\n			// gofail: var walBeforeSync struct{}\n",
			}},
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
		{
			Name: "etcd-timers-until-successor", Layer: "server", Source: "etcd-io/etcd#15247",
			About:    "a leader that steps down keeps its leases' timers until it knows its successor",
			Property: "lease or kv", NotByDefault: true,
			ReproduceWith: "--workload lease --nodes 3 --nemesis partition:isolate@leader=3s/1s",
			Edits: []programs.Edit{
				{
					Module: serverModule, File: "etcdserver/server.go",
					Old: "	rh := &raftReadyHandler{\n",
					New: "	timersRun := false\n	rh := &raftReadyHandler{\n",
				},
				{
					Module: serverModule, File: "etcdserver/server.go",
					Old: "			if !s.isLeader() {\n				if s.lessor != nil {\n",
					New: "			timersRun = s.isLeader() ||\n" +
						"				timersRun && s.getLead() == raft.None && sunderSwitch(\"etcd-timers-until-successor\")\n" +
						"			if !s.isLeader() {\n				if s.lessor != nil && !timersRun {\n",
				},
			},
		},
	}
}
