// Package core implements the Bully algorithm (Garcia-Molina, Elections in a Distributed Computing System, IEEE
// Transactions on Computers, 1982; Coulouris, Tanenbaum) for a key-value store.
//
// The leader serves reads and writes, and sends the changes to the other members. The algorithm assumes that messages
// arrive in time and that a silent member is dead. A partition breaks that assumption, and each side elects its own
// leader; the package exists to show this. There is no quorum, and terms fence nothing.
package core

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/sunder-dev/sunder/targets/internal/member"
)

// Times, in ticks.
const (
	AliveEvery = 5  // the interval between a leader's heartbeats
	Silence    = 30 // a leader that is silent for this long is presumed dead
	AnswerTime = 10 // a higher member that does not answer in this time is presumed dead
	Patience   = 30 // a member that answered must take over in this time, or the election restarts
)

// kind is the type of a message.
type kind string

const (
	election    kind = "election"    // sent to all higher members to start an election
	answer      kind = "answer"      // a higher member takes over the election
	coordinator kind = "coordinator" // announces a leader, with its whole state
	alive       kind = "alive"       // a heartbeat
	behind      kind = "behind"      // a follower requests the whole state
	change      kind = "change"      // one write
	forward     kind = "forward"     // a client's request for the leader
	result      kind = "result"      // the answer to a forwarded request
)

type message struct {
	Kind    kind              `json:"kind"`
	Term    uint64            `json:"term,omitempty"` // the number of the leader's election
	Seq     uint64            `json:"seq,omitempty"`  // the number of the last change
	State   map[string]string `json:"state,omitempty"`
	Key     string            `json:"key,omitempty"`
	Value   string            `json:"value,omitempty"`
	Request *member.Request   `json:"request,omitempty"`
	Answer  *member.Answer    `json:"answer,omitempty"`
}

// memory is a member's persistent state.
type memory struct {
	Term  uint64            `json:"term"`
	Seen  uint64            `json:"seen"` // the highest term that it has heard of
	Seq   uint64            `json:"seq"`
	State map[string]string `json:"state"`
}

// phase is a member's state in the election protocol.
type phase int

const (
	follows phase = iota // following a leader, or waiting for one
	asks                 // waiting for answers from higher members
	expects              // waiting for the member that answered to take over
	leads
)

// Bully is one member of the Bully algorithm.
type Bully struct {
	id     string
	others []string
	memory

	phase  phase
	leader string
	timer  int // ticks since the last reset
}

// New returns a member that holds an election at its first tick. After a restart, remembered is its persistent state.
func New(id string, members []string, remembered json.RawMessage) (*Bully, error) {
	b := &Bully{id: id, State: map[string]string{}, phase: follows, timer: Silence}
	for _, m := range members {
		if m != id {
			b.others = append(b.others, m)
		}
	}
	if remembered != nil {
		if err := json.Unmarshal(remembered, &b.memory); err != nil {
			return nil, err
		}
	}
	return b, nil
}

// rank orders members: n10 is above n9.
func rank(member string) int {
	n, _ := strconv.Atoi(strings.TrimLeft(member, "n")) // one without a number is below all others
	return n
}

func (b *Bully) above(other string) bool { return rank(other) > rank(b.id) }

// Status implements [member.Core].
func (b *Bully) Status() member.Status {
	role := map[phase]string{follows: "follower", asks: "candidate", expects: "candidate", leads: "leader"}[b.phase]
	return member.Status{ID: b.id, Role: role, Term: b.Term, Leader: b.leader, Applied: b.Seq}
}

func (b *Bully) toAll(m message) (all []member.Message) {
	for _, other := range b.others {
		all = append(all, member.To(other, m))
	}
	return all
}

// remembered encodes the persistent state.
func (b *Bully) remembered() json.RawMessage {
	text, _ := json.Marshal(b.memory) // plain data always marshals
	return text
}

// Tick implements [member.Core].
func (b *Bully) Tick() member.Effects {
	b.timer++
	switch b.phase {
	case leads:
		if b.timer >= AliveEvery {
			b.timer = 0
			return member.Effects{Send: b.toAll(message{Kind: alive, Term: b.Term, Seq: b.Seq})}
		}
	case follows:
		if b.timer >= Silence {
			return b.elect()
		}
	case asks:
		if b.timer >= AnswerTime {
			return b.lead()
		}
	case expects:
		if b.timer >= Patience {
			return b.elect()
		}
	}
	return member.Effects{}
}

// elect starts an election by asking the higher members. If there are none, this member leads.
func (b *Bully) elect() (e member.Effects) {
	b.phase, b.leader, b.timer = asks, "", 0
	for _, other := range b.others {
		if b.above(other) {
			e.Send = append(e.Send, member.To(other, message{Kind: election, Term: b.Seen}))
		}
	}
	if len(e.Send) == 0 {
		return b.lead()
	}
	return e
}

// lead makes this member the leader, because it knows of no live higher member.
func (b *Bully) lead() member.Effects {
	b.phase, b.leader, b.timer = leads, b.id, 0
	b.Seen++
	b.Term = b.Seen
	return member.Effects{Remember: b.remembered(), Leads: b.Term, Send: b.toAll(b.announcement())}
}

