package node

import (
	"encoding/json"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/targets/raft/internal/core"
)

// requests holds the client requests pending at this node. A write is answered when this node applies it, wherever it
// was proposed. A read is answered when its read index is applied.
type requests struct {
	changes map[uint64]*change // by session
	reads   map[uint64]*readRequest
	nextID  uint64
	idle    []idleSession
	bugs    core.Bugs
}

// An idleSession is a client session that can be reused. A session serves one write at a time, and is abandoned if a
// write's outcome is unknown.
type idleSession struct{ session, serial uint64 }

type change struct {
	command
	data   []byte
	sent   time.Time // when it was last proposed or forwarded; zero if never
	ledIn  uint64    // the term in which this node appended it as leader, or 0
	answer chan answer
}

type readRequest struct {
	key       string
	txn       []step // a read-only transaction, instead of key
	asked     time.Time
	confirmed bool
	index     uint64
	answer    chan answer
}

// An answer is the result of a request.
type answer struct {
	outcome outcome
	index   uint64
	refused bool // reported as failed although it was sent, which only a planted bug does
}

func newRequests() requests {
	// IDs must not repeat after a restart, because responses to the previous process may still be in flight. They are
	// therefore not derived from the seed.
	return requests{changes: map[uint64]*change{}, reads: map[uint64]*readRequest{}, nextID: rand.Uint64()}
}

func (q *requests) id() uint64 {
	q.nextID++
	return q.nextID
}

func (q *requests) addChange(c command) (*change, error) {
	l := idleSession{session: q.id()}
	if n := len(q.idle); n > 0 {
		l, q.idle = q.idle[n-1], q.idle[:n-1]
	}
	c.Session, c.Serial = l.session, l.serial+1
	data, err := json.Marshal(c)
	if err != nil {
		return nil, err
	}
	p := &change{command: c, data: data, answer: make(chan answer, 1)}
	q.changes[c.Session] = p
	return p, nil
}

// answer delivers the outcome of a command to its client, if that is waiting at this node.
func (q *requests) answer(c command, index uint64, out outcome) {
	p, ok := q.changes[c.Session]
	if !ok || p.Serial != c.Serial && !q.bugs[answerAnySerial] {
		return
	}
	p.answer <- answer{outcome: out, index: index}
	delete(q.changes, c.Session)
	q.idle = append(q.idle, idleSession{c.Session, c.Serial})
}

func (q *requests) addRead(key string, txn []step) (uint64, *readRequest) {
	r := &readRequest{key: key, txn: txn, answer: make(chan answer, 1)}
	id := q.id()
	q.reads[id] = r
	return id, r
}

func (q *requests) confirmRead(s core.ReadState) {
	if r, ok := q.reads[s.ID]; ok && !r.confirmed {
		r.confirmed, r.index = true, s.Index
	}
}

// serveReads answers the reads whose index is applied.
func (q *requests) serveReads(applied uint64, found func(*readRequest) *string) {
	for id, r := range q.reads {
		if r.confirmed && (applied >= r.index || q.bugs[readBeforeApply]) {
			r.answer <- answer{outcome: outcome{Done: true, Value: found(r)}, index: applied}
			delete(q.reads, id)
		}
	}
}

// leadershipLost implements the bugs ackOnStepDown and noOnStepDown. A correct node leaves the writes of its term
// pending, because the next leader decides whether they commit.
func (q *requests) leadershipLost(term uint64) {
	if !q.bugs[ackOnStepDown] && !q.bugs[noOnStepDown] {
		return
	}
	for session, p := range q.changes {
		if p.ledIn == term {
			p.answer <- answer{outcome: outcome{Done: true}, refused: q.bugs[noOnStepDown]}
			delete(q.changes, session)
		}
	}
}

// renew moves a pending write to a new session, for the bug retryIsNew.
func (q *requests) renew(p *change) {
	delete(q.changes, p.Session)
	p.Session, p.Serial = q.id(), 1
	p.data, _ = json.Marshal(p.command) // plain data always marshals
	q.changes[p.Session] = p
}

// renewed moves an encoded command to a new session, for the bug resendAfterReconnect.
func renewed(data []byte) []byte {
	var c command
	_ = json.Unmarshal(data, &c) // this node encoded it
	c.Session, c.Serial = rand.Uint64(), 1
	data, _ = json.Marshal(c)
	return data
}

// drop forgets a write whose client has given up, along with its session.
func (q *requests) drop(p *change) {
	if q.changes[p.Session] == p { // if it was answered, the session may already serve another write
		delete(q.changes, p.Session)
	}
}

// submit proposes a write, or forwards it to the current leader.
func (n *node) submit(p *change) {
	if n.cfg.Bugs[retryIsNew] && !p.sent.IsZero() {
		n.requests.renew(p)
	}
	index, _, led := n.raft.Propose(p.data)
	leader := n.raft.Status().Leader
	switch {
	case led && n.cfg.Bugs[ackBeforeCommit]:
		p.sent = time.Now()
		n.requests.answer(p.command, index, n.store.guess(p.command))
	case led:
		p.sent, p.ledIn = time.Now(), n.raft.Term
	case leader == n.cfg.ID: // it is transferring leadership and accepts no proposals
	case leader != core.None:
		p.sent = time.Now()
		n.transport.send(leader, frameForward, p.data)
		if n.cfg.Bugs[ackOnForward] {
			n.requests.answer(p.command, 0, outcome{Done: true})
		}
	}
}

// resubmit retries the requests that found no leader or may have been lost with one. A write may thus be proposed
// twice, but its session and serial number ensure that it is applied once.
func (n *node) resubmit() {
	patience := 2 * n.cfg.ElectionTimeout
	for _, session := range slices.Sorted(maps.Keys(n.requests.changes)) {
		p := n.requests.changes[session]
		kept := n.raft.Status().Role == core.Leader && p.ledIn == n.raft.Term // it is still in this leader's log
		if !kept && time.Since(p.sent) > patience {
			n.submit(p)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(n.requests.reads)) {
		if r := n.requests.reads[id]; !r.confirmed && time.Since(r.asked) > patience && n.raft.Read(id) {
			r.asked = time.Now()
		}
	}
}
