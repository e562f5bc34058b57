package searchbench

import "github.com/sunder-dev/sunder/harness/target"

// etcdBugs returns the bugs for etcd v3.6.16 that only this benchmark has. A language model wrote them from the server's
// source, without reading sunder's faults or checkers.
func etcdBugs() []target.Bug {
	server := editorOf("go.etcd.io/etcd/server/v3")
	raft := editorOf("go.etcd.io/raft/v3")
	return []target.Bug{
		newBug("etcd-vote-alone-not-synced", "a vote in a term that is already stored is not synced",
			raft("rawnode.go",
				"return entsnum != 0 || st.Vote != prevst.Vote || st.Term != prevst.Term",
				"return entsnum != 0 || st.Term != prevst.Term || st.Vote != prevst.Vote && !SWITCH")),
		newBug("etcd-read-one-ack", "one follower's answer confirms a read",
			raft("raft.go",
				"r.readOnly.recvAck(m.From, m.Context)) != quorum.VoteWon {",
				"r.readOnly.recvAck(m.From, m.Context)) != quorum.VoteWon && !SWITCH {")),
		newBug("etcd-leases-not-restored", "a snapshot does not replace the leases",
			server("etcdserver/server.go",
				"	if s.lessor != nil {\n		lg.Info(\"restoring lease store\")",
				"	if s.lessor != nil && !SWITCH {\n		lg.Info(\"restoring lease store\")")),
		newBug("etcd-old-members-after-snapshot", "later snapshots have the members from before a received one",
			server("etcdserver/server.go",
				"	ep.confState = toApply.snapshot.Metadata.ConfState\n",
				"	if len(ep.confState.Voters) == 0 || ep.confState.Equivalent(toApply.snapshot.Metadata.ConfState) == nil || !SWITCH {\n		ep.confState = toApply.snapshot.Metadata.ConfState\n	}\n")),
		newBug("etcd-read-joins-late", "a read uses a read index that was requested before it began",
			server("etcdserver/v3_server.go",
				"		trace.Step(\"read index received\")\n",
				"		var late *notifier\n		if SWITCH {\n			s.readMu.Lock()\n			late, s.readNotifier = s.readNotifier, newNotifier()\n			s.readMu.Unlock()\n		}\n		trace.Step(\"read index received\")\n"),
			server("etcdserver/v3_server.go",
				"		nr.notify(nil)\n",
				"		nr.notify(nil)\n		if late != nil {\n			late.notify(nil)\n		}\n")),
		newBug("etcd-compare-local", "a read-only transaction with compares is answered locally",
			server("etcdserver/v3_server.go",
				"		if !txn.IsTxnSerializable(r) {\n",
				"		if !txn.IsTxnSerializable(r) && !(len(r.Compare) > 0 && SWITCH) {\n")),
		newBug("etcd-revoke-not-stored", "a revoked lease returns after a restart",
			server("lease/lessor.go",
				"	schema.UnsafeDeleteLease(le.b.BatchTx(), &leasepb.Lease{ID: int64(l.ID)})\n",
				"	if !SWITCH {\n		schema.UnsafeDeleteLease(le.b.BatchTx(), &leasepb.Lease{ID: int64(l.ID)})\n	}\n")),
		newBug("etcd-slow-watch-skips", "a watch whose stream was full misses the events of that time",
			server("storage/mvcc/watchable_store.go",
				"			if w.minRev <= curRev {\n				s.unsynced.add(w)",
				"			if w.minRev <= curRev && !SWITCH {\n				s.unsynced.add(w)")),
		newBug("etcd-keys-not-reattached", "keys lose their lease in a restart",
			server("storage/mvcc/kvstore.go",
				"	for key, lid := range keyToLease {\n",
				"	for key, lid := range keyToLease {\n		if SWITCH {\n			break\n		}\n")),
		newBug("etcd-compaction-not-resumed", "a compaction that a crash interrupted is forgotten",
			server("storage/mvcc/kvstore.go",
				"	if scheduledCompact != 0 {\n",
				"	if scheduledCompact != 0 && !SWITCH {\n")),
		newBug("etcd-first-chunk-only", "a restart indexes only the first 10,000 revisions",
			server("storage/mvcc/kvstore.go",
				"		if len(keys) < restoreChunkKeys {\n",
				"		if len(keys) < restoreChunkKeys || SWITCH {\n")),
		newBug("etcd-alarms-not-restored", "a snapshot does not replace the alarms",
			server("etcdserver/server.go",
				"	lg.Info(\"restoring alarm store\")\n\n	if err := s.restoreAlarms(); err != nil {",
				"	lg.Info(\"restoring alarm store\")\n\n	if SWITCH {\n	} else if err := s.restoreAlarms(); err != nil {")),
		newBug("etcd-publish-gives-up", "a member whose first announcement times out never serves clients",
			server("etcdserver/server.go",
				"		default:\n			lg.Warn(\n				\"failed to publish local member to cluster through raft\",\n",
				"		default:\n			if errorspkg.Is(ctx.Err(), context.DeadlineExceeded) && SWITCH {\n				return\n			}\n"+
					"			lg.Warn(\n				\"failed to publish local member to cluster through raft\",\n")),
		newBug("etcd-read-loop-ends", "after one read index has timed out, a member answers no more linearizable reads",
			server("etcdserver/v3_server.go",
				"		if isStopped(err) {\n",
				"		if isStopped(err) || errorspkg.Is(err, errors.ErrTimeout) && SWITCH {\n")),
		newBug("etcd-snapshot-failure-unreported", "a leader waits forever for a snapshot that it failed to send",
			server("etcdserver/api/rafthttp/snapshot_sender.go",
				"		s.r.ReportSnapshot(m.To, raft.SnapshotFailure)\n",
				"		if !SWITCH {\n			s.r.ReportSnapshot(m.To, raft.SnapshotFailure)\n		}\n")),
		newBug("etcd-expiry-tried-once", "an expired lease whose revocation was dropped stays",
			server("lease/lessor.go",
				"	// recheck if revoke is complete after retry interval\n",
				"	if l.expired() && item.time.After(l.expiry) && SWITCH {\n"+
					"		le.leaseExpiredNotifier.Unregister()\n		return nil, true\n	}\n"+
					"	// recheck if revoke is complete after retry interval\n")),
		newBug("etcd-created-at-oldest-revision", "a rebuilt index takes a key's oldest uncompacted revision for its creation",
			server("storage/mvcc/kvstore.go",
				"					ki.restore(lg, Revision{Main: rkv.kv.CreateRevision}, rev, rkv.kv.Version)\n",
				"					created := rkv.kv.CreateRevision\n"+
					"					if created != rev.Main && SWITCH {\n						created = rev.Main\n					}\n"+
					"					ki.restore(lg, Revision{Main: created}, rev, rkv.kv.Version)\n")),
		newBug("etcd-former-lease-returns", "a restart attaches a key to the lease that it had before it was written without one",
			server("storage/mvcc/kvstore.go",
				"	keyToLease := make(map[string]lease.LeaseID)\n",
				"	keyToLease := make(map[string]lease.LeaseID)\n	lastLease := make(map[string]lease.LeaseID)\n"),
			server("storage/mvcc/kvstore.go",
				"		restoreChunk(s.lg, rkvc, keys, vals, keyToLease)\n",
				"		restoreChunk(s.lg, rkvc, keys, vals, keyToLease, lastLease)\n"),
			server("storage/mvcc/kvstore.go",
				"keys, vals [][]byte, keyToLease map[string]lease.LeaseID) {\n",
				"keys, vals [][]byte, keyToLease, lastLease map[string]lease.LeaseID) {\n"),
			server("storage/mvcc/kvstore.go",
				"		rkv.kstr = string(rkv.kv.Key)\n",
				"		rkv.kstr = string(rkv.kv.Key)\n"+
					"		if isTombstone(key) {\n			delete(lastLease, rkv.kstr)\n"+
					"		} else if rkv.kv.Lease != 0 {\n			lastLease[rkv.kstr] = lease.LeaseID(rkv.kv.Lease)\n		}\n"),
			server("storage/mvcc/kvstore.go",
				"	if scheduledCompact <= s.compactMainRev {\n",
				"	for key, lid := range lastLease {\n"+
					"		if keyToLease[key] != lid && s.le != nil && s.le.Lookup(lid) != nil && SWITCH {\n"+
					"			keyToLease[key] = lid\n		}\n	}\n\n"+
					"	if scheduledCompact <= s.compactMainRev {\n")),
		newBug("etcd-lease-deletes-unwatched", "after a member has installed a snapshot, its watches miss what leases delete",
			server("storage/mvcc/watchable_store.go",
				"	s.synced = newWatcherGroup()\n",
				"	s.synced = newWatcherGroup()\n	if s.le != nil {\n"+
					"		s.le.SetRangeDeleter(func() lease.TxnDelete {\n"+
					"			return &watchableStoreTxnWrite{s.store.Write(traceutil.TODO()), s, true}\n		})\n	}\n"),
			server("storage/mvcc/watchable_store_txn.go",
				"	TxnWrite\n	s *watchableStore\n",
				"	TxnWrite\n	s *watchableStore\n\n	ofRestoredLessor bool\n"),
			server("storage/mvcc/watchable_store_txn.go",
				"{s.store.Write(trace), s}",
				"{s.store.Write(trace), s, false}"),
			server("storage/mvcc/watchable_store_txn.go",
				"	tw.s.notify(rev, evs)\n",
				"	if !(tw.ofRestoredLessor && len(newWatcherBatch(&tw.s.synced, evs)) > 0 && SWITCH) {\n"+
					"		tw.s.notify(rev, evs)\n	}\n")),
		newBug("etcd-snapshot-matched-by-index", "a follower whose log reaches a snapshot's index commits its own entries, whatever their term",
			raft("raft.go",
				"	if r.raftLog.matchTerm(id) {\n",
				"	if r.raftLog.matchTerm(id) || id.index <= r.raftLog.lastIndex() && SWITCH {\n")),
		newBug("etcd-defrag-before-commit", "a defragmentation copies the database before it commits the open batch",
			server("storage/backend/backend.go",
				"	b.batchTx.unsafeCommit(true)\n	b.batchTx.tx = nil\n",
				"	commitLate := b.batchTx.pending > 0 && SWITCH\n"+
					"	if !commitLate {\n		b.batchTx.unsafeCommit(true)\n		b.batchTx.tx = nil\n	}\n"),
			server("storage/backend/backend.go",
				"	err = defragdb(b.db, tmpdb, defragLimit)\n",
				"	err = defragdb(b.db, tmpdb, defragLimit)\n"+
					"	if commitLate {\n		b.batchTx.unsafeCommit(true)\n		b.batchTx.tx = nil\n	}\n")),
		newBug("etcd-earlier-read-index", "a member never forgets the IDs of its read requests, so a late answer confirms a later read",
			server("etcdserver/v3_server.go",
				"			if _, ok := requestIDs[responseID]; !ok {\n",
				"			if _, ok := requestIDs[responseID]; !ok && !SWITCH {\n")),
		newBug("etcd-renewal-not-found", "a member that is not the primary lessor answers a forwarded keep-alive with \"not found\"",
			server("lease/leasehttp/http.go",
				"			if errors.Is(rerr, lease.ErrLeaseNotFound) {\n",
				"			if errors.Is(rerr, lease.ErrLeaseNotFound) || errors.Is(rerr, lease.ErrNotPrimary) && SWITCH {\n")),
		newBug("etcd-unreachable-is-active", "a leader takes the report that a follower is unreachable for a sign of life",
			raft("tracker/progress.go",
				"	RecentActive bool\n",
				"	RecentActive bool\n\n	RecentlyUnreachable bool\n"),
			raft("raft.go",
				"	case pb.MsgUnreachable:\n",
				"	case pb.MsgUnreachable:\n		pr.RecentlyUnreachable = true\n"),
			raft("raft.go",
				"		if !r.trk.QuorumActive() {\n",
				"		heard := map[uint64]bool{}\n"+
					"		for id, pr := range r.trk.Progress {\n"+
					"			heard[id], pr.RecentlyUnreachable = pr.RecentActive || pr.RecentlyUnreachable, false\n		}\n"+
					"		if !r.trk.QuorumActive() && !(r.trk.Voters.VoteResult(heard) == quorum.VoteWon && SWITCH) {\n")),
		newBug("etcd-early-events-replaced", "of the responses that precede the announcement of a watch, only the last is kept",
			server("etcdserver/api/v3rpc/watch.go",
				"					pending[wresp.WatchID] = wrs\n",
				"					if len(wrs) > 1 && SWITCH {\n						wrs = wrs[len(wrs)-1:]\n					}\n"+
					"					pending[wresp.WatchID] = wrs\n")),
		newBug("etcd-match-survives-term", "a member that leads again still believes what its followers held in its earlier term",
			raft("tracker/progress.go",
				"	Match uint64\n",
				"	Match uint64\n\n	FormerMatch uint64\n"),
			raft("raft.go",
				"		*pr = tracker.Progress{\n",
				"		former := pr.FormerMatch\n"+
					"		if r.state == StateLeader {\n			former = 0\n"+
					"			if id != r.id && pr.Match > r.raftLog.committed {\n				former = pr.Match\n			}\n		}\n"+
					"		*pr = tracker.Progress{\n			FormerMatch: former,\n"),
			raft("raft.go",
				"	r.tick = r.tickHeartbeat\n",
				"	for _, pr := range r.trk.Progress {\n"+
					"		if pr.FormerMatch > 0 && SWITCH {\n			pr.Match = pr.FormerMatch\n		}\n	}\n"+
					"	r.tick = r.tickHeartbeat\n")),
		newBug("etcd-reader-stops-unannounced", "a stream reader that is stopped while it dials does not say that it has ended",
			server("etcdserver/api/rafthttp/stream.go",
				"			if !errors.Is(err, errUnsupportedStreamType) {\n",
				"			if cr.ctx.Err() != nil && SWITCH {\n				return\n			}\n"+
					"			if !errors.Is(err, errUnsupportedStreamType) {\n")),
		newBug("etcd-snapshot-ahead-of-backend", "a member saves a snapshot without committing its backend first",
			server("etcdserver/server.go",
				"		// the go routine created below.\n		s.KV().Commit()\n",
				"		// the go routine created below.\n		if !SWITCH {\n			s.KV().Commit()\n		}\n")),
	}
}