// announcement returns the coordinator message, which has the whole state.
func (b *Bully) announcement() message {
	return message{Kind: coordinator, Term: b.Term, Seq: b.Seq, State: maps.Clone(b.State)}
}

// Receive implements [member.Core].
func (b *Bully) Receive(from string, text json.RawMessage) member.Effects {
	var m message
	if json.Unmarshal(text, &m) != nil || !slices.Contains(b.others, from) {
		return member.Effects{} // malformed, or not from a member
	}
	b.Seen = max(b.Seen, m.Term)
	switch m.Kind {
	case election:
		e := member.Effects{Send: []member.Message{member.To(from, message{Kind: answer, Term: b.Seen})}}
		switch b.phase {
		case leads: // announce the leadership again, in a new term
			e = e.And(b.lead())
		case follows:
			e = e.And(b.elect())
		}
		return e
	case answer:
		if b.phase == asks {
			b.phase, b.timer = expects, 0
		}
	case coordinator, alive:
		return b.onLeader(from, m)
	case behind:
		if b.phase == leads {
			return member.Effects{Send: []member.Message{member.To(from, b.announcement())}}
		}
	case change:
		return b.follow(from, m)
	case forward:
		return b.serveForwarded(from, m)
	case result:
		return member.Effects{Answers: []member.Answer{*m.Answer}}
	}
	return member.Effects{}
}

// onLeader handles a message from a leader. This member follows a higher sender, unless its current leader is higher
// still. It challenges a lower sender, unless it already follows a leader or is in an election.
func (b *Bully) onLeader(from string, m message) member.Effects {
	if !b.above(from) {
		if b.phase == leads || b.phase == follows && b.leader == "" {
			return b.elect()
		}
		return member.Effects{} // its own leader will challenge the sender
	}
	if b.phase == follows && b.leader != "" && rank(from) < rank(b.leader) {
		return member.Effects{}
	}
	return b.obey(from, m)
}

// obey follows a leader, and installs or requests its state if necessary.
func (b *Bully) obey(from string, m message) member.Effects {
	b.phase, b.leader, b.timer = follows, from, 0
	switch {
	case m.Kind == coordinator:
		if m.Term == b.Term && m.Seq < b.Seq {
			return member.Effects{} // stale: later changes have already arrived
		}
		b.memory = memory{Term: m.Term, Seen: b.Seen, Seq: m.Seq, State: maps.Clone(m.State)}
		if b.State == nil {
			b.State = map[string]string{}
		}
		return member.Effects{Remember: b.remembered()}
	case m.Term != b.Term || m.Seq > b.Seq:
		return member.Effects{Send: []member.Message{member.To(from, message{Kind: behind, Term: b.Seen})}}
	}
	return member.Effects{}
}

// follow applies a change from the leader. After a gap, it ignores changes until the whole state arrives.
func (b *Bully) follow(from string, m message) member.Effects {
	if b.phase != follows || from != b.leader || m.Term != b.Term || m.Seq != b.Seq+1 {
		return member.Effects{}
	}
	b.State[m.Key], b.Seq = m.Value, m.Seq
	return member.Effects{Remember: b.remembered()}
}

// Request implements [member.Core].
func (b *Bully) Request(r member.Request) member.Effects {
	switch {
	case b.phase == leads:
		a, e := b.serve(r)
		e.Answers = []member.Answer{a}
		return e
	case b.phase == follows && b.leader != "":
		return member.Effects{Send: []member.Message{member.To(b.leader, message{Kind: forward, Request: &r, Term: b.Seen})}}
	}
	return member.Effects{Answers: []member.Answer{{ID: r.ID, Outcome: member.Refused, Why: "no leader"}}}
}

// serveForwarded serves a request that another member forwarded.
func (b *Bully) serveForwarded(from string, m message) member.Effects {
	a := member.Answer{ID: m.Request.ID, Outcome: member.Refused, Why: "the node is no longer the leader"}
	var e member.Effects
	if b.phase == leads {
		a, e = b.serve(*m.Request)
	}
	e.Send = append(e.Send, member.To(from, message{Kind: result, Answer: &a, Term: b.Seen}))
	return e
}

// serve executes a request on the leader. A write is acknowledged without waiting for any other member.
func (b *Bully) serve(r member.Request) (a member.Answer, e member.Effects) {
	a = member.Answer{ID: r.ID, Outcome: member.OK}
	value, there := b.State[r.Key]
	if there {
		a.Value = &value
	}
	switch {
	case r.Op == member.Get:
		return a, e
	case r.Op == member.CAS && (!there || value != r.Old):
		a.Outcome = member.Mismatch
		return a, e
	}
	b.State[r.Key] = r.Value
	b.Seq++
	e.Remember = b.remembered()
	e.Send = b.toAll(message{Kind: change, Term: b.Term, Seq: b.Seq, Key: r.Key, Value: r.Value})
	return a, e
}
