package core

import (
	"errors"
	"fmt"
	"slices"
)

// Members is a cluster configuration (Ongaro's thesis, chapter 4). The lists are sorted and disjoint.
type Members struct {
	Voters   []ID // they elect leaders and form quorums
	Learners []ID // they receive the log but have no vote until they catch up (§4.2.1)
}

// String lists the voters and any learners.
func (m Members) String() string {
	text := fmt.Sprint(m.Voters)
	if len(m.Learners) > 0 {
		text += fmt.Sprintf(" and %v learn", m.Learners)
	}
	return text
}

// all returns the voters and learners, sorted.
func (m Members) all() []ID {
	all := slices.Concat(m.Voters, m.Learners)
	slices.Sort(all)
	return all
}

// Votes reports whether a server is a voter.
func (m Members) Votes(id ID) bool { return slices.Contains(m.Voters, id) }

// Learns reports whether a server is a learner.
func (m Members) Learns(id ID) bool { return slices.Contains(m.Learners, id) }

// ChangeKind is the type of a membership change.
type ChangeKind uint8

// The changes. A server joins in two steps, so that one with an empty disk never counts (§4.2.1).
const (
	AddLearner ChangeKind = iota + 1
	Promote
	Remove
)

// String returns the kind in words.
func (k ChangeKind) String() string {
	return [...]string{"no change", "add learner", "promote", "remove"}[k]
}

// A Change adds, promotes or removes one server. With one server at a time, the old and new majorities overlap, so they
// cannot elect two leaders (§4.1).
type Change struct {
	Kind ChangeKind
	ID   ID
}

// with returns the membership after a change. Repeating a change has no effect.
func (m Members) with(c Change) (Members, error) {
	switch c.Kind {
	case AddLearner:
		if m.Votes(c.ID) || m.Learns(c.ID) {
			return m, nil
		}
		for _, id := range m.all() {
			if id.Place() == c.ID.Place() {
				return m, fmt.Errorf("%v must be removed before %v is added", id, c.ID)
			}
		}
		return Members{m.Voters, sorted(m.Learners, c.ID)}, nil
	case Promote:
		switch {
		case m.Votes(c.ID):
			return m, nil
		case !m.Learns(c.ID):
			return m, fmt.Errorf("%v is not a learner", c.ID)
		}
		return Members{sorted(m.Voters, c.ID), without(m.Learners, c.ID)}, nil
	case Remove:
		if m.Votes(c.ID) && len(m.Voters) == 1 {
			return m, fmt.Errorf("%v is the last voter", c.ID)
		}
		return Members{without(m.Voters, c.ID), without(m.Learners, c.ID)}, nil
	}
	return m, fmt.Errorf("unknown change %d", c.Kind)
}

func sorted(ids []ID, more ID) []ID {
	ids = append(slices.Clone(ids), more)
	slices.Sort(ids)
	return ids
}

func without(ids []ID, gone ID) []ID {
	return slices.DeleteFunc(slices.Clone(ids), func(id ID) bool { return id == gone })
}

// The errors of [Raft.Change]. A refused change has no effect.
var (
	errNotLeader = errors.New("this node does not lead, or is handing leadership over")
	errTooEarly  = errors.New("the previous change or the first entry of the leader's term is not committed yet")
	errBehind    = errors.New("the learner has not caught up yet")
)

// Change proposes a membership change on the leader. If it returns nil, the change is in the log or was unnecessary,
// and it is final once the entry at [Status].ChangedAt is committed. The ID of a removed server must never be reused.
func (r *Raft) Change(c Change) error {
	if r.role != Leader || r.transferee != None {
		return errNotLeader
	}
	now := r.log.members()
	next, err := now.with(c)
	switch {
	case err != nil:
		return err
	case len(next.Voters) == len(now.Voters) && len(next.Learners) == len(now.Learners):
		return nil
	case r.log.changedAt() > r.log.committed && !r.cfg.Bugs[ChangesOverlap]:
		return errTooEarly
	case !r.committedThisTerm() && !r.cfg.Bugs[ChangeBeforeNoop]:
		// Otherwise two leaders could change the same configuration in different ways, whose majorities need not
		// overlap (https://groups.google.com/g/raft-dev/c/t4xj6dJTP6E).
		return errTooEarly
	case c.Kind == Promote && !r.caughtUp(c.ID):
		return errBehind
	}
	r.append(Entry{Members: &next})
	r.commit()
	return nil
}

// caughtUp reports whether a learner has started replicating and lags by at most one window of Appends.
func (r *Raft) caughtUp(id ID) bool {
	match := r.progress[id].match
	return match > 0 && match+uint64(r.cfg.MaxEntries*maxInflight) >= r.log.lastIndex()
}

// reconfigure updates the leader's progress for the latest membership, which applies even before it commits (§4.1).
func (r *Raft) reconfigure() {
	m := r.log.members()
	for id := range r.progress {
		if id != r.cfg.ID && !m.Votes(id) && !m.Learns(id) {
			delete(r.progress, id)
		}
	}
	for _, id := range m.all() {
		if r.progress[id] == nil {
			r.progress[id] = r.newProgress()
		}
	}
}

// newProgress returns the initial progress of a follower.
func (r *Raft) newProgress() *progress {
	return &progress{next: r.log.lastIndex() + 1, probing: true, heard: r.clock}
}

// mayLead reports whether this node may stand for election: it is a voter, or was one before an uncommitted change.
// Without the second case no node might be able to win, because all others that have the change may be gone (§4.2.2).
func (r *Raft) mayLead() bool {
	return slices.ContainsFunc(r.log.since(r.log.committed), func(m Members) bool { return m.Votes(r.cfg.ID) })
}

// retire makes a leader step down once its own removal is committed (§4.2.2).
func (r *Raft) retire() {
	if !r.log.members().Votes(r.cfg.ID) && r.log.changedAt() <= r.log.committed {
		r.become(Follower, None)
	}
}
