package scheduler

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/fault"
)

// The states of a target file's members cannot be compared. A mistake in taking or restoring a snapshot then shows only
// in a member's answers, and many members answer from their own state only while they lead.
// The scenarios in this file let such a member lead, before it restarts again and while the keys that it has restored
// are still read.

// installedSnapshot keeps a running follower away until it needs a snapshot, which replaces a state that is not empty
// (Raft §7).
func installedSnapshot(r *rand.Rand) []step {
	return append([]step{chooseNextLeader, begin(cutAway, follower), awaitEffect}, leadFromSnapshot(r, cutAway)...)
}

// leadFromSnapshot is the part of that scenario after the cut.
func leadFromSnapshot(r *rand.Rand, away action) []step {
	return []step{awaitTrimmed, heal(away, follower), awaitInstalled, sleep(r, 0.5, 1), lead}
}

// reloadedSnapshot restarts a follower from its own snapshot, which it has taken under load.
func reloadedSnapshot(*rand.Rand) []step {
	return slices.Concat(
		[]step{chooseNextLeader}, once(begin(checkpoint, follower), checkpoint, follower), restart(follower),
		[]step{awaitWrite, lead},
	)
}

// chooseNextLeader gives the role follower to a node that [lead] can make the leader without a transfer.
func chooseNextLeader(p *play, _ *rand.Rand, _ fault.View) (fault.Move, bool) {
	if len(p.roles[pivot]) > 0 {
		p.roles[follower] = p.roles[pivot][:1]
	}
	return fault.Move{}, true
}

// lead makes that node the leader, and lets it answer. Without transfers, the only other survivors get older logs.
func lead(p *play, r *rand.Rand, v fault.View) (fault.Move, bool) {
	steps := []step{
		begin(cutAway, laggards), awaitEffect, awaitWrite, wait(r, 0.5, 1),
		begin(cutAway, leadersSide), heal(cutAway, laggards), awaitElection,
	}
	if p.supports(v, "move-leader") {
		steps = []step{reassignLeader, transfer(follower), awaitHandOver, foreground()}
	}
	p.steps = slices.Insert(p.steps, 1, append(steps, awaitWrite, awaitReads)...)
	return fault.Move{}, true
}

// awaitReads lets a canary read several times.
var awaitReads = sleepFor(time.Second)
