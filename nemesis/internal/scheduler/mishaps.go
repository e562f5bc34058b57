package scheduler

import (
	"math/rand/v2"
	"slices"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
)

// A new leader starts afresh: it probes every follower, restarts every timer, and wakes every waiting client. Scenarios
// that replace the leader every second or two therefore cure whatever it has forgotten. A mishap is a scenario that
// leaves it in office: it hits a follower, a link or a single operation. The probe that follows waits until the leader
// has finished what was begun.

// keptLeader plays four mishaps under one leader, and probes the members after each.
func keptLeader(c Catalogue, v fault.View) scenario {
	const rounds = 4
	return func(r *rand.Rand) (steps []step) {
		all := candidates(c, v, onMishaps)
		for _, m := range random.Shuffled(r, all)[:min(rounds, len(all))] {
			steps = slices.Concat(steps, []step{awaitLeader}, m.scenario(r), []step{foreground(), healAll, probe})
		}
		return steps
	}
}

// interruptedFollower keeps a follower from following for a while, and at times again while it catches up (Raft §5.5).
func interruptedFollower(r *rand.Rand) []step {
	away := random.OneOf(r, cutAway, cutAway, deafen, mute, crash, crashInside, suspend, hang, holdOne, lagIn, shutDown)
	steps := []step{begin(away, follower), awaitEffect, awaitWrite, wait(r, 1, 8), heal(away, follower)}
	return append(steps, maybe(r, append([]step{sleep(r, 0.1, 1)}, interrupt(r, follower)...)...)...)
}

// strandedFollowers keeps a minority without a leader, but with its clients, until the leases that it knows have ended
// and it has given up waiting. It must then still not answer from its own state (Gray and Cheriton, SOSP 1989).
func strandedFollowers(r *rand.Rand) []step {
	return []step{begin(cutAway, laggards), awaitEffect, outlastLease(r), outlastHold}
}

// interrupt returns the steps that break off whatever the nodes of a role are doing with the leader.
func interrupt(r *rand.Rand, role string) []step {
	by := random.OneOf(r, crash, cutAway, suspend, oneError)
	return []step{launch(by, role), sleep(r, 0.5, 3), foreground(), heal(by, role)}
}

// interruptedSnapshot makes a follower need a snapshot. In most plays, its first transfer fails halfway (Raft §7).
func interruptedSnapshot(r *rand.Rand) []step {
	steps := trim(follower)(r)
	if r.IntN(4) == 0 {
		return append(steps, heal(cutAway, follower), foreground())
	}
	return slices.Concat(steps, maybe(r, begin(slowIn, follower)),
		[]step{heal(cutAway, follower), awaitLogged(history.StepSendsSnapshot, follower)}, interrupt(r, follower))
}

// maintenance requests a few operations of the leader or a follower, at times while a follower is stalled.
func maintenance(r *rand.Rand) []step {
	steps := maybe(r, begin(random.OneOf(r, cutAway, suspend), laggards), awaitEffect)
	for _, a := range random.Shuffled(r, []action{compact, defragment, checkpoint, largeEntry, alarm})[:3] {
		hit := random.OneOf(r, leader, pivot)
		steps = append(steps, once(begin(a, hit), a, hit)...)
	}
	return steps
}

// singleError fails one call of a follower, or one connection of the leader. A leader whose disk fails steps down.
func singleError(r *rand.Rand) []step {
	return []step{random.OneOf(r, begin(oneError, follower), beginVariant(oneError, leader, "reset", "")), wait(r, 0.5, 2)}
}

// stalledCommits holds some of the leader's connections. If its heartbeats still pass, it stays in office while its
// proposals time out, including its own, such as the revocation of a lease.
func stalledCommits(r *rand.Rand) []step { return []step{begin(holdOne, leader), wait(r, 2, 16)} }

// interruptedReplacement replaces a follower. In half of the plays, the newcomer is cut off while it
// joins (Ongaro's thesis 4.2.1).
func interruptedReplacement(r *rand.Rand) []step {
	steps := []step{launch(replace, follower), awaitSettled(follower, longestJoin)}
	if r.IntN(2) == 0 {
		return append(steps, foreground())
	}
	away := random.OneOf(r, cutAway, deafen, mute)
	return append(steps,
		begin(away, follower), release(replace, follower), sleep(r, 3, 10), heal(away, follower), foreground())
}
