package etcd

import "github.com/sunder-dev/sunder/targets/internal/libraries"

// OperationFunctions implements [target.OperationLocator] for 3.5 and later. For internal operations, it names the
// functions that do the work, and not the handlers of requests, whose first failpoints only check permissions.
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

		// gRPC's generated handlers, such as _KV_Put_Handler, are in the stack from the first interceptor on.
		"call:read":      {"_KV_Range_"},
		"call:range":     {"_KV_Range_"},
		"call:write":     {"_KV_Put_"},
		"call:put":       {"_KV_Put_"},
		"call:delete":    {"_KV_DeleteRange_"},
		"call:cas":       {"_KV_Txn_"},
		"call:txn":       {"_KV_Txn_"},
		"call:compact":   {"_KV_Compact_"},
		"call:grant":     {"_Lease_LeaseGrant_"},
		"call:revoke":    {"_Lease_LeaseRevoke_"},
		"call:ttl":       {"_Lease_LeaseTimeToLive_"},
		"call:keepalive": {"(*EtcdServer).LeaseRenew"}, // its handler also waits on idle streams
	})
}
