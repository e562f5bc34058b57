// Package core is the consensus protocol of the built-in Raft.
//
// It follows "In Search of an Understandable Consensus Algorithm" (Ongaro and Ousterhout, 2014; section numbers refer
// to the extended version). From Ongaro's thesis it adds single-server membership changes (§4.1), pre-vote (§9.6),
// check-quorum (§6.2) and leadership transfer (§3.10).
//
// The package has no I/O, clocks or goroutines. The caller supplies time through [Raft.Tick] and messages through
// [Raft.Step], and carries out the output of [Raft.Ready] in order.
package core

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
)

// Role is a node's role in its current term.
type Role uint8

// The roles of §5.1. A pre-candidate checks that it could win an election before it increments its term.
const (
	Follower Role = iota
	PreCandidate
	Candidate
	Leader
)

// String returns the role in lower case.
func (r Role) String() string {
	return [...]string{"follower", "pre-candidate", "candidate", "leader"}[r]
}

// Config configures a node.
type Config struct {
	ID ID
	// Peers are the initial voters, and must be the same on all nodes. A server that joins later is not among them, and
	// learns the membership from the log.
	Peers []ID
	// HeartbeatTicks is the interval between a leader's heartbeats. The election timeout is chosen at random each time,
	// from ElectionTicks to 2*ElectionTicks-1 (§5.2).
	HeartbeatTicks, ElectionTicks int
	// MaxEntries (at least 1) and MaxBytes (0 for no limit) limit one Append, although a single entry may exceed
	// MaxBytes. At most maxInflight Appends and maxInflightBytes*MaxBytes bytes are in flight to a follower.
	MaxEntries, MaxBytes int
	// PreVote enables the pre-vote phase. CheckQuorum makes a leader step down after ElectionTicks without contact with
	// a quorum.
	PreVote, CheckQuorum bool
	Rand                 *rand.Rand
	Bugs                 Bugs
}

func (c *Config) validate() error {
	switch {
	case c.ID == None:
		return errors.New("raft: a node's ID must not be 0")
	case len(c.Peers) == 0:
		return errors.New("raft: Peers must not be empty")
	case c.ID.Incarnation() == 0 && !slices.Contains(c.Peers, c.ID):
		return fmt.Errorf("raft: %v is not among its peers %v", c.ID, c.Peers)
	case c.HeartbeatTicks < 1 || c.ElectionTicks <= c.HeartbeatTicks:
		return fmt.Errorf("raft: heartbeat %d and election timeout %d ticks: want 1 <= heartbeat < election",
			c.HeartbeatTicks, c.ElectionTicks)
	case c.MaxEntries < 1:
		return errors.New("raft: MaxEntries must be at least 1")
	case c.Rand == nil:
		return errors.New("raft: Rand is missing")
	}
	return nil
}

// Stored is the content of a node's stable storage at startup.
type Stored struct {
	HardState HardState
	Snapshot  Snapshot
	Entries   []Entry // after the snapshot, without gaps
}

// Raft is one node's consensus state. It is not safe for concurrent use.
type Raft struct {
	cfg Config

	HardState
	role   Role
	leader ID
	log    raftLog

	clock          int // ticks since the start
	elapsed        int // ticks since the leader was heard or the election began
	timeout        int // the randomized election timeout, in ticks
	votes          map[ID]bool
	duplicateVotes int // duplicate votes, for the bug VotesCountedTwice

	heartbeat int // ticks since the last heartbeat or vote request was sent

	// disrupt is set on a candidate whose election is a leadership transfer.
	disrupt bool
	// Leader state.
	progress      map[ID]*progress
	reads         reads
	transferee    ID  // the recipient of a leadership transfer
	transferUntil int // the tick at which the transfer is abandoned

	snapshot  func() Snapshot
	messages  []Message
	readies   []ReadState
	installed *Snapshot
	saved     HardState // as last returned by Ready
}

