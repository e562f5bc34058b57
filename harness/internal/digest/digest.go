// Package digest selects the Raft messages of a run that belong in its history.
//
// Messages are seen where they leave their sender, so a message is seen no later than it is received, and an answer
// after its question. Nothing else follows from their order: the kernel may hold a message for seconds, while later
// messages of the same node pass on other connections.
package digest

import (
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// Message is a decoded message. The fields mean the same as in [history.Message].
type Message struct {
	Type                         history.MessageType
	Term, Index, LogTerm, Commit uint64
	// Entries are those of an append. They are valid only until the next message is decoded.
	Entries []history.Entry

	From, To int // the positions of the nodes in the cluster
	// Sent is the time of the packet that completed the message, and Opened that of its sender's first packet on the
	// connection.
	Sent, Opened time.Time
	// Asked is, for a lack, the Sent of the request that it answers. It is zero if the protocol does not tell.
	Asked time.Time
}

// Output receives the results of a [Digest].
type Output interface {
	// Record is called with the messages that belong in the history.
	Record(from string, m history.Message)
	// Lost is called at each loss, before any later message is recorded. A cause is not repeated until Whole is called.
	Lost(why string)
	// Whole is called when the losses so far are known to affect only the terms before the given one.
	Whole(term uint64)
	// Granted, Acknowledged and Committed are called when a node grants a vote, acknowledges more entries than before,
	// or announces a higher commit index than any leader before.
	Granted(voter string)
	Acknowledged(follower string)
	Committed(leader string)
}

// Digest selects the messages that a checker of Raft's rules needs. A busy cluster sends tens of thousands of messages
// a second, nearly all of which repeat what is known. The digest keeps these:
//
//   - every request for a vote, granted vote and snapshot
//   - the first message of each process in each higher term, and the first of each leader of a term
//   - in each term, the first two commit indices within the log that the leader was elected with, and of the later
//     ones the first with the fewest acknowledgements, and one a second that lacks a majority
//   - a node's highest acknowledgement, before it votes, asks for votes or returns to a lower term
//   - both copies of an entry that differ, once for each term
//   - for each follower and term, the first acknowledgement after a sync, the first without a sync, the first after
//     the follower had reached a higher term, and the first well after it had asked for votes
//   - for each follower and term, the first later answer that lacks an acknowledged entry, with the acknowledgement
//   - a note a second about the heartbeats in a row that a lagging follower answers without being served
//
// It draws no conclusions: whether the messages break a rule is for the checker to say.
type Digest struct {
	origin time.Time
	out    Output
	nodes  []*node
	syncs  bool

	terms   map[uint64]*term
	highest uint64 // the highest term that had a leader
	commit  uint64 // the highest commit index
	entries entryTable

	newest    uint64 // the highest term in any message
	loss      *loss  // nil unless the extent of a loss is unknown
	wholeFrom uint64 // the first term that earlier losses do not affect

	messages, compared, timed int64
}

// node is what a digest remembers about a member.
type node struct {
	name string
	machine
	// reached is the first recorded message in the highest term of the process that sent last.
	reached history.Message
	// acked is its highest acknowledgement of an entry of the leader's own term, and ackedKept says it was recorded.
	acked     history.Message
	ackedKept bool
}

// term is what a digest remembers about a term.
type term struct {
	peers []peer // by node
	// own is the lowest index that is known to have an entry of this term, or 0.
	own uint64
	// differed says that one of its appends was recorded because an entry differed from an earlier copy.
	differed bool
}

// peer is what a digest remembers about a node in a term.
type peer struct {
	// As a candidate and leader.
	led       bool
	last      uint64    // the last index in its request for votes; 0 for a founder, which asks for none
	inherited []uint64  // the recorded commit indices up to last
	commit    uint64    // its highest commit index
	holders   int       // the holders of the last recorded commit index beyond last, or 0
	recorded  time.Time // when the last such commit index was sent
	announced uint64    // the highest commit index in any of its appends

	// As a voter and follower.
	asked   time.Time // when it was first asked for its vote
	known   bool      // by then, the process that started at life was seen in a lower term
	life    time.Duration
	offers  offers
	acked   history.Message // its highest acknowledgement
	sampled [sampleKinds]bool
	lacked  bool // a lack was recorded
	neglect neglect
}

// maxTerms is how many terms a digest remembers.
const maxTerms = 256

// New returns a digest for the named nodes. Times are recorded relative to origin. If syncs is set, the caller
// reports all syncs to [Digest.Synced].
func New(names []string, origin time.Time, syncs bool, out Output) *Digest {
	d := &Digest{origin: origin, out: out, syncs: syncs, terms: map[uint64]*term{}}
	for _, name := range names {
		d.nodes = append(d.nodes, &node{name: name})
	}
	return d
}

// Started reports that a process of a node is about to start. It may be called from any goroutine.
func (d *Digest) Started(node int, at time.Time) { d.nodes[node].start(at) }

// Synced reports a successful sync of a node, before the node learns of it. It may be called from any goroutine.
func (d *Digest) Synced(node int, began, ended time.Time) { d.nodes[node].sync(began, ended) }

// Counts returns the counters of [history.Tap].
func (d *Digest) Counts() (messages, entries, timed int64) { return d.messages, d.compared, d.timed }

// at converts a time by the wall clock, which is the only one that packets have.
func (d *Digest) at(t time.Time) time.Duration { return t.Round(0).Sub(d.origin) }

// term returns the state of a term. It returns nil if the term is too old to be remembered.
func (d *Digest) term(number uint64) *term {
	if t := d.terms[number]; t != nil {
		return t
	}
	if len(d.terms) == maxTerms {
		oldest := number
		for known := range d.terms {
			oldest = min(oldest, known)
		}
		if oldest == number {
			return nil
		}
		delete(d.terms, oldest)
	}
	t := &term{peers: make([]peer, len(d.nodes))}
	d.terms[number] = t
	return t
}

// Message takes the next message.
func (d *Digest) Message(m Message) {
	if m.Type == history.MessageLack {
		d.lack(m)
		return
	}
	d.messages++
	t, from := d.term(m.Term), d.nodes[m.From]
	if t == nil {
		d.Lost("a message was of a term that is too old")
		return
	}
	started := from.startedBefore(m.Opened)
	note := d.note(m, started)
	keep := true
	switch m.Type {
	case history.MessageRequestVote:
		d.request(t, m)
	case history.MessageVote:
		d.vote(t, m, &note)
	case history.MessageAck:
		keep = d.ack(t, m, &note, started)
	default:
		keep = d.lead(t, m, &note)
	}
	if r := from.reached; note.Started > r.Started || note.Started == r.Started && note.Term > r.Term {
		from.reached, keep = note, true
	}
	if keep {
		d.out.Record(from.name, note)
	}
	d.compare(m, note)
	d.trackCatchUp(t, m, note)
	d.trackLoss(m)
}

// note returns a message of a process that started at the given time, in the form of the history.
func (d *Digest) note(m Message, started time.Time) history.Message {
	return history.Message{
		Type: m.Type, To: d.nodes[m.To].name, Term: m.Term, Sent: d.at(m.Sent), Started: started.Sub(d.origin),
		Index: m.Index, LogTerm: m.LogTerm, Commit: m.Commit,
	}
}

// lack takes a sign that a follower lacks an entry. Nearly all are about entries that it has yet to acknowledge.
func (d *Digest) lack(m Message) {
	t := d.terms[m.Term]
	if t == nil || m.Index == 0 {
		return
	}
	from, follower := d.nodes[m.From], &t.peers[m.From]
	if follower.lacked || m.Index > follower.acked.Index {
		return
	}
	note := d.note(m, from.startedBefore(m.Opened))
	if !m.Asked.IsZero() {
		note.Asked = d.at(m.Asked)
	}
	if note.Started > follower.acked.Started || note.Asked > follower.acked.Sent {
		follower.lacked = true
		d.out.Record(from.name, follower.acked)
		d.out.Record(from.name, note)
	}
}

func (d *Digest) request(t *term, m Message) {
	d.recordAcked(d.nodes[m.From])
	candidate, voter := &t.peers[m.From], &t.peers[m.To]
	candidate.last = m.Index
	if voter.asked.IsZero() {
		voter.asked = m.Sent
		// A process that was in a lower term cannot have found a vote for this term on its disk.
		r := d.nodes[m.To].reached
		voter.known, voter.life = r.Type != "" && r.Term < m.Term, r.Started
	}
}

func (d *Digest) vote(t *term, m Message, note *history.Message) {
	from, voter := d.nodes[m.From], &t.peers[m.From]
	d.out.Granted(from.name)
	d.recordAcked(from)
	if !voter.asked.IsZero() {
		note.Asked = d.at(voter.asked)
		if voter.known && voter.life == note.Started {
			d.time(m, note)
		}
	}
}

func (d *Digest) recordAcked(n *node) {
	if n.acked.Type != "" && !n.ackedKept {
		n.ackedKept = true
		d.out.Record(n.name, n.acked)
	}
}

// time adds the sender's last sync to an acknowledgement or a vote.
func (d *Digest) time(m Message, note *history.Message) {
	if d.syncs && d.loss == nil && m.Term >= d.wholeFrom {
		d.timed++
		note.Synced = new(time.Duration(0))
		if began := d.nodes[m.From].syncedBefore(m.Sent); !began.IsZero() {
			*note.Synced = d.at(began)
		}
	}
}

// The kinds of acknowledgements that are recorded once for each follower and term.
const (
	afterSync = iota
	withoutSync
	afterHigherTerm
	afterLostElection
	sampleKinds
)

// settled is the time after a request for votes from which an answer shows that the candidate kept its new term. It
// must not be shorter than the window of the excuse racing-candidacy.
const settled = 100 * time.Millisecond

// ack takes an acknowledgement of a process that started at the given time, and reports whether to record it.
func (d *Digest) ack(t *term, m Message, note *history.Message, started time.Time) (keep bool) {
	from, follower := d.nodes[m.From], &t.peers[m.From]
	if m.Index <= follower.acked.Index {
		return false
	}
	follower.acked = *note
	d.out.Acknowledged(from.name)
	if m.LogTerm == 0 && t.own != 0 && m.Index >= t.own {
		note.LogTerm = m.Term
	}
	if note.LogTerm != m.Term { // the follower may have had an older entry for a long time
		return false
	}
	sample := func(kind int) {
		keep, follower.sampled[kind] = keep || !follower.sampled[kind], true
	}
	if offered, ok := follower.offers.take(m.Index); ok {
		note.Asked = d.at(offered)
		if r := from.reached; r.Term > m.Term && r.Sent < note.Asked {
			sample(afterHigherTerm)
			if keep && from.acked.Term > m.Term {
				d.recordAcked(from) // it shows how long the node stayed in the higher term
			}
		}
		lostElection := from.reached.Type == history.MessageRequestVote && from.reached.Term == m.Term
		if lostElection && note.Asked > from.reached.Sent+settled {
			sample(afterLostElection)
		}
		if started.Before(offered) {
			d.time(m, note)
		}
		switch {
		case note.Synced == nil:
		case *note.Synced < note.Asked:
			sample(withoutSync)
		default:
			sample(afterSync)
		}
	}
	if m.Term >= from.acked.Term {
		from.acked, from.ackedKept = *note, keep
	}
	return keep
}

// lead takes a message of a leader, and reports whether to record it.
func (d *Digest) lead(t *term, m Message, note *history.Message) (keep bool) {
	leader := &t.peers[m.From]
	keep, leader.led, d.highest = !leader.led, true, max(d.highest, m.Term)
	for i, e := range m.Entries {
		first, last := i == 0 || m.Entries[i-1].Term != e.Term, i == len(m.Entries)-1 || m.Entries[i+1].Term != e.Term
		if !first && !last {
			continue
		}
		if of := d.terms[e.Term]; of != nil {
			if of.own == 0 || e.Index < of.own {
				of.own = e.Index
			}
			if last {
				of.peers[m.To].offers.add(e.Index, m.Sent)
			}
		}
	}
	switch m.Type {
	case history.MessageSnapshot:
		if of := d.terms[m.LogTerm]; of != nil {
			of.peers[m.To].offers.cover(m.Index)
		}
		return true
	case history.MessageAppend:
		if m.Commit > d.commit {
			d.commit = m.Commit
			d.out.Committed(d.nodes[m.From].name)
		}
		// A deposed leader of hashicorp/raft may send what it has learned from its successor.
		return m.Term == d.highest && d.committed(t, m, note) || keep
	}
	return keep
}

// committed takes the commit index of an append, and reports whether to record the append.
func (d *Digest) committed(t *term, m Message, note *history.Message) (keep bool) {
	leader := &t.peers[m.From]
	if m.Commit <= leader.last {
		keep = len(leader.inherited) == 0 || len(leader.inherited) == 1 && leader.inherited[0] != m.Commit
		if keep {
			leader.inherited = append(leader.inherited, m.Commit)
		}
		return keep
	}
	if m.Commit <= leader.commit {
		return false
	}
	leader.commit = m.Commit
	holds := func(node int) bool { return node == m.From || t.peers[node].acked.Index >= m.Commit }
	holders := 0
	for node := range t.peers {
		if holds(node) {
			holders++
		}
	}
	// A minority may commit while the others are still joining. That must not hide one that does so later.
	minorityAgain := 2*holders <= len(d.nodes) && m.Sent.Sub(leader.recorded) >= time.Second
	if leader.holders != 0 && holders >= leader.holders && !minorityAgain {
		return false
	}
	leader.holders = holders
	leader.recorded = m.Sent
	for node, n := range d.nodes {
		if holds(node) {
			note.Holders = append(note.Holders, n.name)
		}
	}
	return true
}
