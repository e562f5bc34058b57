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
	})
}
