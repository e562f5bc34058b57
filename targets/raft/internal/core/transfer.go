package core

import "slices"

// Transfer starts a leadership transfer (thesis §3.10) and returns its recipient: the recently active voter with the
// longest matching log. It returns None if this node does not lead or has no such voter. The node refuses proposals
// during the transfer, for at most an election timeout.
func (r *Raft) Transfer() ID {
	if r.role != Leader || r.transferee != None {
		return r.transferee
	}
	for _, id := range r.otherVoters() {
		p := r.progress[id]
		if r.clock-p.heard < r.cfg.ElectionTicks && (r.transferee == None || p.match > r.progress[r.transferee].match) {
			r.transferee = id
		}
	}
	r.transferUntil = r.clock + r.cfg.ElectionTicks
	r.handOver()
	return r.transferee
}

// TransferTo is like [Raft.Transfer] with a given voter as the recipient. It returns [None] if it does not start.
func (r *Raft) TransferTo(id ID) ID {
	if r.role != Leader || r.transferee != None || !slices.Contains(r.otherVoters(), id) {
		return None
	}
	r.transferee, r.transferUntil = id, r.clock+r.cfg.ElectionTicks
	r.handOver()
	return id
}

// handOver tells the transfer's recipient to start an election, once it has all entries.
func (r *Raft) handOver() {
	if r.transferee != None && r.progress[r.transferee].match == r.log.lastIndex() {
		r.send(Message{Type: TimeoutNow, To: r.transferee})
	}
}

// handleTimeoutNow starts an election immediately. Because the leader requested it, it skips the pre-vote, and nodes in
// contact with the leader vote too.
func (r *Raft) handleTimeoutNow() {
	if r.role != Leader && r.mayLead() { // only a planted bug sends this to a leader
		r.elect(true)
	}
}
