package core

// Ready is the work that the caller must carry out, in this order: persist HardState, Snapshot and Entries; send
// Messages; apply Committed; serve Reads. A node that crashes in between has then acknowledged nothing that it did not
// persist.
type Ready struct {
	HardState *HardState // nil if unchanged
	// Snapshot from the leader, or nil. It replaces the application's state and the whole log.
	Snapshot *Snapshot
	// Entries are to be stored. They replace any stored entries from the first one's index on.
	Entries   []Entry
	Messages  []Message
	Committed []Entry
	Reads     []ReadState
}

// Empty reports whether there is nothing to do.
func (r *Ready) Empty() bool {
	return r.HardState == nil && r.Snapshot == nil && len(r.Entries) == 0 && len(r.Messages) == 0 &&
		len(r.Committed) == 0 && len(r.Reads) == 0
}

// Ready returns the pending work exactly once. The caller must finish it before calling any other method.
func (r *Raft) Ready() Ready {
	if r.role == Leader {
		r.startReads()
		for _, id := range r.others() {
			r.sendAppends(id) // batches everything proposed since the last call
		}
		r.retire()
	}
	out := Ready{Snapshot: r.installed, Messages: r.messages, Reads: r.readies}
	r.installed, r.messages, r.readies = nil, nil, nil
	if r.HardState != r.saved {
		hard := r.HardState
		out.HardState, r.saved = &hard, hard
	}
	l := &r.log
	if l.handed < l.lastIndex() {
		out.Entries = l.slice(l.handed+1, l.lastIndex()+1)
		l.handed = l.lastIndex()
	}
	if l.applied < l.committed {
		out.Committed = l.slice(l.applied+1, l.committed+1)
		l.applied = l.committed
	}
	return out
}
