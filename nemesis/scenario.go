package nemesis

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/history"
)

// A scenario leads a cluster into a situation that takes several faults in the right order, which chance rarely
// provides. It begins in a cluster that has a leader and accepts writes, and draws one of its variants. Times are in
// election timeouts. What it does not heal is healed when it ends.
//
// Scenarios follow the cases that the safety of any protocol with leaders and majorities depends on. They know nothing
// about a target.
type scenario func(r *rand.Rand) []step

// part is a scenario in the repertoire of a run.
type part struct {
	scenario scenario
	// weight is how much time it gets, relative to the others.
	weight float64
	// had is how much time it has had. It begins at a random handicap, which shuffles the first plays.
	had time.Duration
}

// repertoire returns all scenarios. Those that must win a race get twice the time. Each failpoint makes another case of
// a crash, and a server has hundreds, so crashes get as much time as all others together where there are failpoints.
func repertoire(v harness.View, failpoints bool) []part {
	restartsWeight, blackoutsWeight := 1.0, 1.0
	if failpoints {
		restartsWeight, blackoutsWeight = 3, 8
	}
	parts := []part{
		{scenario: staleLeader, weight: 1},
		{scenario: pausedLeader, weight: 1},
		{scenario: lateAnswers, weight: 1},
		{scenario: lostElection, weight: 2},
		{scenario: shortTerms, weight: 1},
		{scenario: bareMajority, weight: 1},
		{scenario: lateFollowers, weight: 2},
		{scenario: catchingUp, weight: 1},
		{scenario: restarts, weight: restartsWeight},
		{scenario: blackouts, weight: blackoutsWeight},
	}
	if electionOf(v) < mostDelay { // or no delay would make anybody miss a leader
		parts = append(parts, part{scenario: lateLeader, weight: 1})
	}
	if watches := slices.Contains(v.Can, harness.MVCC) || slices.Contains(v.Can, harness.Await); watches && v.LogKept > 0 {
		parts = append(parts, part{scenario: snapshotWhileServing, weight: 6})
	}
	if v.Lease > 0 {
		parts = append(parts, part{scenario: outlastedLeases, weight: 6})
	}
	return parts
}

