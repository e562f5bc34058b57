package core

import (
	"encoding/json"
	"slices"

	"github.com/sunder-dev/sunder/targets/internal/member"
)

// Inviter is one member of the invitation algorithm (section V of the paper), which does not assume timely messages.
// Members that reach each other form a group with a coordinator, and groups that meet merge. The algorithm allows two
// groups at once, but a store that needs a single leader then fails just as it does with Bully.
type Inviter struct{ *Bully }

const invite kind = "invite" // join the group of the member in Value

// NewInviter returns a member that waits for a group to join. After a restart, remembered is its persistent state.
func NewInviter(id string, members []string, remembered json.RawMessage) (*Inviter, error) {
	b, err := New(id, members, remembered)
	if err != nil {
		return nil, err
	}
	b.timer = 0
	return &Inviter{b}, nil
}

// Tick implements [member.Core].
func (i *Inviter) Tick() member.Effects {
	if i.phase == follows && i.timer+1 >= Silence { // no live coordinator, so form a new group
		return i.lead()
	}
	return i.Bully.Tick()
}

// Receive implements [member.Core].
func (i *Inviter) Receive(from string, text json.RawMessage) member.Effects {
	var m message
	if json.Unmarshal(text, &m) != nil || !slices.Contains(i.others, from) {
		return member.Effects{} // malformed, or not from a member
	}
	switch m.Kind {
	case coordinator, alive:
		i.Seen = max(i.Seen, m.Term)
		return i.meet(from, m)
	case invite:
		return i.invited(from, m.Value)
	}
	return i.Bully.Receive(from, text)
}

// meet handles a message from any coordinator. When two coordinators meet, the higher one invites the lower.
func (i *Inviter) meet(from string, m message) member.Effects {
	switch {
	case i.phase == follows && (i.leader == "" || i.leader == from):
		return i.obey(from, m)
	case i.phase == leads && !i.above(from):
		return member.Effects{Send: []member.Message{member.To(from, message{Kind: invite, Value: i.id, Term: i.Seen})}}
	}
	return member.Effects{}
}

// invited joins another group. A coordinator passes the invitation on to its group, and a follower accepts it only from
// its own coordinator.
func (i *Inviter) invited(from, to string) (e member.Effects) {
	switch {
	case to == i.id || !slices.Contains(i.others, to):
		return e
	case i.phase == leads && from == to && i.above(to):
		e.Send = i.toAll(message{Kind: invite, Value: to, Term: i.Seen})
	case i.phase != follows || from != i.leader:
		return e
	}
	i.phase, i.leader, i.timer = follows, to, 0
	e.Send = append(e.Send, member.To(to, message{Kind: behind, Term: i.Seen})) // accept, and request the state
	return e
}
