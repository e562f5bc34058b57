package core

import (
	"encoding/json"
	"fmt"
	"hash/fnv"
	"maps"

	"github.com/sunder-dev/sunder/targets/internal/member"
)

// sendSnapshot sends the applied state to a member that lacks the slots starting at from, if any of them is applied.
func (p *Paxos) sendSnapshot(to string, from int) {
	if to == p.id || from >= p.memory.Applied {
		return
	}
	p.send(to, message{Kind: chosen, Snapshot: &memory{
		Applied: p.memory.Applied, State: maps.Clone(p.memory.State), Hash: p.memory.Hash,
	}})
}

// learn installs a snapshot that is ahead of this member.
func (p *Paxos) learn(m message) {
	if s := m.Snapshot; s != nil && s.Applied > p.memory.Applied {
		p.memory.Applied, p.memory.State, p.memory.Hash, p.changed = s.Applied, maps.Clone(s.State), s.Hash, true
		if p.memory.State == nil {
			p.memory.State = map[string]string{}
		}
		p.memory.forget()
		p.apply()
	}
}

// forget discards the applied slots.
func (m *memory) forget() {
	maps.DeleteFunc(m.Accepted, func(slot int, _ accepted) bool { return slot < m.Applied })
	maps.DeleteFunc(m.Chosen, func(slot int, _ command) bool { return slot < m.Applied })
}

// apply applies the chosen commands in order.
func (p *Paxos) apply() {
	for {
		c, ok := p.memory.Chosen[p.memory.Applied]
		if !ok {
			break
		}
		a := p.memory.execute(c)
		h := fnv.New64a()
		text, _ := json.Marshal(c) // plain data always marshals
		fmt.Fprintf(h, "%d %016x %s", p.memory.Applied, p.memory.Hash, text)
		p.memory.Hash = h.Sum64()
		p.memory.Applied++
		p.changed = true
		switch {
		case c.Empty || !p.leads:
		case c.From == p.id && c.Boot == p.memory.Boot:
			p.effects.Answers = append(p.effects.Answers, a)
		case c.From != p.id:
			p.send(c.From, message{Kind: result, Answer: &a, Boot: c.Boot})
		}
	}
	p.memory.forget()
}

// execute applies a command to the key-value state.
func (m *memory) execute(c command) member.Answer {
	a := member.Answer{ID: c.What.ID, Outcome: member.OK}
	value, there := m.State[c.What.Key]
	if there {
		a.Value = &value
	}
	switch {
	case c.Empty || c.What.Op == member.Get:
		return a
	case c.What.Op == member.CAS && (!there || value != c.What.Old):
		a.Outcome = member.Mismatch
		return a
	}
	m.State[c.What.Key] = c.What.Value
	return a
}
