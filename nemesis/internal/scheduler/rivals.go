package scheduler

import (
	"math/rand/v2"
	"slices"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
	"github.com/sunder-dev/sunder/nemesis/internal/selector"
)

// A wrong quorum or a forgotten vote does harm only while two members claim the leadership. Timeouts keep that time
// short, and this file has the scenarios that prolong it. Clients rush to the new leader and then to the old one, which
// may answer a comparison or a deletion from its own state, because there the call would change nothing.

// pausedMinority replaces a leader while it is paused with some of its followers. It then still leads, and they still
// answer it, unless it reads the time instead of counting ticks (Ongaro's thesis 6.2, 6.4).
func pausedMinority(r *rand.Rand) []step {
	return []step{
		assignLoyal, begin(cutAway, loyal), awaitLastAnswers, begin(suspend, loyal),
		awaitElection, rush(leader), awaitWrite, wait(r, 0.3, 1),
		rush(oldLeader), heal(suspend, loyal), wait(r, 1, 2),
	}
}

// awaitLastAnswers lets a leader that has just been cut off read its last answers, if late answers must be avoided.
// Otherwise they wait in its sockets during the pause. The wait ends long before the leader would step down.
func awaitLastAnswers(p *play, r *rand.Rand, v fault.View) (fault.Move, bool) {
	if slices.Contains(v.Avoid, target.LateAnswers) {
		p.steps = slices.Insert(p.steps, 1, awaitEffect, sleep(r, 0.1, 0.15))
	}
	return fault.Move{}, true
}

// slowRate lets a leader outlast the election of its successor by a few timeouts.
const slowRate = 0.1

// slowMinority cuts a leader off with some of its followers, and slows its clock so that it does not step down. At
// the heal, it receives answers from before the election of its successor.
func slowMinority(r *rand.Rand) []step {
	return []step{
		assignLoyal, slowLeader, awaitEffect, begin(cutAway, loyal), awaitElection, rush(leader), awaitWrite,
		wait(r, 0.3, 0.6), rush(oldLeader), wait(r, 0.7, 1.4), awaitStepDown,
	}
}

// slowLeader slows the clock of the old leader, if that is possible.
func slowLeader(p *play, r *rand.Rand, v fault.View) (fault.Move, bool) {
	return begin(slowClock, oldLeader)(p, r, withClocks(v))
}

// awaitStepDown lets the old leader step down before its links are healed, if late answers must be avoided.
func awaitStepDown(p *play, r *rand.Rand, v fault.View) (fault.Move, bool) {
	if slices.Contains(v.Avoid, target.LateAnswers) {
		p.steps = slices.Insert(p.steps, 1, heal(slowClock, oldLeader), awaitEffect, wait(r, 1.5, 2))
	}
	return fault.Move{}, true
}

// withClocks returns a view that allows clock faults if the members' clocks are adjustable, which fast ones are. The
// harness withholds those faults from a run with leases, but a slow clock ends no lease early.
func withClocks(v fault.View) fault.View {
	if v.Speed > 1 {
		v.Can = append(slices.Clip(v.Can), capability.NodeClock)
	}
	return v
}

// assignLoyal gives the role loyal to a minority with the leader. Mostly it is the largest, which a quorum that is one
// too small needs.
func assignLoyal(p *play, r *rand.Rand, _ fault.View) (fault.Move, bool) {
	p.roles[loyal] = p.roles[leadersSide] // the leader comes first
	if r.IntN(4) == 0 {
		p.roles[loyal] = p.roles[loyal][:1+r.IntN(len(p.roles[loyal]))]
	}
	return fault.Move{}, true
}

// forgetfulVoters cuts the power of all followers in the middle of an election, before the winner's first entries make
// them sync again. The old leader has missed that election, and asks for votes in the same term. Only as many return as
// it needs, so no other can win first (Raft §5.2). At last it may lose power itself, once it has learned its term.
func forgetfulVoters(r *rand.Rand) []step {
	steps := []step{
		begin(slowDown, everyLink), awaitEffect, begin(isolate, oldLeader), awaitVotes(r),
		begin(powerOff, returning), begin(powerOff, absent), awaitEffect,
		heal(slowDown, everyLink), heal(isolate, oldLeader), heal(powerOff, returning),
	}
	if r.IntN(4) == 0 {
		steps = append(steps, awaitTermChange(oldLeader), begin(powerOff, oldLeader), heal(powerOff, oldLeader))
	}
	return append(steps, awaitUp(returning), awaitWrite)
}

// awaitVotes waits for a random moment of an election: a candidate has voted for itself, another member has voted for
// it, or it has won. It then divides the followers into the roles returning and absent.
func awaitVotes(r *rand.Rand) step {
	moment := random.OneOf(r, fault.Logged, fault.VoteGranted, fault.VoteGranted, fault.LeaderElected)
	return func(p *play, r *rand.Rand, v fault.View) (fault.Move, bool) {
		event := fault.Trigger{Event: moment}
		switch {
		case !tapped(v):
			event.Event = fault.LeaderElected
		case moment == fault.Logged:
			event.What = history.StepCandidate
		}
		m, done := p.awaitCount(v, event, patience)
		if !done {
			return m, false
		}

		// Those that voted return first. The winner would tell the old leader of its term, so it returns last.
		nodes := random.Shuffled(r, p.roles[followers])
		rank := func(node string) int {
			vote := fault.Trigger{Event: fault.VoteGranted, What: node}
			switch {
			case v.Events[vote] > p.began.Events[vote]:
				return 0
			case slices.Contains(v.Leaders, node):
				return 2
			}
			return 1
		}
		slices.SortStableFunc(nodes, func(a, b string) int { return rank(a) - rank(b) })
		p.roles[returning] = nodes[:len(p.roles[all])/2]
		p.roles[absent] = selector.Without(nodes, p.roles[returning])
		return fault.Move{}, true
	}
}

// awaitTermChange waits until the node of a role reports a later term than the one in which the scenario began.
func awaitTermChange(role string) step {
	return func(p *play, r *rand.Rand, v fault.View) (fault.Move, bool) {
		p.term = p.firstTerm + 1
		return awaitTerm(role)(p, r, v)
	}
}
