package searchbench

import "github.com/sunder-dev/sunder/harness/target"

// consulBugs returns the bugs for Consul v1.21.0 that only this benchmark has. A language model wrote them from the server's
// source, without reading sunder's faults or checkers.
func consulBugs() []target.Bug {
	server := editorOf("github.com/hashicorp/consul")
	raft := editorOf("github.com/hashicorp/raft")
	return []target.Bug{
		newBug("consul-missing-log-wrapped", "a leader does not recognize a wrapped error, and sends no snapshot to a follower that fell behind",
			raft("replication.go",
				"	if err := r.setPreviousLog(req, nextIndex); err != nil {\n",
				"	if err := r.setPreviousLog(req, nextIndex); err != nil {\n"+
					"		if err == ErrLogNotFound && SWITCH {\n			return fmt.Errorf(\"previous log: %w\", err)\n		}\n")),
		newBug("consul-write-forwarded-again", "a server forwards a write again when its connection to the leader broke",
			server("agent/consul/rpc.go",
				"	return info != nil && info.IsRead() && lib.IsErrEOF(err)\n",
				"	return info != nil && lib.IsErrEOF(err) && (info.IsRead() || SWITCH)\n")),
		newBug("consul-session-timers-survive", "a deposed leader keeps its session timers, and destroys live sessions when it leads again",
			server("agent/consul/leader.go",
				"	s.clearAllSessionTimers()\n",
				"	if s.sessionTimers.Len() == 0 || !SWITCH {\n		s.clearAllSessionTimers()\n	}\n")),
		newBug("consul-idle-write-answered-early", "a new leader judges from its old state that a write would change nothing, and skips the log",
			server("agent/consul/kvs_endpoint.go",
				"	// Apply the update.\n",
				"	if !k.srv.isReadyForConsistentReads() {\n"+
					"		_, current, err := k.srv.fsm.State().KVSGet(nil, args.DirEnt.Key, &args.DirEnt.EnterpriseMeta)\n"+
					"		var index uint64\n		if current != nil {\n			index = current.ModifyIndex\n		}\n"+
					"		idle := args.Op == api.KVCAS && index != args.DirEnt.ModifyIndex || args.Op == api.KVDelete && current == nil\n"+
					"		if err == nil && idle && SWITCH {\n			return nil\n		}\n	}\n\n"+
					"	// Apply the update.\n")),
		newBug("consul-snapshot-read-late", "a snapshot holds the state at the time of its writing, which is newer than its index",
			server("agent/consul/fsm/fsm.go",
				"	return &snapshot{\n",
				"	return &snapshot{\n		store: c.state,\n"),
			server("agent/consul/fsm/snapshot.go",
				"type snapshot struct {\n",
				"type snapshot struct {\n	store *state.Store\n"),
			server("agent/consul/fsm/snapshot.go",
				"	// Write the header\n",
				"	other := s.store.Snapshot()\n"+
					"	if other.LastIndex() != s.state.LastIndex() && SWITCH {\n		s.state, other = other, s.state\n	}\n"+
					"	other.Close()\n\n"+
					"	// Write the header\n")),
		newBug("consul-failed-dial-never-repeated", "after one failed dial, a server never again connects to that server for RPCs",
			server("agent/pool/pool.go",
				"		delete(p.limiter, addrStr)\n",
				"		if err == nil || !SWITCH {\n			delete(p.limiter, addrStr)\n		}\n")),
		newBug("consul-last-index-only-grows", "a follower whose log was cut back still believes in its former last entry",
			raft("raft.go",
				"			r.setLastLog(last.Index, last.Term)\n",
				"			if last.Index > lastLogIdx || !SWITCH {\n				r.setLastLog(last.Index, last.Term)\n			}\n")),
	}
}