// New returns a node that starts from its stored state. The function snapshot returns the latest stored snapshot, which
// is sent to followers that need compacted entries.
func New(cfg Config, s Stored, snapshot func() Snapshot) (*Raft, error) {
	if err := cfg.validate(); err != nil {
		return nil, err
	}
	r := &Raft{cfg: cfg, HardState: s.HardState, saved: s.HardState, snapshot: snapshot}
	if s.Snapshot.Index == 0 {
		s.Snapshot.Members = Members{Voters: slices.Sorted(slices.Values(cfg.Peers))}
	}
	r.log.sticky = cfg.Bugs[ChangeNotRolledBack]
	r.log.drop(s.Snapshot)
	r.log.entries, r.log.bytes = s.Entries, sizeOf(s.Entries)
	r.log.handed = r.log.lastIndex()
	r.log.recordMembers(s.Entries)
	if cfg.Bugs[ForgetVote] {
		r.Vote = None
	}
	if cfg.Bugs[RestartCommitsAll] {
		r.log.committed = r.log.lastIndex()
	}
	r.become(Follower, None)
	return r, nil
}

// Status is a view of a node's state.
type Status struct {
	ID                              ID
	Role                            Role
	Term                            uint64
	Vote, Leader                    ID
	FirstIndex, LastIndex, LastTerm uint64
	Committed, Applied              uint64
	// Members is the latest membership in the log, committed or not, and ChangedAt is the index of its entry.
	Members   Members
	ChangedAt uint64
}

// Status returns the current state.
func (r *Raft) Status() Status {
	return Status{
		ID: r.cfg.ID, Role: r.role, Term: r.Term, Vote: r.Vote, Leader: r.leader,
		FirstIndex: r.log.firstIndex(), LastIndex: r.log.lastIndex(), LastTerm: r.log.lastTerm(),
		Committed: r.log.committed, Applied: r.log.applied,
		Members: r.log.members(), ChangedAt: r.log.changedAt(),
	}
}

// Entry returns the entry at index i, or false if the log does not hold it.
func (r *Raft) Entry(i uint64) (Entry, bool) {
	if i < r.log.firstIndex() || i > r.log.lastIndex() {
		return Entry{}, false
	}
	return r.log.entries[i-r.log.firstIndex()], true
}

// Snapshot wraps the application's state at index i in a snapshot. It reports false if the log lacks that entry.
func (r *Raft) Snapshot(i uint64, data []byte) (Snapshot, bool) {
	e, ok := r.Entry(i)
	if !ok {
		return Snapshot{}, false
	}
	return Snapshot{Index: i, Term: e.Term, Data: data, Members: r.log.membersAt(i)}, true
}

// Compact discards the entries that the stored snapshot s covers. For followers that lag slightly, it retains up to
// keep of them, limited to keepBytes unless that is 0.
func (r *Raft) Compact(s Snapshot, keep uint64, keepBytes int) {
	if s.Index > r.log.base {
		r.log.compact(s, keep, keepBytes)
	}
}

// LogBytes returns the size of the entries in memory.
func (r *Raft) LogBytes() int { return r.log.bytes }

// quorum is the size of a majority of the voters.
func (r *Raft) quorum() int {
	n := len(r.log.members().Voters)
	if r.cfg.Bugs[QuorumMinusOne] {
		return max(1, n/2)
	}
	return n/2 + 1
}

// become changes the role within the current term.
func (r *Raft) become(role Role, leader ID) {
	r.role, r.leader = role, leader
	r.elapsed, r.heartbeat = 0, 0
	r.timeout = r.cfg.ElectionTicks + r.cfg.Rand.IntN(r.cfg.ElectionTicks)
	r.votes, r.duplicateVotes, r.progress = nil, 0, nil
	r.disrupt, r.transferee = false, None
	r.reads.reset()
}

// enterTerm moves to a higher term as a follower (Figure 2, "all servers").
func (r *Raft) enterTerm(term uint64, leader ID) {
	r.Term, r.Vote = term, None
	r.become(Follower, leader)
}

// Tick advances the logical clock by one tick.
func (r *Raft) Tick() {
	r.clock++
	r.elapsed++
	r.heartbeat++
	if r.clock >= r.transferUntil {
		r.transferee = None
	}
	switch {
	case r.role != Leader && r.elapsed >= r.timeout && r.mayLead():
		r.campaign()
	case r.role != Leader && r.elapsed >= r.timeout:
		r.become(Follower, None)
	case r.role == Leader && r.cfg.CheckQuorum && r.quorumAge() >= r.cfg.ElectionTicks:
		r.become(Follower, None)
	case r.role == Leader && r.heartbeat >= r.cfg.HeartbeatTicks:
		r.broadcastHeartbeat()
	case r.role != Follower && r.role != Leader && r.heartbeat >= r.cfg.HeartbeatTicks:
		r.requestVotes()
	}
}

