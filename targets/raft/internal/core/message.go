package core

import "fmt"

// ID identifies a server by its place, a slot in the cluster numbered from 1, and its incarnation, the number of its
// predecessors in that slot. A replacement starts with an empty disk, so it needs a new ID: its predecessor's votes and
// acknowledgements must not count as its own.
type ID uint64

// None is the zero ID: no vote, no known leader.
const None ID = 0

const placeBits = 16

// NewID returns the ID for a slot and an incarnation.
func NewID(place uint16, incarnation int) ID { return ID(place) | ID(incarnation)<<placeBits }

// Place returns the server's slot, as the ID of its first incarnation.
func (id ID) Place() ID { return id & (1<<placeBits - 1) }

// Incarnation returns the number of the server's predecessors in its slot.
func (id ID) Incarnation() int { return int(id >> placeBits) }

// String returns the server's name in logs: n1, n2 and so on, and n1.1 for the first replacement of n1.
func (id ID) String() string {
	if id.Incarnation() > 0 {
		return fmt.Sprintf("n%d.%d", uint64(id.Place()), id.Incarnation())
	}
	return fmt.Sprintf("n%d", uint64(id))
}

// An Entry is one record of the replicated log: a command, a membership change, or a no-op if it has neither.
type Entry struct {
	Index, Term uint64
	Data        []byte
	Members     *Members // the new membership, or nil
}

// HardState is the state that, along with the log, must be persisted before any message is sent (Figure 2).
type HardState struct {
	Term uint64
	Vote ID
}

// A Snapshot is the application's state and the membership after the entry at Index and Term. Members is empty at index
// 0.
type Snapshot struct {
	Index, Term uint64
	Data        []byte
	Members     Members
}

// MessageType is the type of a [Message].
type MessageType uint8

// The message types. Append and Heartbeat are the paper's AppendEntries with and without entries. PreVote (§9.6) and
// ReadIndex (§6.4) are from the thesis.
const (
	PreVote MessageType = iota + 1
	PreVoteReply
	Vote
	VoteReply
	Append
	AppendReply
	Install // InstallSnapshot; answered by AppendReply
	Heartbeat
	HeartbeatReply
	ReadIndex
	ReadIndexReply
	TimeoutNow // thesis §3.10; not answered
)

var messageNames = [...]string{
	PreVote: "PreVote", PreVoteReply: "PreVoteReply", Vote: "Vote", VoteReply: "VoteReply",
	Append: "Append", AppendReply: "AppendReply", Install: "Install",
	Heartbeat: "Heartbeat", HeartbeatReply: "HeartbeatReply",
	ReadIndex: "ReadIndex", ReadIndexReply: "ReadIndexReply",
	TimeoutNow: "TimeoutNow",
}

// String returns the type's name.
func (t MessageType) String() string {
	if t == 0 || int(t) >= len(messageNames) {
		return fmt.Sprintf("MessageType(%d)", uint8(t))
	}
	return messageNames[t]
}

// A Message is a request or reply between nodes. Its type determines which fields are set.
type Message struct {
	Type     MessageType
	From, To ID
	Term     uint64
	// Index and LogTerm are the candidate's last entry (PreVote, Vote) or the entry before
	// Entries (Append). In an AppendReply, Index is the last entry known to match or, if
	// rejected, the entry that did not. In a ReadIndexReply it is the index to wait for.
	Index, LogTerm uint64
	Entries        []Entry
	Commit         uint64
	Reject         bool
	Disrupt        bool   // Vote: a leadership transfer, so even nodes in contact with the leader vote
	Hint           uint64 // rejected AppendReply: no entry after Hint, of term LogTerm, can match
	// Read is the read round in a Heartbeat and its reply, or the request ID in a ReadIndex and its reply.
	Read     uint64
	Snapshot *Snapshot
}

// reply returns the type of the reply to a request, or 0 if it has none.
func (t MessageType) reply() MessageType {
	switch t {
	case PreVote, Vote, Append, Heartbeat, ReadIndex:
		return t + 1
	case Install:
		return AppendReply
	default:
		return 0
	}
}
