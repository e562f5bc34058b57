package history

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"
)

// The notes of the tap, which reads the Raft messages between members. Each comment names the process that writes the
// note, and the type of its value.
const (
	FTap     = "tap"     // Controller: the state of the [Tap] at the start and the end, and around each loss
	FMessage = "message" // Observer: a [Message] that the event's node sent
)

// Tap describes what the tap has seen so far, and what may be concluded from it.
type Tap struct {
	// Protocol names the wire format, such as "hashicorp/raft".
	Protocol string `json:"protocol"`
	// Off says why the run has no tap, or is empty if it has one.
	Off string `json:"off,omitempty"`
	// Syncs says that the tap sees the syncs of the members' disks, and NoSync that members are not meant to sync.
	Syncs  bool `json:"syncs,omitempty"`
	NoSync bool `json:"no_sync,omitempty"`
	// SelfVote says that a candidate saves its own vote before it asks for others.
	SelfVote bool `json:"self_vote,omitempty"`
	// AllVote says that all nodes are voters, except at most one that is being replaced.
	AllVote bool `json:"all_vote,omitempty"`
	// Lost says why the tap last missed some traffic, or is empty if it has missed none.
	Lost string `json:"lost,omitempty"`
	// WholeFrom is, after a loss, the first term of which the tap has missed nothing. It is 0 while that is unknown.
	WholeFrom uint64 `json:"whole_from_term,omitempty"`
	// Messages counts the decoded messages, Entries the entries that were compared with an earlier copy, and Timed the
	// acknowledgements and votes that were compared with their sender's syncs.
	Messages int64 `json:"messages,omitempty"`
	Entries  int64 `json:"entries,omitempty"`
	Timed    int64 `json:"timed,omitempty"`
}

// MessageType is the type of a [Message].
type MessageType string

// The types of messages. Pre-votes and refused votes are not recorded.
const (
	MessageRequestVote MessageType = "request-vote"
	MessageVote        MessageType = "vote" // a granted vote
	MessageAppend      MessageType = "append"
	MessageHeartbeat   MessageType = "heartbeat"
	MessageSnapshot    MessageType = "snapshot"
	MessageAck         MessageType = "ack" // the acceptance of an append, a heartbeat or a snapshot
	// MessageLack is an answer to the leader which shows that its sender lacks the leader's entry at Index: a rejection,
	// or any answer that says where the sender's log ends.
	MessageLack MessageType = "lack"
	// MessageWait is the last of at least [WaitAnswers] answers to heartbeats, the first of which was sent at Asked.
	// Meanwhile the sender had acknowledged only up to Index, the leader had committed more, and it sent the sender no
	// append and no snapshot. Commit is the leader's commit index.
	MessageWait MessageType = "wait"
)

// WaitAnswers is the least number of answers that a [MessageWait] stands for. A correct leader reacts to the first.
const WaitAnswers = 50

// fromOthers are the types of the messages of candidates and followers.
var fromOthers = []MessageType{MessageRequestVote, MessageVote, MessageAck, MessageLack, MessageWait}

// FromLeader reports whether only the leader of a term sends messages of this type.
func (t MessageType) FromLeader() bool {
	return t == MessageAppend || t == MessageHeartbeat || t == MessageSnapshot
}

// Message is a Raft message, seen as it left its sender. It may never have arrived. A history has only the messages
// that say something new about a rule of Raft, such as votes and the first message of each leader.
type Message struct {
	// Type is "request-vote", "vote" (a granted one), "append", "heartbeat", "snapshot", "ack", "lack" (an answer that
	// shows a missing entry) or "wait" (the last of many answers to heartbeats from a follower that lags).
	Type MessageType `json:"type"`
	To   string      `json:"to"`   // the receiver
	Term uint64      `json:"term"` // the term in the message
	// Sent is when the message was seen. Its note is recorded later.
	Sent time.Duration `json:"sent_ns"`
	// Started is when the sending process was started. The kernel may send a message after its process has ended.
	Started time.Duration `json:"started_ns"`
	// Index and LogTerm name an entry: the last one of a candidate's log, of a snapshot or of those acknowledged, or
	// the one before the entries of an append. The LogTerm of an acknowledgement is 0 if it is unknown.
	Index   uint64 `json:"index,omitempty"`
	LogTerm uint64 `json:"log_term,omitempty"`
	// Commit is the commit index in an append. If it is beyond the log that the leader was elected with, Holders may
	// list the leader and the followers that had acknowledged it.
	Commit  uint64   `json:"commit,omitempty"`
	Holders []string `json:"holders,omitempty"`
	// Entry is one of the entries of an append.
	Entry *Entry `json:"entry,omitempty"`
	// Asked is the earliest time at which the sender of an "ack" or "vote" can have been sent the entry, or a request
	// for a vote in this term. For a "lack", it is when the request that it answers was sent. It is 0 if that is
	// unknown.
	Asked time.Duration `json:"asked_ns,omitempty"`
	// Synced is when the sender began the latest of the syncs that it had finished, or 0 if it had finished none. It is
	// nil if an earlier process of the node may have stored the entry or the vote, or if syncs were not seen.
	Synced *time.Duration `json:"synced_ns,omitempty"`
}

// Entry is an entry of a Raft log.
type Entry struct {
	Index uint64 `json:"index"` // its position in the log
	Term  uint64 `json:"term"`  // the term in which it was created
	// PrevTerm is the term of the entry before it, or 0 if that is unknown.
	PrevTerm uint64 `json:"prev_term,omitempty"`
	// Sum is a checksum of its type and data.
	Sum uint32 `json:"sum"`
}

// Contradicts reports whether two entries have the same index and term, but differ in their content or in the term of
// the entry before them.
func (e Entry) Contradicts(other Entry) bool {
	return e.Index == other.Index && e.Term == other.Term &&
		(e.Sum != other.Sum || e.PrevTerm != other.PrevTerm && e.PrevTerm != 0 && other.PrevTerm != 0)
}

func (r *noteReader) tap(i int, at time.Duration, value json.RawMessage) error {
	t, err := Strictly[Tap](value, "protocol")
	if err != nil {
		return fmt.Errorf("the tap: %w", err)
	}
	r.Taps = append(r.Taps, Observed[Tap]{i, at, "", t})
	return nil
}

func (r *noteReader) message(i int, at time.Duration, node string, value json.RawMessage) error {
	m, err := Strictly[Message](value, "type", "to", "term", "sent_ns", "started_ns")
	switch {
	case err != nil:
	case len(r.Taps) == 0:
		err = errors.New("no tap was started")
	case !m.Type.FromLeader() && !slices.Contains(fromOthers, m.Type):
		err = fmt.Errorf("unknown type %s", quote(m.Type))
	default:
		err = r.member(m.To)
	}
	if err != nil {
		return fmt.Errorf("the message of %s: %w", quote(node), err)
	}
	r.Messages = append(r.Messages, Observed[Message]{i, at, node, m})
	return nil
}
