package etcd

import (
	"slices"

	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/harness/target"
)

// The modules that contain the planted bugs, as of etcd 3.6.
const (
	serverModule = "go.etcd.io/etcd/server/v3"
	raftModule   = "go.etcd.io/raft/v3"
)

// Reproduction commands that several bugs of watches share.
const (
	// manyWatches opens enough watches that some start in the past and stay open for long. It has no faults, because a
	// fault excuses a silent watch.
	manyWatches = "--workload kv --nodes 3 --clients 90 --nemesis none --time-limit 20s"
	// manySnapshots makes members with open watches install snapshots. The partitions are short, because a compaction
	// during one ends those watches. A short partition needs a snapshot only if few messages can be in flight. And by
	// default, a leader that has sent a snapshot keeps its log for 30 s, so it would send only one in a run.
	manySnapshots = "--workload kv --nodes 3 --clients 60 --limits maxInflightMsgs=4,releaseDelayAfterSnapshot=100 " +
		"--target-flag snapshot-count=20,snapshot-catchup-entries=1 --nemesis partition:isolate@one=400ms/400ms"
)

// Bugs returns the bugs that can be planted in etcd. Each is modelled on a past etcd bug or a known pitfall of Raft. A
// default run should find each, unless its Hunt field names the workload that it needs, or it is marked NotByDefault.
func Bugs() []target.Bug {
	return slices.Concat(tunedBugs(), heldOutBugs(), unsealedBugs(), sealedBugs(), searchBugs())
}

