package etcd

import "github.com/sunder-dev/sunder/targets/internal/libraries"

// OperationFunctions implements [target.OperationLocator] for 3.5 and later. It names the functions that do the work,
// and not the handlers of requests, whose first failpoints only check permissions.
func (t *Target) OperationFunctions() map[string][]string {
	return libraries.EtcdRaftFunctions.And(libraries.Functions{
		"load": {
			"v3rpc.(*kvServer)", "v3rpc.(*LeaseServer)", "v3rpc.(*serverWatchStream)", "(*watchableStore).sync",
			"linearizableReadLoop", "(*raftNode).start", "(*node).run", "(*backend).run", "rafthttp.(*stream",
		},
		"apply":         {"(*EtcdServer).applyEntries"},
		"compact":       {"mvcc.(*store).compact"},
		"defragment":    {"(*backend).defrag"},
		"save-snapshot": {"v3rpc.(*maintenanceServer).Snapshot"},
		"take-snapshot": {"(*EtcdServer).snapshot"},
		// The loop of raftNode.start stores a received snapshot, and has no function for that.
		"receive-snapshot": {
			"(*snapshotHandler).ServeHTTP", "raftBeforeSaveSnap", "raftAfterSaveSnap", "raftBeforeApplySnap",
			"raftAfterApplySnap", "raftAfterWALRelease",
		},
		"install-snapshot": {"(*EtcdServer).applySnapshot"},
		"send-snapshot": {
			"(*EtcdServer).createMergedSnapshotMessage", "(*EtcdServer).sendMergedSnap", "newSnapshotReaderCloser",
			"(*snapshotSender)",
		},
		"transfer-leadership": {"(*EtcdServer).MoveLeader", "(*raft).becomeFollower", "(*lessor).Demote"},
		"take-leadership":     {"(*lessor).Promote"},
		"election":            {"(*lessor).Demote"},
		"change-members":      {"(*EtcdServer).configure"},
		"alarm":               {"(*AlarmStore).Activate", "(*AlarmStore).Deactivate"},
		"expire-leases":       {"(*EtcdServer).revokeExpiredLeases", "(*applierV3backend).LeaseRevoke"},
		"leave":               {"(*EtcdServer).applyConfChange", "(*EtcdServer).Cleanup", "(*raftNode).onStop"},
		"shut-down":           {"embed.(*Etcd).Close", "(*EtcdServer).Cleanup", "(*raftNode).onStop"},
		"start":               {"etcdserver.NewServer", "(*EtcdServer).Start", "(*EtcdServer).publish"},
	})
}
