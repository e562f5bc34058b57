//go:build integration

package planting

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/harness/history"
)

// other returns a random node besides the given ones.
func (s *site) other(r *rand.Rand, nodes ...string) string {
	return pick(r, slices.DeleteFunc(slices.Clone(s.notes.Test.Nodes), func(n string) bool { return slices.Contains(nodes, n) }))
}

func observed[T any](at time.Duration, node, f string, value T) history.Event {
	return with(history.Event{At: at, Process: history.Observer, Kind: history.Note, F: f, Node: node}, value)
}

func adding(events ...history.Event) *violation { return &violation{added: events} }

// moment returns a random time during the load.
func (s *site) moment(r *rand.Rand) time.Duration {
	load, _ := s.notes.Phase(history.PhaseLoad)
	return load.From + time.Duration(r.Int64N(int64(load.To-load.From)))
}

func secondClaim(r *rand.Rand, s *site) *violation {
	c := pick(r, s.notes.Claims)
	return adding(observed(c.At, s.other(r, c.Node), history.FClaim, c.What))
}

// secondLeaderAtOnce lets a follower say that it leads, between two such reports of a leader that runs.
func secondLeaderAtOnce(r *rand.Rand, s *site) *violation {
	from := s.moment(r)
	to := from + time.Second
	var leader history.Observed[history.Status]
	for _, status := range s.notes.Statuses {
		if status.At <= to && (status.What.Role == "leader" || status.Node == leader.Node) {
			leader = status
		}
	}
	if leader.What.Role != "leader" || leader.At > from || slices.ContainsFunc(s.notes.Faults, func(f history.Fault) bool {
		return slices.Contains(f.Impact.Down, leader.Node) && f.Began <= to && from <= f.Healed
	}) {
		return nil
	}
	leads := func(at time.Duration, node string) history.Event {
		return observed(at, node, history.FStatus, leader.What)
	}
	return adding(leads(from, leader.Node), leads((from+to)/2, s.other(r, leader.Node)), leads(to, leader.Node))
}

func secondSender(r *rand.Rand, s *site) *violation {
	m := pick(r, s.notes.Messages)
	if !m.What.Type.FromLeader() {
		return nil
	}
	return adding(observed(m.At, s.other(r, m.Node, m.What.To), history.FMessage, m.What))
}

func secondVote(r *rand.Rand, s *site) *violation {
	m := pick(r, s.notes.Messages)
	if m.What.Type != history.MessageVote {
		return nil
	}
	m.What.To = s.other(r, m.Node, m.What.To)
	return adding(observed(m.At, m.Node, history.FMessage, m.What))
}

// lostVotes removes the votes of an election from the disks of the winner's voters, if their next readings cover it.
func lostVotes(r *rand.Rand, s *site) *violation {
	claim := pick(r, s.notes.Claims)
	v, read := &violation{exempt: []*excuse.Rule{excuse.ErasedVoter}, to: history.Never}, map[string]bool{claim.Node: true}
	v.at = claim.At
	removed := false
	for _, reading := range s.notes.Stored {
		states := slices.Clone(reading.What.States)
		if reading.Node == claim.Node || len(states) == 0 {
			continue
		}
		if reading.Index > claim.Index && !read[reading.Node] {
			if states[0].Term > claim.What.Term {
				return nil
			}
			read[reading.Node] = true
		}
		for i := range states {
			if states[i].Term == claim.What.Term {
				removed = removed || states[i].Voted
				states[i] = history.HardState{Term: claim.What.Term}
			}
		}
		reading.What.States = states
		v.replaced = append(v.replaced, with(s.events[reading.Index], reading.What))
	}
	if !removed {
		return nil
	}
	return v
}

func lowerStoredTerm(r *rand.Rand, s *site) *violation {
	i := r.IntN(len(s.notes.Stored))
	reading := s.notes.Stored[i]
	for _, before := range slices.Backward(s.notes.Stored[:i]) {
		if states := before.What.States; before.Node == reading.Node && len(states) > 0 && len(reading.What.States) > 0 {
			reading.What.States = []history.HardState{{Term: max(1, states[len(states)-1].Term) - 1}}
			v := replacing(with(s.events[reading.Index], reading.What))
			v.exempt, v.node, v.from, v.to = []*excuse.Rule{excuse.ErasedDisk, excuse.PowerFailure}, reading.Node, before.At, reading.At
			return v
		}
	}
	return nil
}

func lowerTerm(r *rand.Rand, s *site) *violation {
	i := r.IntN(len(s.notes.Statuses))
	status := s.notes.Statuses[i]
	for _, before := range slices.Backward(s.notes.Statuses[:i]) {
		if before.Node == status.Node && before.What.Term > 0 && !before.What.Vague && !status.What.Vague {
			status.What.Term = before.What.Term - 1
			v := replacing(with(s.events[status.Index], status.What))
			v.exempt, v.node, v.from, v.to = []*excuse.Rule{excuse.ErasedDisk}, status.Node, before.At, status.At
			return v
		}
	}
	return nil
}

func otherHash(r *rand.Rand, s *site) *violation {
	if len(s.notes.Hashes) > 0 {
		if hash := pick(r, s.notes.Hashes); hash.What.Revision > 0 {
			hash.What.Sum = "phantom"
			return adding(observed(hash.At, s.other(r, hash.Node), history.FHash, hash.What))
		}
	}
	if status := pick(r, s.notes.Statuses); status.What.Hash != "" && status.What.Applied > 0 {
		status.What.Hash = "phantom"
		return adding(observed(status.At, s.other(r, status.Node), history.FStatus, status.What))
	}
	return nil
}

// loggedPanic also uses the messages of etcd's tolerated panics.
func loggedPanic(r *rand.Rand, s *site) *violation {
	what := pick(r, []string{"panic", "panic (received snapshot is gone)", "failed assertion (database ahead of snapshot)"})
	node, at := s.spot(r)
	return adding(observed(at, node, history.FAlarm, history.Alarm{What: what, Line: "panic: planted"}))
}
