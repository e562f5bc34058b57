package consul

import "github.com/sunder-dev/sunder/targets/internal/libraries"

// OperationFunctions implements [target.OperationLocator].
func (t *Target) OperationFunctions() map[string][]string {
	return libraries.HashicorpRaftFunctions.And(libraries.Functions{
		"load": {
			"consul.(*KVS).", "consul.(*Txn).", "consul.(*Session).", "(*Raft).leaderLoop", "(*Raft).appendEntries",
			"(*Raft).replicate", "(*Raft).pipeline",
		},
		"save-snapshot":       {"(*Server).dispatchSnapshotRequest", "(*Raft).takeSnapshot", "fsm.(*FSM).Snapshot"},
		"take-snapshot":       {"fsm.(*FSM).Snapshot"},
		"transfer-leadership": {"(*Server).revokeLeadership"},
		"take-leadership":     {"(*Server).monitorLeadership"},
		"election":            {"(*Server).revokeLeadership"},
		"change-members":      {"(*Server).joinConsulServer", "(*Server).removeConsulServer"},
		"expire-leases":       {"(*Server).invalidateSession", "(*FSM).applySessionOperation"},
		"leave":               {"(*Raft).appendConfigurationEntry", "(*Server).revokeLeadership", "(*Server).Shutdown"},
		"shut-down":           {"(*Server).Shutdown"},
		"start":               {"consul.NewServer"},

		// These are the RPC endpoints, which a call passes both at the member that was asked and at the leader.
		"call:read":         {"(*KVS).Get"},
		"call:write":        {"(*KVS).Apply"},
		"call:cas":          {"(*KVS).Apply"},
		"call:txn":          {"consul.(*Txn)."},
		"call:grant":        {"(*Session).Apply"},
		"call:revoke":       {"(*Session).Apply"},
		"call:keepalive":    {"(*Session).Renew"},
		"call:tree-read":    {"(*KVS).Get", "(*KVS).List", "(*Txn).Read"},
		"call:tree-write":   {"(*KVS).Apply"},
		"call:tree-txn":     {"(*Txn).Apply"},
		"call:tree-session": {"(*Session).Apply"},
	})
}
