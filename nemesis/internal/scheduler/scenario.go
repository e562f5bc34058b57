package scheduler

import (
	"math/rand/v2"
	"slices"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
)

// A scenario drives a cluster into a state that needs several faults in a particular order, which random choice rarely
// produces. It starts from a cluster that accepts writes, and picks one of its variants at random.
// Times are in election timeouts. Any faults left at its end are healed.
//
// Scenarios cover the cases on which the safety of every leader-based majority protocol depends. They know nothing
// about a particular target. A scenario is played once it has a row in the [table], and its comment is its entry in
// the reference.
type scenario func(r *rand.Rand) []step

// staleLeader deposes a leader without its knowledge while its clients still reach it. At the end, its messages get
// through before it receives any (Raft §5.1, §8).
func staleLeader(r *rand.Rand) []step {
	return slices.Concat(
		[]step{begin(mute, oldLeader), begin(deafen, oldLeader), awaitElection, awaitWrite, wait(r, 0.5, 3)},
		random.OneOf(r, nil, nil, []step{begin(crash, oldLeader), heal(crash, oldLeader), awaitUp(oldLeader)}),
		[]step{heal(mute, oldLeader), wait(r, 0.5, 3)},
	)
}

// pausedLeader replaces a leader while it is paused. When it resumes, it hears from its clients before it hears of its
// successor (Ongaro's thesis 6.4.1).
func pausedLeader(r *rand.Rand) []step {
	return []step{
		begin(deafen, oldLeader), begin(suspend, oldLeader), awaitElection, awaitWrite, wait(r, 1, 2),
		heal(suspend, oldLeader), wait(r, 0.5, 2),
	}
}

// outlastedLeases stops leaders for longer than a lease lasts: one as a whole, and one at its disk. All their lease
// timers expire, although their successors renew the leases (Burrows, "The Chubby lock service", §2.9).
func outlastedLeases(r *rand.Rand) (steps []step) {
	for _, stuck := range []action{suspend, hang} {
		steps = append(steps, begin(stuck, leader), outlastLease(r), awaitElection, heal(stuck, leader), wait(r, 1, 2))
	}
	return steps
}

// lateLeader delays a leader's messages so that they arrive in its successor's term. It then removes the successor, so
// the outcome depends on how the followers handled the stale messages (Raft §5.1).
func lateLeader(r *rand.Rand) []step {
	away := random.OneOf(r, cutAway, crash)
	return []step{
		begin(lagOut, oldLeader), awaitElection, begin(deafen, oldLeader), wait(r, 0.1, 1),
		heal(lagOut, oldLeader), wait(r, 0.3, 1),
		begin(away, leader), heal(deafen, oldLeader), awaitElection, awaitWrite,
	}
}

// lateAnswers delays the responses to a leader, so that it resends its requests. It then drops the leader's messages,
// so the leader acts on stale responses while it is replaced. It repeats this with the successors (Raft §5.3, §5.5).
func lateAnswers(r *rand.Rand) (steps []step) {
	for range 2 + r.IntN(2) {
		lag := random.OneOf(r, slowIn, slowIn, lagIn)
		steps = append(steps,
			begin(lag, leader), wait(r, 0.1, 1), begin(mute, leader), awaitElection, awaitWrite,
			heal(lag, leader), heal(mute, leader), wait(r, 0.5, 1),
		)
	}
	return steps
}

// shortTerms removes each leader soon after its election and brings back the previous one. The logs then end in
// uncommitted entries of different terms (Raft §5.4.2, Figure 8).
func shortTerms(r *rand.Rand) []step {
	away := random.OneOf(r, cutAway, cutAway, crash, suspend)
	steps := append(maybe(r, begin(slowDown, everyLink), wait(r, 0.1, 0.5)), begin(away, leader))
	for range 2 + r.IntN(3) {
		steps = slices.Concat(
			steps, []step{awaitElection}, maybe(r, wait(r, 0.05, 1)), []step{begin(away, leader), heal(away, leader)},
		)
	}
	return append(steps, awaitElection)
}

// bareMajority lets a minimal majority commit, then switches to a majority that overlaps it as little as possible. Only
// the nodes in the overlap have the committed entries (Raft §5.4.1).
func bareMajority(r *rand.Rand) []step {
	away := random.OneOf(r, refuse, crash)
	return []step{
		begin(away, laggards), awaitWrite, wait(r, 0.5, 2),
		begin(crash, pivot), begin(random.OneOf(r, cutAway, crash), leadersSide),
		heal(away, laggards), wait(r, 0.1, 1), heal(crash, pivot), awaitUp(pivot),
		awaitElection, awaitWrite, wait(r, 0.2, 1),
	}
}

// lateFollowers delays a minority's messages past its timeouts, so that it retries requests that succeed. Meanwhile
// another node may restart from a snapshot, which must record the requests that it has seen (Raft §8).
func lateFollowers(r *rand.Rand) []step {
	return slices.Concat([]step{begin(random.OneOf(r, lagIn, lagOut), laggards), awaitEffect},
		maybe(r, begin(checkpoint, pivot), heal(checkpoint, pivot), begin(crash, pivot), heal(crash, pivot), awaitUp(pivot)),
		[]step{wait(r, 3, 5)})
}

// catchingUp lets a follower fall behind and serve while it catches up, which a crash may interrupt (Raft §7).
func catchingUp(r *rand.Rand) []step {
	away, hit := random.OneOf(r, cutAway, crash, suspend), random.OneOf(r, follower, leader)
	return slices.Concat([]step{begin(away, follower), awaitWrite, wait(r, 1, 6)}, maybe(r, begin(slowDown, everyLink)),
		[]step{heal(away, follower), awaitLogged(history.StepSendsSnapshot, follower)},
		maybe(r, begin(crash, hit), heal(crash, hit)), []step{wait(r, 1, 3)})
}

// snapshotWhileServing cuts off followers until the leader has discarded the entries that they lack. Unlike nodes that
// restart, they install the snapshot under their clients' open watches and sessions (Raft §7).
func snapshotWhileServing(r *rand.Rand) []step {
	return []step{
		begin(cutAway, laggards), fillSegment(laggards), awaitBehind(laggards), heal(cutAway, laggards), foreground(),
		awaitLogged(history.StepSendsSnapshot, laggards), wait(r, 2, 4),
	}
}

// restarts repeatedly crashes a minority while the other nodes serve, so that every crash interrupts work. Most
// production failures involve the start of a node (Yuan et al., OSDI 2014).
func restarts(r *rand.Rand) (steps []step) {
	for range 2 + r.IntN(3) {
		steps = append(steps, begin(crashInside, laggards), heal(crashInside, laggards), awaitUp(laggards), awaitLeader)
	}
	return steps
}

// blackouts crashes all nodes at once under load, a few times, so that no survivor can supply data that a node failed
// to persist (Alagappan et al., "Correlated Crash Vulnerabilities", OSDI 2016).
func blackouts(r *rand.Rand) (steps []step) {
	for range 2 + r.IntN(2) {
		steps = append(steps, begin(crashInside, all), heal(crashInside, all), awaitUp(all), awaitService, wait(r, 0.2, 1))
	}
	return steps
}

// maybe returns steps with probability 1/2, and otherwise nil.
func maybe(r *rand.Rand, steps ...step) []step { return random.OneOf(r, steps, nil) }
