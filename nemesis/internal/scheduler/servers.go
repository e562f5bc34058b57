package scheduler

import (
	"math/rand/v2"
	"slices"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
)

// The scenarios in this file need a view into the server: its messages or its goroutines. Where Raft's rules are
// checked on the wire, an election is a test even if no client suffers from its outcome.

// tapped reports whether the messages between the members are checked.
func tapped(v fault.View) bool {
	return slices.Contains(v.Can, capability.LinkTap) && slices.Contains(v.Can, capability.RaftMessages)
}

// removedLeader lets a leader commit its own removal. Its clients still reach it, and it may hear late of its
// successor (Ongaro's thesis 4.2.2).
func removedLeader(r *rand.Rand) []step {
	return append(maybe(r, begin(slowIn, oldLeader), awaitEffect),
		begin(remove, oldLeader), awaitEffect, awaitElection, awaitWrite)
}

// frozenLeader replaces a leader while some of its goroutines are held. They resume after the others have heard from
// the successor, and act on what they knew before (Raft §5.1).
func frozenLeader(r *rand.Rand) (steps []step) {
	for range 2 + r.IntN(3) { // each round holds other goroutines
		steps = append(steps,
			begin(freeze, oldLeader), awaitEffect, begin(cutAway, oldLeader), awaitElection,
			heal(cutAway, oldLeader), awaitTerm(oldLeader), heal(freeze, oldLeader), wait(r, 0.5, 1), awaitWrite, awaitLeader,
		)
	}
	return steps
}

// hiddenCommit replaces a leader whose followers do not know of its last commits. The successor's quorum needs a node
// that lacks more than one message can carry, so entries of the old term arrive there before any of the new one (Raft
// §5.4.2, Figure 8). Until then, the successor can confirm its leadership, but does not know what is committed (§8).
func hiddenCommit(r *rand.Rand) []step {
	return []step{
		begin(refuse, laggards), awaitLag(laggards), begin(slowSyncs, inStep), awaitEffect,
		begin(largeEntry, oldLeader), sleep(r, 0.2, 0.4), begin(mute, oldLeader), heal(slowSyncs, inStep),
		begin(slowDown, everyLink), heal(refuse, laggards), awaitElection, awaitWrite,
	}
}

// interruptedTerms removes each leader when its first entries have reached a follower, or when it has just committed
// them, and brings back the previous one (Raft §5.4.2).
func interruptedTerms(r *rand.Rand) []step {
	steps := []step{begin(slowDown, everyLink), awaitEffect, begin(cutAway, leader)}
	for range 3 + r.IntN(3) {
		first := awaitMessage(random.OneOf(r, fault.AppendAcknowledged, fault.CommitAdvanced))
		steps = append(steps, awaitElection, first, begin(cutAway, leader), heal(cutAway, leader))
	}
	return append(steps, awaitElection)
}

// halfHeard lets only some messages of a leader through, so that it may be confirmed without committing, or the
// reverse. It does the same to the successor, which has just inherited commits that it does not know of (Raft §8).
func halfHeard(r *rand.Rand) []step {
	return slices.Concat(
		maybe(r, begin(holdOne, leader), wait(r, 0.5, 2), heal(holdOne, leader), awaitWrite),
		[]step{
			begin(slowDown, everyLink), awaitEffect, awaitWrite, begin(mute, oldLeader), awaitElection,
			begin(holdOne, leader), wait(r, 0.5, 2),
		},
	)
}

// handOvers passes the leadership on as fast as the cluster allows, which takes no timeout. Most of a server's code for
// terms runs in the first moments of one (Ongaro's thesis 3.10).
func handOvers(r *rand.Rand) (steps []step) {
	for range 60 + r.IntN(40) {
		steps = slices.Concat(steps, []step{begin(handOver, leader), awaitElection, heal(handOver, leader)},
			random.OneOf(r, nil, nil, nil, []step{sleep(r, 0.05, 0.3)}))
	}
	return steps
}

// unheardHandOver lets a leader transfer its leadership, and hear of the successor late. A transfer waits for no
// timeout, so the old leader's lease has not run out (Ongaro's thesis 6.4.1).
func unheardHandOver(r *rand.Rand) (steps []step) {
	for range 1 + r.IntN(2) {
		steps = append(steps,
			begin(slowIn, oldLeader), awaitEffect, begin(handOver, oldLeader), awaitElection, wait(r, 0.5, 1),
			heal(slowIn, oldLeader), heal(handOver, oldLeader), awaitWrite, awaitLeader,
		)
	}
	return steps
}