// staleLeader replaces a leader without its knowledge, and leaves it with its clients. In the end, the others hear it
// before it hears them (Raft §5.1, §8).
func staleLeader(r *rand.Rand) []step {
	return slices.Concat(
		[]step{begin(mute, oldLeader), begin(deafen, oldLeader), awaitElection, awaitWrite, wait(r, 0.5, 3)},
		oneOf(r, nil, nil, []step{begin(crash, oldLeader), heal(crash, oldLeader), awaitUp(oldLeader)}),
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

// outlastedLeases pauses leaders for longer than a lease lasts. When one resumes, all its timers for leases have run out,
// although its successor has renewed them (Burrows, "The Chubby lock service", §2.9).
func outlastedLeases(r *rand.Rand) (steps []step) {
	for range 2 {
		steps = append(steps, begin(suspend, leader), outlastLease(r), awaitElection, heal(suspend, leader), wait(r, 1, 2))
	}
	return steps
}

// lateLeader delays what a leader sends, so that it arrives in the term of its successor. The successor is then taken
// away, so that all depends on what the followers have made of those messages (Raft §5.1).
func lateLeader(r *rand.Rand) []step {
	away := oneOf(r, cutAway, crash)
	return []step{
		begin(lagOut, oldLeader), awaitElection, begin(deafen, oldLeader), wait(r, 0.1, 1),
		heal(lagOut, oldLeader), wait(r, 0.3, 1),
		begin(away, leader), heal(deafen, oldLeader), awaitElection, awaitWrite,
	}
}

// lateAnswers delays what a leader hears, so that it repeats its requests. Then nothing more of it gets through, and it
// acts on old answers while it is replaced. The same happens to its successors (Raft §5.3, §5.5).
func lateAnswers(r *rand.Rand) (steps []step) {
	for range 2 + r.IntN(2) {
		lag := oneOf(r, slowIn, slowIn, lagIn)
		steps = append(steps,
			begin(lag, leader), wait(r, 0.1, 1), begin(mute, leader), awaitElection, awaitWrite,
			heal(lag, leader), heal(mute, leader), wait(r, 0.5, 1),
		)
	}
	return steps
}

// lostElection crashes the winner of an election and its voters before they hear from it. The voters return together
// with a node that has missed the election, so that only their disks know of it (Raft §5.2).
func lostElection(r *rand.Rand) []step {
	return []step{
		begin(slowDown, everyLink), wait(r, 0.1, 0.5), begin(crash, oldLeader),
		awaitElection, begin(crash, voters), begin(crash, leader),
		heal(crash, oldLeader), wait(r, 0.5, 0.9), heal(crash, voters), awaitUp(voters), awaitElection,
	}
}

// shortTerms takes away one leader after the other soon after its election, and lets the one before it return. The
// logs then end in entries of different terms, none of them committed (Raft §5.4.2, Figure 8).
func shortTerms(r *rand.Rand) []step {
	away := oneOf(r, cutAway, cutAway, crash, suspend)
	steps := append(maybe(r, begin(slowDown, everyLink), wait(r, 0.1, 0.5)), begin(away, leader))
	for range 2 + r.IntN(3) {
		steps = slices.Concat(
			steps, []step{awaitElection}, maybe(r, wait(r, 0.05, 1)), []step{begin(away, leader), heal(away, leader)},
		)
	}
	return append(steps, awaitElection)
}

// bareMajority lets the smallest majority commit, and then leaves the cluster to a majority that has as few nodes as
// possible in common with it. All depends on what those remember (Raft §5.4.1).
func bareMajority(r *rand.Rand) []step {
	away := oneOf(r, cutAway, crash)
	return []step{
		begin(away, laggards), awaitWrite, wait(r, 0.5, 2),
		begin(crash, pivot), begin(oneOf(r, cutAway, crash), leadersSide),
		heal(away, laggards), wait(r, 0.1, 1), heal(crash, pivot), awaitUp(pivot),
		awaitElection, awaitWrite, wait(r, 0.2, 1),
	}
}

// lateFollowers delays what a minority sends or hears until its timeouts have expired, so that it repeats requests that
// succeed. Meanwhile, another node may have to recall from a snapshot which requests it has seen (Raft §8).
func lateFollowers(r *rand.Rand) []step {
	return slices.Concat(
		[]step{begin(oneOf(r, lagIn, lagOut), laggards), awaitEffect},
		maybe(r, begin(checkpoint, pivot), heal(checkpoint, pivot), begin(crash, pivot), heal(crash, pivot), awaitUp(pivot)),
		[]step{wait(r, 3, 5)},
	)
}

// catchingUp lets a follower fall behind and serve while it catches up, which a crash may interrupt (Raft §7).
func catchingUp(r *rand.Rand) []step {
	away, hit := oneOf(r, cutAway, crash, suspend), oneOf(r, follower, leader)
	return slices.Concat(
		[]step{begin(away, follower), awaitWrite, wait(r, 1, 6)},
		maybe(r, begin(slowDown, everyLink)),
		[]step{heal(away, follower), awaitLogged(history.ToldSendsSnapshot, follower)},
		maybe(r, begin(crash, hit), heal(crash, hit)),
		[]step{wait(r, 1, 3)},
	)
}

// snapshotWhileServing cuts off followers until the leader has discarded the entries that they lack. Unlike nodes that
// restart, they install the snapshot under their clients' open watches and sessions (Raft §7).
func snapshotWhileServing(r *rand.Rand) []step {
	return []step{
		begin(cutAway, laggards), awaitBehind(laggards), heal(cutAway, laggards),
		awaitLogged(history.ToldSendsSnapshot, laggards), wait(r, 2, 4),
	}
}

// restarts crashes minorities again and again while the others serve, so that every crash interrupts work. The start
// of a node is the event that most failures in the field need (Yuan and others, OSDI 2014).
func restarts(r *rand.Rand) (steps []step) {
	for range 2 + r.IntN(3) {
		steps = append(steps, begin(crashInside, laggards), heal(crashInside, laggards), awaitUp(laggards), awaitLeader)
	}
	return steps
}

// blackouts crashes all nodes together under load, a few times. No survivor can then make up for what a node has
// failed to store (Alagappan and others, "Correlated Crash Vulnerabilities", OSDI 2016).
func blackouts(r *rand.Rand) (steps []step) {
	for range 2 + r.IntN(2) {
		steps = append(steps, begin(crashInside, all), heal(crashInside, all), awaitUp(all), awaitWrite, wait(r, 0.2, 1))
	}
	return steps
}

func oneOf[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }

// maybe returns the steps in one of two cases.
func maybe(r *rand.Rand, steps ...step) []step { return oneOf(r, steps, nil) }