// tunedBugs returns the bugs on which the defaults were tuned. Each edit calls sunderSwitch only where the correct code
// would do something else, because the call also reports that the bug was triggered.
func tunedBugs() []target.Bug {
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
			Name: "etcd-compact-newest", Layer: "store", Source: "etcd-io/etcd#18089",
			About: "compaction drops the write at exactly the compaction revision", Property: "log or kv or state",
			Edits: []programs.Edit{{
				Module: serverModule, File: "storage/mvcc/kvstore_compaction.go",
				Old: "			if _, ok := keep[rev]; !ok {\n",
				New: "			if _, ok := keep[rev]; !ok || rev.Main == compactMainRev && sunderSwitch(\"etcd-compact-newest\") {\n",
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
			Name: "etcd-lease-lasting", Layer: "store", Source: "etcd-io/etcd#9935",
			About: "a new leader never expires the leases of clients that are gone", Property: "recovery or lease",
			Hunt: "--workload lock --nemesis kill@holder=1s/500ms+kill@leader=1s/2s",
			Edits: []programs.Edit{{
				Module: serverModule, File: "lease/lessor.go",
				Old: "		l.refresh(extend)\n		item := &LeaseWithTime{id: l.ID, time: l.expiry}\n",
				New: "		l.refresh(extend)\n		if sunderSwitch(\"etcd-lease-lasting\") {\n			continue\n		}\n" +
					"		item := &LeaseWithTime{id: l.ID, time: l.expiry}\n",
			}},
		},
		{
			Name: "etcd-lease-of-deposed", Layer: "server", Source: "etcd-io/etcd#15247",
			About: "a deposed leader revokes leases that are kept alive", Property: "lease",
			Hunt: "--workload lease --nemesis slow-disk:stalled@leader=4s/1s --known-bugs fail:etcd#15247",
			Edits: []programs.Edit{{
				Module: serverModule, File: "etcdserver/server.go",
				Old: "	if s.isActive() {\n		lg.Debug(\"The member is active, skip checking leadership\",",
				New: "	if !s.isActive() && sunderSwitch(\"etcd-lease-of-deposed\") {\n		return true\n	}\n" +
					"	if s.isActive() {\n		lg.Debug(\"The member is active, skip checking leadership\",",
			}},
		},
		{
			Name: "etcd-lease-without-key", Layer: "store", Source: "etcd-io/etcd#10686",
			About: "a key that is rewritten under a lease outlives the lease", Property: "kv", Hunt: "--workload kv",
			Edits: []programs.Edit{{
				Module: serverModule, File: "storage/mvcc/kvstore_txn.go",
				Old: "	if leaseID != lease.NoLease {\n		if tw.s.le == nil {\n			panic(\"no lessor to attach lease\")",
				New: "	if leaseID != lease.NoLease && !(ver > 1 && sunderSwitch(\"etcd-lease-without-key\")) {\n" +
					"		if tw.s.le == nil {\n			panic(\"no lessor to attach lease\")",
			}},
		},
		{
			Name: "etcd-progress-too-soon", Layer: "watch", Source: "etcd-io/etcd#15220",
			About: "sends a progress notification before the events that it covers", Property: "watch", Hunt: manyWatches,
			Edits: []programs.Edit{{
				Module: serverModule, File: "storage/mvcc/watchable_store.go",
				Old: "		if _, ok := s.synced.watchers[w]; !ok {\n			return false\n",
				New: "		if _, ok := s.synced.watchers[w]; !ok &&\n" +
					"			(rev < w.startRev || !sunderSwitch(\"etcd-progress-too-soon\")) {\n			return false\n",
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
			Name: "etcd-stale-buffer-entry", Layer: "store", Source: "etcd-io/etcd#17247",
			About:    "an old write returns to the read buffer, so that a watch receives it twice",
			Property: "watch or kv or state",
			Edits: []programs.Edit{{
				Module: serverModule, File: "storage/backend/tx_buffer.go",
				Old: "			txr.buckets[k] = wb\n",
				New: "			if wb.used == 0 && wb.buf[0].key != nil && sunderSwitch(\"etcd-stale-buffer-entry\") {\n" +
					"				wb.used = 1\n			}\n			txr.buckets[k] = wb\n",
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
			Name: "etcd-vote-stale-log", Layer: "raft", Source: "Raft §5.4.1",
			About: "votes for candidates that lack committed entries", Property: "linear or state or log",
			Edits: []programs.Edit{{
				Module: raftModule, File: "raft.go",
				Old: "		if canVote && r.raftLog.isUpToDate(candLastID) {\n",
				New: "		if canVote && (r.raftLog.isUpToDate(candLastID) || sunderSwitch(\"etcd-vote-stale-log\")) {\n",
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
			Name: "etcd-watch-goes-back", Layer: "watch", Source: "etcd-io/etcd#20221",
			About: "a watch on a future revision receives past events after its member installs a snapshot",
			// etcd's own assertion can stop the member before it sends the events.
			Property: "watch or log",
			Hunt:     manySnapshots,
			Edits: []programs.Edit{{
				Module: serverModule, File: "storage/mvcc/watchable_store.go",
				Old: "		w.minRev = max(curRev+1, w.minRev)\n",
				New: "		w.minRev = max(curRev+1, w.minRev)\n" +
					"		if w.minRev > curRev+1 && sunderSwitch(\"etcd-watch-goes-back\") {\n" +
					"			w.minRev = curRev + 1\n		}\n",
			}},
		},
		{
			Name: "etcd-watch-lost-by-snapshot", Layer: "watch", Source: "etcd-io/etcd#8411",
			About: "watches miss the changes that a member receives in a snapshot", Property: "watch", Hunt: manySnapshots,
			Edits: []programs.Edit{{
				Module: serverModule, File: "storage/mvcc/watchable_store.go",
				Old: "	for wa := range s.synced.watchers {\n		wa.restore = true\n",
				New: "	if len(s.synced.watchers) > 0 && sunderSwitch(\"etcd-watch-lost-by-snapshot\") {\n		return nil\n	}\n" +
					"	for wa := range s.synced.watchers {\n		wa.restore = true\n",
			}},
		},
		{
			Name: "etcd-watch-replayed", Layer: "watch", Source: "etcd-io/etcd#15271",
			About: "a watch receives its events again after its member installs a snapshot", Property: "watch",
			Hunt: manySnapshots,
			Edits: []programs.Edit{{
				Module: serverModule, File: "storage/mvcc/watchable_store.go",
				Old: "		// always update minRev\n",
				New: "		if !w.victim && sunderSwitch(\"etcd-watch-replayed\") {\n			continue\n		}\n" +
					"		// always update minRev\n",
			}},
		},
		{
			Name: "etcd-watch-silent", Layer: "watch", Source: "etcd-io/etcd#4191",
			About: "a watch from a past revision receives no more events once it has caught up", Property: "watch",
			Hunt: manyWatches,
			Edits: []programs.Edit{{
				Module: serverModule, File: "storage/mvcc/watchable_store.go",
				Old: "				continue\n			}\n			s.synced.add(w)\n",
				New: "				continue\n			}\n			if sunderSwitch(\"etcd-watch-silent\") {\n" +
					"				w.minRev, w.startRev = 1<<62, 1<<62\n			}\n			s.synced.add(w)\n",
			}},
		},
	}
}