// Step handles a message from another node. [Raft.Ready] returns the results.
func (r *Raft) Step(m Message) {
	// The sender need not be a known member, because this node's log may lack the latest membership (§4.1).
	if m.From == None || m.From == r.cfg.ID || m.To != r.cfg.ID {
		return
	}
	switch {
	case m.Term > r.Term:
		if !r.stepHigherTerm(m) {
			return
		}
	case m.Term < r.Term && r.cfg.Bugs[OldLeaderObeyed] && m.Type == Append:
	case m.Term < r.Term:
		// Tell the sender that its term is stale, so that a leader whose followers have moved on steps down.
		if t := m.Type.reply(); t != 0 && m.Type != ReadIndex {
			r.send(Message{Type: t, To: m.From, Reject: true, Index: m.Index, Read: m.Read})
		}
		return
	}
	switch m.Type {
	case PreVote, Vote:
		r.handleVote(m)
	case PreVoteReply, VoteReply:
		r.handleVoteReply(m)
	case Append, Install, Heartbeat:
		r.handleFromLeader(m)
	case AppendReply:
		r.handleAppendReply(m)
	case HeartbeatReply:
		r.handleHeartbeatReply(m)
	case ReadIndex:
		r.handleReadIndex(m)
	case ReadIndexReply:
		if r.cfg.Bugs[ReadIndexIgnored] {
			m.Index = r.log.committed
		}
		r.readies = append(r.readies, ReadState{ID: m.Read, Index: m.Index})
	case TimeoutNow:
		r.handleTimeoutNow()
	}
}

// stepHigherTerm adopts a message's higher term where appropriate, and reports whether to handle the message.
func (r *Raft) stepHigherTerm(m Message) bool {
	switch {
	case (m.Type == PreVote || m.Type == Vote) && !m.Disrupt && r.hearsLeader():
		// A node in contact with its leader ignores vote requests, so that a server that was partitioned away cannot
		// disrupt a working cluster (end of §6; thesis §4.2.3).
		return false
	case m.Type == PreVote, m.Type == PreVoteReply && !m.Reject:
		// A pre-vote carries a prospective term, which no node has entered yet.
		return true
	case r.role == Leader && r.cfg.Bugs[NoStepDown]:
		return m.Type == HeartbeatReply // counts replies as its own term's, and ignores everything else
	}
	leader := None
	if m.Type == Append || m.Type == Heartbeat || m.Type == Install {
		leader = m.From
	}
	r.enterTerm(m.Term, leader)
	return true
}

// hearsLeader reports whether a leader was heard from within the minimum election timeout.
func (r *Raft) hearsLeader() bool {
	return r.cfg.CheckQuorum && (r.role == Leader || (r.leader != None && r.elapsed < r.cfg.ElectionTicks))
}

// handleFromLeader accepts the sender as this term's leader and handles its message.
func (r *Raft) handleFromLeader(m Message) {
	if r.role == Leader {
		return // two leaders in one term: only a planted bug causes this
	}
	if r.role != Follower || r.leader != m.From {
		r.become(Follower, m.From)
	}
	r.elapsed = 0
	switch m.Type {
	case Append:
		r.handleAppend(m)
	case Install:
		r.handleInstall(m)
	case Heartbeat:
		if r.cfg.Bugs[HeartbeatResetsVote] {
			r.Vote = None
		}
		r.commitTo(m.Commit)
		r.send(Message{Type: HeartbeatReply, To: m.From, Read: m.Read})
	}
}

// send queues a message, in the current term unless the message has one of its own.
func (r *Raft) send(m Message) {
	m.From = r.cfg.ID
	if m.Term == 0 {
		m.Term = r.Term
	}
	r.messages = append(r.messages, m)
}

// others returns the other members in sorted order, which keeps the node deterministic.
func (r *Raft) others() []ID { return without(r.log.members().all(), r.cfg.ID) }

// otherVoters returns the other voters.
func (r *Raft) otherVoters() []ID { return without(r.log.members().Voters, r.cfg.ID) }
