package core

import "slices"

// progress is a leader's view of one follower.
type progress struct {
	match, next uint64
	// While probing, next is a guess, and the leader sends one Append at a time to find where the logs match. Otherwise
	// it pipelines up to maxInflight Appends.
	probing    bool
	inflight   int   // the number of Appends in flight
	sizes      []int // their sizes, oldest first
	bytes      int   // the sum of sizes
	installing bool  // a snapshot is in flight, which blocks Appends
	advanced   int   // the tick of the last reply, or of the last send with nothing in flight
	heard      int   // the tick at which the follower was last heard from
	read       uint64
}

const (
	maxInflight      = 64
	maxInflightBytes = 16 // times MaxBytes
	// installPatience is the number of heartbeat intervals after which an unacknowledged snapshot is resent.
	installPatience = 20
)

// probe restarts replication from a guessed index.
func (p *progress) probe(next uint64) {
	p.next, p.probing, p.inflight, p.installing = max(next, p.match+1), true, 0, false
	p.sizes, p.bytes = nil, 0
}

// sent records an Append in flight, and answered removes the oldest. Replies arrive in order or not at all.
func (p *progress) sent(bytes int) {
	p.inflight++
	p.sizes = append(p.sizes, bytes)
	p.bytes += bytes
}

func (p *progress) answered() {
	p.inflight = max(0, p.inflight-1)
	if len(p.sizes) > 0 {
		p.bytes -= p.sizes[0]
		p.sizes = p.sizes[1:]
	}
}

func (p *progress) window() int {
	switch {
	case p.installing:
		return 0
	case p.probing:
		return 1
	default:
		return maxInflight
	}
}

// Propose appends data to the log and returns its position. It reports false unless this node leads and is not
// transferring leadership. The entry is committed once [Raft.Ready] returns it with the same index and term.
func (r *Raft) Propose(data []byte) (index, term uint64, ok bool) {
	if r.role != Leader || r.transferee != None {
		return 0, 0, false
	}
	r.append(Entry{Data: data})
	r.commit()
	return r.log.lastIndex(), r.Term, true
}

// append adds an entry of the current term to the leader's log.
func (r *Raft) append(e Entry) {
	e.Index, e.Term = r.log.lastIndex()+1, r.Term
	r.log.add(e)
	if e.Members != nil {
		r.reconfigure()
	}
	// The leader counts itself before the entry is stored. That is safe, because the caller of Ready stores entries
	// before it sends or applies anything.
	r.progress[r.cfg.ID].match = r.log.lastIndex()
}

// sendAppends sends the entries that the follower lacks, until its window is full.
func (r *Raft) sendAppends(id ID) {
	room := r.cfg.MaxBytes * maxInflightBytes // 0 means no limit
	for p := r.progress[id]; p.next <= r.log.lastIndex() && p.inflight < p.window() && (room == 0 || p.bytes < room); {
		r.sendAppend(id)
	}
}

// sendAppend sends one possibly empty Append from next on, or the snapshot if those entries are compacted.
func (r *Raft) sendAppend(id ID) {
	p := r.progress[id]
	if p.inflight == 0 {
		p.advanced = r.clock
	}
	prev := p.next - 1
	prevTerm, ok := r.log.term(prev)
	if !ok {
		s := r.snapshot()
		p.installing = true
		p.sent(len(s.Data))
		r.send(Message{Type: Install, To: id, Snapshot: &s})
		return
	}
	high := min(r.log.lastIndex()+1, p.next+uint64(r.cfg.MaxEntries))
	if r.cfg.MaxBytes > 0 {
		bytes := 0
		for i := p.next; i < high; i++ {
			bytes += sizeOf(r.log.slice(i, i+1))
			if bytes > r.cfg.MaxBytes {
				high = max(i, p.next+1)
				break
			}
		}
	}
	entries := slices.Clone(r.log.slice(p.next, high))
	p.sent(sizeOf(entries))
	r.send(Message{Type: Append, To: id, Index: prev, LogTerm: prevTerm, Entries: entries, Commit: r.log.committed})
	if !p.probing {
		p.next = high
	}
	if r.cfg.Bugs[MatchOnSend] && high > p.match+1 {
		p.match = high - 1
		r.commit()
	}
}

func (r *Raft) handleAppend(m Message) {
	if m.Index < r.log.base {
		// The preceding entry is compacted, and therefore committed. Reply with the commit index.
		r.send(Message{Type: AppendReply, To: m.From, Index: r.log.committed})
		return
	}
	if !r.log.matches(m.Index, m.LogTerm) && (!r.cfg.Bugs[AppendUnchecked] || m.Index > r.log.lastIndex()) {
		hint := r.log.conflict(m.Index, m.LogTerm)
		hintTerm, _ := r.log.term(hint)
		r.send(Message{Type: AppendReply, To: m.From, Reject: true, Index: m.Index, Hint: hint, LogTerm: hintTerm})
		return
	}
	if r.cfg.Bugs[StaleAppendTruncates] {
		r.log.truncate(max(m.Index, r.log.committed))
	}
	last := m.Index + uint64(len(m.Entries))
	if r.cfg.Bugs[AckNotAppended] {
		m.Entries = m.Entries[min(last, r.log.lastIndex())-m.Index:]
	}
	r.log.replace(m.Entries)
	r.commitTo(min(m.Commit, last))
	r.send(Message{Type: AppendReply, To: m.From, Index: last})
}

