package core

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"

	"github.com/sunder-dev/sunder/targets/internal/member"
)

// Synod is one member of single-decree Paxos (Lamport, Paxos Made Simple, 2001, section 2), without a log or a leader.
// Each key is a separate instance, and any member proposes for its own clients. Each proposal is computed from the
// previously chosen value, so that keys can change (Rystsov, CASPaxos, 2018).
type Synod struct {
	id      string
	names   []string
	rand    *rand.Rand
	memory  synodMemory
	now     int                  // ticks
	running map[string]*proposal // the active proposal of each key
	waiting map[string][]*proposal

	effects member.Effects
	changed bool
}

type synodMemory struct {
	Round uint64              `json:"round"` // the highest round that it has started or seen
	Boot  uint64              `json:"boot"`  // the number of starts
	Keys  map[string]acceptor `json:"keys"`
}

// acceptor is an acceptor's persistent state for one key.
type acceptor struct {
	Promised ballot `json:"promised"` // it accepts no lower ballot
	Ballot   ballot `json:"ballot"`   // the ballot of Value
	Value    decree `json:"value"`
}

// A decree is a key's value with the IDs of its latest changes. A proposer whose ballot was refused uses them to find
// out whether its change took effect anyway.
type decree struct {
	There   bool     `json:"there,omitempty"`
	Text    string   `json:"text,omitempty"`
	Changes []string `json:"changes,omitempty"`
}

// maxChanges is the number of changes that a decree lists. A proposer overtaken by that many cannot know its outcome.
const maxChanges = 16

// A proposal is a request that is active or queued.
type proposal struct {
	request  member.Request
	name     string // the ID of its change
	since    int    // the tick at which it arrived
	ballot   ballot
	promises map[string]acceptor
	acks     map[string]bool // nil in phase 1
	answer   member.Answer
	pause    int      // ticks until it retries with a higher ballot
	tried    int      // the number of ballots tried
	sent     bool     // its change was proposed, and may have taken effect
	after    []string // the preceding change, for each time that it was proposed
}

// Times, in ticks.
const (
	retryAfter = 20  // the minimum time before an unanswered ballot is retried
	patience   = 150 // the timeout of a request
)

type synodMessage struct {
	Kind   kind     `json:"kind"`
	Key    string   `json:"key"`
	Ballot ballot   `json:"ballot"`
	State  acceptor `json:"state,omitzero"`
	Value  decree   `json:"value,omitzero"`
}

// NewSynod returns a member. After a restart, remembered is its persistent state.
func NewSynod(id string, members []string, seed uint64, remembered json.RawMessage) (*Synod, error) {
	s := &Synod{
		id: id, names: slices.Sorted(slices.Values(members)), memory: synodMemory{Keys: map[string]acceptor{}},
		running: map[string]*proposal{}, waiting: map[string][]*proposal{},
	}
	if remembered != nil {
		if err := json.Unmarshal(remembered, &s.memory); err != nil {
			return nil, err
		}
	}
	s.memory.Boot++
	s.changed = true
	s.rand = rand.New(rand.NewPCG(seed, s.memory.Boot<<16+uint64(rank(id))))
	return s, nil
}

// Status implements [member.Core]. There is no leader.
func (s *Synod) Status() member.Status { return member.Status{ID: s.id, Role: "acceptor"} }

func (s *Synod) flush() member.Effects {
	e := s.effects
	s.effects = member.Effects{}
	if s.changed {
		e.Remember, _ = json.Marshal(s.memory) // plain data always marshals
		s.changed = false
	}
	return e
}

// Tick implements [member.Core].
func (s *Synod) Tick() member.Effects {
	s.now++
	for _, key := range slices.Sorted(maps.Keys(s.running)) {
		if p := s.running[key]; p.pause > 1 {
			p.pause--
		} else {
			s.prepare(key, p)
		}
	}
	return s.flush()
}

// Request implements [member.Core].
func (s *Synod) Request(r member.Request) member.Effects {
	p := &proposal{request: r, since: s.now, name: fmt.Sprintf("%s/%d/%d", s.id, s.memory.Boot, r.ID)}
	if s.running[r.Key] != nil {
		s.waiting[r.Key] = append(s.waiting[r.Key], p)
	} else {
		s.running[r.Key] = p
		s.prepare(r.Key, p)
	}
	return s.flush()
}

// end answers the key's active request and starts the next one.
func (s *Synod) end(key string, a member.Answer) {
	s.effects.Answers = append(s.effects.Answers, a)
	delete(s.running, key)
	if next := s.waiting[key]; len(next) > 0 {
		s.waiting[key] = next[1:]
		if len(next) == 1 {
			delete(s.waiting, key)
		}
		s.running[key] = next[0]
		s.prepare(key, next[0])
	}
}

