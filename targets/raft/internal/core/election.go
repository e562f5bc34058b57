package core

// campaign starts an election, or its pre-vote phase if that is enabled.
func (r *Raft) campaign() {
	if r.cfg.PreVote {
		r.become(PreCandidate, None)
		r.startVote()
		return
	}
	r.elect(false)
}

// elect starts an election in a new term (§5.2). The flag disrupt marks a leadership transfer.
func (r *Raft) elect(disrupt bool) {
	r.Term++
	r.become(Candidate, None)
	r.disrupt = disrupt
	r.Vote = r.cfg.ID
	if r.cfg.Bugs[CandidateVotesForOthers] {
		r.Vote = None
	}
	r.startVote()
}

// startVote counts this node's own vote and requests the others.
func (r *Raft) startVote() {
	r.votes = map[ID]bool{r.cfg.ID: true}
	r.requestVotes()
	r.tally()
}

// requestVotes asks the voters that have not replied yet. Requests are retried (§5.1), because a voter may have been
// down.
func (r *Raft) requestVotes() {
	r.heartbeat = 0
	m := Message{Type: Vote, Term: r.Term, Index: r.log.lastIndex(), LogTerm: r.electionTerm(), Disrupt: r.disrupt}
	if r.role == PreCandidate {
		m.Type, m.Term = PreVote, r.Term+1
	}
	for _, id := range r.otherVoters() {
		if _, answered := r.votes[id]; !answered {
			m.To = id
			r.send(m)
		}
	}
}

func (r *Raft) handleVote(m Message) {
	// One vote per term, first come first served (§5.2). A pre-vote is not binding, so it may go to several candidates,
	// but not against a known leader.
	free := r.Vote == m.From || (r.Vote == None && r.leader == None) || (m.Type == PreVote && m.Term > r.Term)
	switch {
	case r.cfg.Bugs[TwoVotes]:
		free = r.role != Leader
	case r.cfg.Bugs[HeartbeatResetsVote]:
		free = free || r.Vote == None // as in Figure 2, which ignores whether a leader is known
	}
	grant := free && r.upToDate(m.Index, m.LogTerm)
	reply := Message{Type: m.Type.reply(), To: m.From, Reject: !grant}
	if grant {
		reply.Term = m.Term // for a pre-vote, this is not our term
		if m.Type == Vote {
			r.Vote = m.From
			r.elapsed = 0
		}
	}
	r.send(reply)
}

// upToDate reports whether a log that ends with the given entry is at least as up to date as this one (§5.4.1).
func (r *Raft) upToDate(index, term uint64) bool {
	if r.cfg.Bugs[VoteStaleLog] {
		return true
	}
	last := r.electionTerm()
	switch {
	case r.cfg.Bugs[VoteTermOnly]:
		return term >= last
	case r.cfg.Bugs[VoteIndexOnly]:
		return index >= r.log.lastIndex()
	}
	return term > last || (term == last && index >= r.log.lastIndex())
}

// electionTerm is the term by which logs are compared in elections.
func (r *Raft) electionTerm() uint64 {
	if before, ok := r.log.term(r.log.lastIndex() - 1); ok && r.cfg.Bugs[LastTermOff] {
		return before
	}
	return r.log.lastTerm()
}

func (r *Raft) handleVoteReply(m Message) {
	asked := (r.role == PreCandidate && m.Type == PreVoteReply && (m.Reject || m.Term == r.Term+1)) ||
		(r.role == Candidate && m.Type == VoteReply)
	if !asked {
		return
	}
	if _, voted := r.votes[m.From]; !voted {
		r.votes[m.From] = !m.Reject
	} else if r.cfg.Bugs[VotesCountedTwice] && !m.Reject {
		r.duplicateVotes++
	}
	r.tally()
}

// tally counts the votes, and changes the role once the election is decided.
func (r *Raft) tally() {
	granted, rejected := r.duplicateVotes, 0
	for _, id := range r.log.members().Voters {
		if yes, voted := r.votes[id]; yes {
			granted++
		} else if voted {
			rejected++
		}
	}
	switch {
	case granted >= r.quorum() && r.role == PreCandidate && r.cfg.Bugs[PreVoteElects]:
		r.Term, r.Vote = r.Term+1, r.cfg.ID
		r.becomeLeader()
	case granted >= r.quorum() && r.role == PreCandidate:
		r.elect(false)
	case granted >= r.quorum():
		r.becomeLeader()
	case rejected >= r.quorum():
		r.become(Follower, None)
	}
}

// becomeLeader starts leading the current term.
func (r *Raft) becomeLeader() {
	r.become(Leader, r.cfg.ID)
	if r.cfg.Bugs[ElectionCommitsAll] {
		r.commitTo(r.log.lastIndex())
	}
	r.progress = map[ID]*progress{r.cfg.ID: r.newProgress()}
	r.reconfigure()
	r.progress[r.cfg.ID].match = r.log.lastIndex()
	if !r.cfg.Bugs[CommitOldTerm] {
		r.append(Entry{}) // a no-op, so that entries of former terms get committed (§8)
	}
	r.commit()
	r.broadcastHeartbeat()
	for _, id := range r.others() {
		r.sendAppend(id) // even an empty one finds out where the follower's log ends
	}
}
