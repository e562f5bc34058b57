package sim

import (
	"math/rand/v2"

	"github.com/sunder-dev/sunder/targets/raft/internal/core"
)

// Servers use the storage types of the built-in core.
type (
	// ID identifies a server. The initial servers are numbered from 1.
	ID = core.ID
	// Entry is one record of the log. Indexes start at 1 and have no gaps.
	Entry = core.Entry
	// HardState is the current term and the vote in it.
	HardState = core.HardState
	// Snapshot is the application's state at an index. The simulation supplies its data.
	Snapshot = core.Snapshot
	// Stored is the content of a server's stable storage at startup.
	Stored = core.Stored
	// ReadState allows a read to be served once an index is applied.
	ReadState = core.ReadState
)

// A Server is a Raft implementation under simulation. It must have no clock, disk, network or goroutine of its own, and
// must take all randomness from its [Boot], or seeds will not replay. It may also implement [Reader], [Compacter] and
// [Mover].
type Server interface {
	// Tick advances the logical clock by one tick.
	Tick()
	// Step handles a message.
	Step(m Message)
	// Propose asks for a command to be replicated. Servers that do not lead may ignore it.
	Propose(data []byte)
	// Ready returns the pending work exactly once. The simulation finishes it, or crashes the server, before the next
	// call.
	Ready() Ready
	Status() Status
}

// A Reader is a server that supports linearizable reads. It releases them through [Ready.Reads].
type Reader interface{ Read(id uint64) }

// A Compacter is a server that supports log compaction.
type Compacter interface {
	// Snapshot wraps the state at an applied index in a snapshot. It reports false if the log no longer has that index.
	Snapshot(index uint64, data []byte) (s Snapshot, held bool)
	// Compact discards the entries that the stored snapshot s covers, except for the last keep of them, limited to
	// keepBytes unless that is 0.
	Compact(s Snapshot, keep uint64, keepBytes int)
}

// A Mover is a server that supports leadership transfer.
type Mover interface {
	// Transfer starts a transfer and returns its recipient, or 0 if it refuses.
	Transfer() ID
}

// A Message travels between servers.
type Message struct {
	From, To ID
	Body     any // opaque to the simulation
}

// Ready is a server's output. The simulation stores and syncs HardState, Snapshot and Entries, then sends Messages,
// then applies Committed and serves Reads.
type Ready struct {
	HardState *HardState // nil if unchanged
	Snapshot  *Snapshot  // from the leader, replacing the state and the log; or nil
	Entries   []Entry    // they overwrite any stored entries from their first index on
	Messages  []Message
	Committed []Entry
	Reads     []ReadState
}

func (r *Ready) empty() bool {
	return r.HardState == nil && r.Snapshot == nil && len(r.Entries) == 0 && len(r.Messages) == 0 &&
		len(r.Committed) == 0 && len(r.Reads) == 0
}

// Status is the state that a server reports.
type Status struct {
	Leads     bool
	Term      uint64
	Committed uint64 // the commit index
}

// Boot is the configuration and stored state with which a server starts.
type Boot struct {
	ID    ID
	Peers []ID // the initial members
	// Stored is the content of the server's disk. It is empty at the first start.
	Stored Stored
	// HeartbeatTicks is the heartbeat interval. Election timeouts are random, between ElectionTicks and twice that.
	HeartbeatTicks, ElectionTicks int
	// MaxEntries and MaxBytes limit the entries of one message. A MaxBytes of 0 means no limit.
	MaxEntries, MaxBytes int
	PreVote, CheckQuorum bool
	Rand                 *rand.Rand

	bugs     core.Bugs
	snapshot func() Snapshot
}

// builtin adapts the built-in core to [Server]. Only this server supports membership changes.
type builtin struct{ *core.Raft }

func newBuiltin(b Boot) (Server, error) {
	raft, err := core.New(core.Config{
		ID: b.ID, Peers: b.Peers, HeartbeatTicks: b.HeartbeatTicks, ElectionTicks: b.ElectionTicks, MaxEntries: b.MaxEntries,
		MaxBytes: b.MaxBytes, PreVote: b.PreVote, CheckQuorum: b.CheckQuorum, Rand: b.Rand, Bugs: b.bugs,
	}, b.Stored, b.snapshot)
	return builtin{raft}, err
}

func (b builtin) Step(m Message) { b.Raft.Step(m.Body.(core.Message)) }

func (b builtin) Propose(data []byte) { b.Raft.Propose(data) }

func (b builtin) Read(id uint64) { b.Raft.Read(id) }

var _ interface {
	Server
	Reader
	Compacter
	Mover
} = builtin{}

func (b builtin) Ready() Ready {
	rd := b.Raft.Ready()
	out := Ready{
		HardState: rd.HardState, Snapshot: rd.Snapshot, Entries: rd.Entries, Committed: rd.Committed, Reads: rd.Reads,
	}
	for _, m := range rd.Messages {
		out.Messages = append(out.Messages, Message{m.From, m.To, m})
	}
	return out
}

func (b builtin) Status() Status {
	s := b.Raft.Status()
	return Status{Leads: s.Role == core.Leader, Term: s.Term, Committed: s.Committed}
}