// prepare starts phase 1 with a fresh ballot.
func (s *Synod) prepare(key string, p *proposal) {
	if s.now-p.since > patience {
		a := member.Answer{ID: p.request.ID, Outcome: member.Refused, Why: "no majority promised in time"}
		if p.sent {
			a.Outcome = member.Indeterminate
		}
		s.end(key, a)
		return
	}
	p.tried++
	s.memory.Round++
	s.changed = true
	p.ballot = ballot(s.memory.Round*uint64(len(s.names)) + uint64(slices.Index(s.names, s.id)))
	p.promises, p.acks, p.pause = map[string]acceptor{}, nil, retryAfter+s.rand.IntN(retryAfter)
	s.toAll(synodMessage{Kind: prepare, Key: key, Ballot: p.ballot})
}

// toAll sends m to all members including this one, which is an acceptor too.
func (s *Synod) toAll(m synodMessage) {
	for _, name := range s.names {
		if name != s.id {
			s.effects.Send = append(s.effects.Send, member.To(name, m))
		}
	}
	s.handle(s.id, m)
}

func (s *Synod) reply(to string, m synodMessage) {
	if to == s.id {
		s.handle(to, m)
		return
	}
	s.effects.Send = append(s.effects.Send, member.To(to, m))
}

// Receive implements [member.Core].
func (s *Synod) Receive(from string, text json.RawMessage) member.Effects {
	var m synodMessage
	if json.Unmarshal(text, &m) == nil && slices.Contains(s.names, from) {
		s.handle(from, m)
	}
	return s.flush()
}

func (s *Synod) handle(from string, m synodMessage) {
	s.memory.Round = max(s.memory.Round, uint64(m.Ballot)/uint64(len(s.names)))
	a, p := s.memory.Keys[m.Key], s.running[m.Key]
	ours := p != nil && p.ballot == m.Ballot
	switch {
	case (m.Kind == prepare || m.Kind == accept) && m.Ballot < a.Promised:
		s.reply(from, synodMessage{Kind: refuse, Key: m.Key, Ballot: m.Ballot, State: acceptor{Promised: a.Promised}})
	case m.Kind == prepare: // phase 1b
		a.Promised = m.Ballot
		s.memory.Keys[m.Key], s.changed = a, true
		s.reply(from, synodMessage{Kind: promise, Key: m.Key, Ballot: m.Ballot, State: a})
	case m.Kind == accept: // phase 2b
		s.memory.Keys[m.Key], s.changed = acceptor{Promised: m.Ballot, Ballot: m.Ballot, Value: m.Value}, true
		s.reply(from, synodMessage{Kind: acknowledge, Key: m.Key, Ballot: m.Ballot})
	case m.Kind == refuse && ours:
		s.memory.Round = max(s.memory.Round, uint64(m.State.Promised)/uint64(len(s.names)))
		p.ballot, p.pause = 0, 1+s.rand.IntN(2+min(p.tried, 8)) // random backoff avoids duelling proposers
	case m.Kind == promise && ours && p.acks == nil:
		p.promises[from] = m.State
		if len(p.promises) > len(s.names)/2 {
			s.propose(m.Key, p)
		}
	case m.Kind == acknowledge && ours && p.acks != nil:
		p.acks[from] = true
		if len(p.acks) > len(s.names)/2 {
			s.end(m.Key, p.answer) // the value is chosen
		}
	}
}

// propose computes a new value from the highest accepted one and starts phase 2. A read re-proposes the same value,
// because it must not return a value until a majority has accepted it.
func (s *Synod) propose(key string, p *proposal) {
	var highest acceptor
	for _, a := range p.promises {
		if a.Ballot > highest.Ballot {
			highest = a
		}
	}
	found := highest.Value
	value := found
	p.answer = member.Answer{ID: p.request.ID, Outcome: member.OK}
	switch {
	case slices.Contains(found.Changes, p.name): // an earlier ballot already made this change
	case p.sent && len(found.Changes) == maxChanges && !containsAll(found.Changes, p.after):
		s.end(key, member.Answer{ID: p.request.ID, Outcome: member.Indeterminate,
			Why: "too many later changes to tell whether it took effect"})
		return
	case p.request.Op == member.Get || p.request.Op == member.CAS && (!found.There || found.Text != p.request.Old):
		if p.request.Op == member.CAS {
			p.answer.Outcome = member.Mismatch
		}
		if found.There {
			p.answer.Value = &found.Text
		}
	default:
		before := "" // no predecessor, which a full list never contains
		if n := len(found.Changes); n > 0 {
			before = found.Changes[n-1]
		}
		p.sent, p.after = true, append(p.after, before)
		changes := append(slices.Clone(found.Changes), p.name)
		value = decree{true, p.request.Value, changes[max(0, len(changes)-maxChanges):]}
	}
	p.acks = map[string]bool{}
	s.toAll(synodMessage{Kind: accept, Key: key, Ballot: p.ballot, Value: value})
}

func containsAll(list, wanted []string) bool {
	return !slices.ContainsFunc(wanted, func(one string) bool { return !slices.Contains(list, one) })
}