func (r *Raft) handleInstall(m Message) {
	s := *m.Snapshot
	switch {
	case r.cfg.Bugs[SnapshotOverNewer]:
		r.log.drop(s)
		r.installed = &s
	case s.Index <= r.log.committed:
	case r.log.matches(s.Index, s.Term):
		// The log already has the entries, so the snapshot only shows that they are committed (§7).
		r.commitTo(s.Index)
	default:
		r.log.compact(s, 0, 0)
		r.installed = &s
	}
	r.send(Message{Type: AppendReply, To: m.From, Index: s.Index})
}

func (r *Raft) handleAppendReply(m Message) {
	p := r.progress[m.From]
	if r.role != Leader || p == nil { // it was removed
		return
	}
	p.heard, p.advanced = r.clock, r.clock
	p.answered()
	bugs := r.cfg.Bugs
	if m.Reject && (bugs[MatchOnSend] || bugs[StaleAppendTruncates] || bugs[AckNotAppended] || bugs[NextSkipsEntry]) {
		p.match = 0 // these bugs overestimate match, which would block probing forever
	}
	if !m.Reject && bugs[NextSkipsEntry] {
		m.Index++
	}
	switch {
	case m.Reject && (m.Index <= p.match || (p.probing && m.Index != p.next-1)):
		// The rejection is stale.
	case m.Reject:
		// Both sides skip whole terms: the follower back to Hint, and the leader from there to its last entry whose
		// term is not above the follower's.
		p.probe(r.log.conflict(m.Hint, m.LogTerm) + 1)
		r.sendAppend(m.From)
	case m.Index >= p.match:
		p.match = min(m.Index, r.log.lastIndex())
		p.next = max(p.next, p.match+1)
		if p.probing || p.installing {
			p.probe(p.match + 1)
			p.probing = false
		}
		r.commit()
		if m.From == r.transferee {
			r.handOver()
		}
	}
}

// commit advances the commit index to the highest entry on a quorum, if that entry is from the current term. Only those
// may be committed by counting replicas (§5.4.2).
func (r *Raft) commit() {
	index := r.quorumValue(func(p *progress) uint64 { return p.match })
	if r.cfg.Bugs[CommitByTwo] && len(r.log.members().Voters) > 1 {
		index = r.secondMatch()
	}
	if index <= r.log.committed {
		return
	}
	if r.log.mustTerm(index) != r.Term && !r.cfg.Bugs[CommitOldTerm] {
		return
	}
	r.commitTo(index)
	r.promoteReads()
	// Announce the commit now, so that clients of followers need not wait for the next heartbeat.
	r.broadcastHeartbeat()
}

// secondMatch returns the highest index on two nodes, for the bug CommitByTwo.
func (r *Raft) secondMatch() uint64 {
	var most, second uint64
	for _, id := range r.log.members().Voters {
		m := r.progress[id].match
		most, second = max(most, m), max(second, min(most, m))
	}
	return second
}

func (r *Raft) commitTo(index uint64) {
	r.log.committed = max(r.log.committed, min(index, r.log.lastIndex()))
}

// quorumValue returns the highest value that a quorum of voters has reached. The leader need not be a voter (§4.2.2).
func (r *Raft) quorumValue(value func(*progress) uint64) uint64 {
	counted := r.log.members().Voters
	if r.cfg.Bugs[LearnersCount] {
		counted = r.log.members().all()
	}
	values := make([]uint64, 0, len(counted))
	for _, id := range counted {
		values = append(values, value(r.progress[id]))
	}
	slices.Sort(values)
	return values[len(values)-r.quorum()]
}

// quorumAge returns the ticks since the leader last heard from a quorum.
func (r *Raft) quorumAge() int {
	r.progress[r.cfg.ID].heard = r.clock
	return r.clock - int(r.quorumValue(func(p *progress) uint64 { return uint64(p.heard) }))
}

func (r *Raft) broadcastHeartbeat() {
	r.heartbeat = 0
	for _, id := range r.others() {
		// A follower may commit only as far as its log is known to match.
		commit := min(r.log.committed, r.progress[id].match)
		if r.cfg.Bugs[HeartbeatCommitsUnmatched] {
			commit = r.log.committed
		}
		r.send(Message{Type: Heartbeat, To: id, Commit: commit, Read: r.reads.round})
	}
}

func (r *Raft) handleHeartbeatReply(m Message) {
	// A rejection answers a heartbeat of an earlier term, perhaps from before a restart. Its read round is from another
	// sequence, and must not confirm current reads.
	p := r.progress[m.From]
	if r.role != Leader || p == nil || m.Reject && !r.cfg.Bugs[NoStepDown] {
		return
	}
	p.heard = r.clock
	if m.Read > p.read {
		p.read = m.Read
		r.confirmReads()
	}
	// A follower that answers heartbeats but has acknowledged no Append for a while has lost them, so probe again.
	patience := r.cfg.HeartbeatTicks
	if p.installing {
		patience *= installPatience
	}
	// Check match too: inflight can undercount, because duplicated replies decrement it twice.
	lacks := p.installing || p.inflight > 0 || p.match < r.log.lastIndex()
	if lacks && r.clock-p.advanced > patience {
		next := p.match + 1
		if p.probing {
			next = p.next // an unanswered probe is still the best guess
		}
		p.probe(next)
		p.advanced = r.clock
		r.sendAppend(m.From)
	}
}
