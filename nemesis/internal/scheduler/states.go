package scheduler

import (
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
	"github.com/sunder-dev/sunder/nemesis/internal/selector"
)

// The scenarios in this file prepare a state which load and single faults do not reach.

// strandedNewcomer starts a new member whose requests to join are refused for several seconds. A service's own code
// for joining then reaches the end of its retries. Built-in servers are given their members, and do not ask.
func strandedNewcomer(r *rand.Rand) []step {
	return []step{
		launch(replace, follower), awaitSettled(follower, longestJoin), begin(refuse, follower), awaitEffect,
		release(replace, follower), sleepFor(time.Duration(random.LogUniform(r, 5, 12) * float64(time.Second))),
		heal(refuse, follower), foreground(),
	}
}

// refusedLinks lets the connections of a leader or of followers be refused for longer than a held call and a lease.
// Whatever a member forwards or retries then fails at once, many times, until its limits are reached.
func refusedLinks(r *rand.Rand) []step {
	hit := random.OneOf(r, oldLeader, few)
	return []step{
		assignFew(0), begin(refuse, hit), awaitEffect, outlastLease(r), outlastHold, heal(refuse, hit), awaitWrite,
	}
}

// longTail gives a leader hundreds of entries that it cannot commit, and lets it lead again soon after it has stepped
// down. Mostly a successor has overwritten those entries by then. Otherwise no successor had a quorum, and the old
// leader begins its term with all of them to commit and apply (Raft §5.3, §5.4.2).
func longTail(r *rand.Rand) []step {
	steps := []step{
		slowLeader, awaitEffect, begin(cutAway, leadersSide), launch(backlog, oldLeader), rush(oldLeader),
		wait(r, 2, 4), heal(slowClock, oldLeader), awaitEffect, wait(r, 2, 3),
	}
	if r.IntN(3) == 0 {
		return slices.Concat([]step{begin(cutAway, laggards)}, steps,
			[]step{heal(cutAway, leadersSide), awaitWrite, wait(r, 1, 2), foreground()})
	}
	return append(steps, awaitElection, awaitWrite, heal(cutAway, leadersSide), awaitTerm(oldLeader),
		transfer(oldLeader), awaitHandOver, rush(oldLeader), awaitWrite, wait(r, 1, 2), foreground())
}

// changes says what the cluster can do during an absence.
type changes struct {
	snapshots bool // the log is short enough
	members   bool // the cluster is large enough to change them too
}

// absence changes every kind of replicated state while a minority is away, and compares the members when it is back.
// The load changes keys, leases and permissions. The minority catches up from the log or from a snapshot, and may then
// restart from what that has left on its disks (Raft §7).
func (a changes) absence(r *rand.Rand) []step {
	away := random.OneOf(r, cutAway, cutAway, crash, suspend)
	steps := []step{assignFew(0)}
	changesMembers := a.members && r.IntN(2) == 0
	if changesMembers {
		steps = []step{assignFew(1), assignOne(replaced, few, leader)}
	}
	// An alarm stops the writes. One ends at the beginning of the absence, and another begins at its end.
	steps = slices.Concat(steps, maybe(r, begin(alarm, leader), awaitEffect),
		[]step{begin(away, few), awaitEffect, heal(alarm, leader), awaitEffect, awaitWrite})
	if changesMembers { // a server may refuse the newcomer until the minority is back
		steps = append(steps, launch(replace, replaced), awaitSettled(replaced, longestJoin), release(replace, replaced),
			awaitSettled(replaced, longestStart))
	}
	if a.snapshots && r.IntN(3) > 0 {
		steps = append(steps, fillSegment(few), awaitTrimmed)
	}
	steps = slices.Concat(steps,
		maybe(r, once(begin(compact, leader), compact, leader)...), maybe(r, begin(alarm, leader), awaitEffect),
		[]step{heal(away, few), foreground(), awaitEffect, begin(idle, all), awaitRest()})
	return slices.Concat(steps, maybe(r, append(restart(few), awaitRest())...))
}

// crashAtRest restarts members of an idle cluster whose last entries change nothing. Under load, the next write would
// repair whatever such entries fail to store.
func crashAtRest(r *rand.Rand) []step {
	steps := []step{assignFew(0), begin(idle, all), awaitRest()}
	for _, a := range random.Shuffled(r, []action{compact, defragment, checkpoint, largeEntry, handOver})[:r.IntN(3)] {
		steps = append(append(steps, once(begin(a, leader), a, leader)...), awaitLeader, assignFew(0))
	}
	if r.IntN(4) > 0 {
		steps = append(steps, once(beginVariant(alarm, leader, "quota", "clear"), alarm, leader)...)
	}
	return slices.Concat(steps, []step{wait(r, 0.5, 3)}, restart(random.OneOf(r, few, all)), []step{awaitRest()})
}

// tornWrites cuts the power while members write to their disks, so that they must repair their logs (Pillai et al.,
// OSDI 2014).
func tornWrites(r *rand.Rand) (steps []step) {
	for range 2 + r.IntN(2) {
		hit := random.OneOf(r, few, few, leader, all)
		steps = append(steps, assignFew(0), beginVariant(crash, hit, "power", "mid-sync"))
		if hit == few { // a large record has many places to tear
			steps = append(steps, maybe(r, sleep(r, 0.1, 0.3), begin(largeEntry, leader))...)
		}
		steps = append(steps, healAll, awaitUp(hit), awaitService, awaitLeader)
	}
	return steps
}

// powerAfterSnapshot cuts a follower's power just after it has replaced its files with a snapshot. The clients pause,
// and the follower receives nothing more, because the sync of any append would make the new names durable too (Pillai
// et al., OSDI 2014). The leadership moves first, because a leader that has sent a snapshot may keep its log.
func powerAfterSnapshot(r *rand.Rand) []step {
	return append(trim(follower, transfer(pivot), awaitLaunched(handOver, leader))(r),
		foreground(), begin(idle, all), awaitEffect, heal(cutAway, follower), awaitInstalledPatiently,
		begin(deafen, follower), sleepFor(restTime), begin(powerOff, follower), heal(deafen, follower),
		heal(powerOff, follower), awaitUp(follower), awaitRest())
}

// errorsAmidOperations gives a member one error while it serves, and mostly while it does something else too. Only
// after the probe does it restart, from what its error handler has left on the disk.
func errorsAmidOperations(r *rand.Rand) []step {
	hit := random.OneOf(r, leader, follower)
	var before, meanwhile []step
	switch r.IntN(4) {
	case 0: // the load alone
	case 1: // the transfer of a snapshot, from or to the member
		before = trim(follower)(r)
		meanwhile = []step{heal(cutAway, follower), awaitLogged(history.StepInstalledSnapshot, follower)}
	default:
		before = maybe(r, begin(idle, all), awaitEffect)
		for _, a := range random.Shuffled(r, []action{compact, defragment, checkpoint, largeEntry})[:2] {
			meanwhile = append(meanwhile, once(begin(a, hit), a, hit)...)
		}
		meanwhile = append(meanwhile, heal(idle, all))
	}
	return slices.Concat(before, []step{launch(oneError, hit), sleep(r, 0.1, 0.3)}, meanwhile,
		[]step{foreground(), awaitEffect, wait(r, 1, 2), healAll, awaitUp(all), probe}, maybe(r, restart(hit)...))
}

// replacements replaces members several times, mostly while the clients are idle, so that no snapshot comes between
// the changes. A member that has seen them all replays them at a restart, and then leads (Ongaro's thesis 4.1).
func replacements(r *rand.Rand) []step {
	const previous = "previous"
	steps := []step{assignOne(witness, leader), assignOne(previous, witness), assignOne(replaced, witness, previous)}
	if r.IntN(4) > 0 {
		steps = append(steps, begin(idle, all), awaitRest())
	}
	swap := func(p *play, _ *rand.Rand, _ fault.View) (fault.Move, bool) {
		p.roles[replaced], p.roles[previous] = p.roles[previous], p.roles[replaced]
		return fault.Move{}, true
	}
	for range 3 + r.IntN(4)/3 {
		steps = slices.Concat(steps, once(begin(replace, replaced), replace, replaced), []step{swap})
	}
	return slices.Concat(steps, restart(witness),
		[]step{awaitRest(), heal(idle, all), reassignLeader, transfer(witness), awaitHandOver, foreground()})
}

// unheardPromotion removes the leader when a new member has just become a voter, and has not heard of that yet. The
// others need its vote (Ongaro's thesis 4.1).
func unheardPromotion(r *rand.Rand) []step {
	removeLeader := func(p *play, r *rand.Rand, v fault.View) (fault.Move, bool) {
		if _, joining := p.inBackground(replace, follower); joining { // some servers promote no member that lags
			return fault.Move{}, true
		}
		return begin(cutAway, leadersSide)(p, r, v)
	}
	return []step{
		launch(replace, follower), awaitSettled(follower, longestJoin), begin(slowIn, follower), awaitEffect,
		release(replace, follower), awaitSettled(follower, longestJoin),
		sleep(r, 0.1, 0.2), // the others must have heard of it
		removeLeader, heal(slowIn, follower), probe, healAll, foreground(),
	}
}

// staleLeaderAndNewcomer replaces a member while the leader is paused. The old leader then reaches the newcomer at the
// address of its predecessor, before the new leader does (Ongaro's thesis 4.2.3).
func staleLeaderAndNewcomer(r *rand.Rand) []step {
	return []step{
		begin(suspend, oldLeader), beginCut(oldLeader, func(of roles) []string { return of.without(followers, follower) }),
		launch(replace, follower), awaitElection, awaitSettled(follower, longestJoin),
		beginCut(follower, func(of roles) []string { return of[leader] }), awaitEffect,
		release(replace, follower), awaitSettled(follower, longestStart+time.Second),
		heal(suspend, oldLeader), wait(r, 2, 4), healAll, foreground(),
	}
}

// once returns the steps that begin a fault and heal it as soon as it has taken effect.
func once(start step, a action, role string) []step { return []step{start, heal(a, role), awaitEffect} }

// restart crashes the nodes of a role, and waits until they are back.
func restart(role string) []step { return append(once(begin(crash, role), crash, role), awaitUp(role)) }

// beginVariant is like begin, for a variant of a family that the action does not choose by itself.
func beginVariant(a action, role, family, variant string) step {
	return beginAs(a, role, func(p *play, r *rand.Rand, v fault.View) *fault.Fault {
		if !p.supports(v, family) {
			return nil
		}
		return p.Families[family].New(variant, strings.Join(p.roles[role], selector.Separator)).Next(r, v)
	})
}

// beginCut cuts the nodes of a role off from some others.
func beginCut(role string, from func(roles) []string) step {
	return beginAs(cutAway, role, func(p *play, _ *rand.Rand, _ fault.View) *fault.Fault {
		nodes := p.roles[role]
		links := selector.Between(nodes, selector.Without(from(p.roles), nodes))
		if len(links) == 0 {
			return nil
		}
		return &fault.Fault{Family: "partition", Nodes: nodes, Deeds: []fault.Action{{Kind: "cut", Links: links}}}
	})
}

// longestJoin is how long a step waits for a member to be removed, or to become a voter again.
const longestJoin = 5 * time.Second

// awaitSettled waits until the replacement of a role, which is in the background, is neither being injected nor healed.
func awaitSettled(role string, limit time.Duration) step {
	return func(p *play, _ *rand.Rand, v fault.View) (fault.Move, bool) {
		f, ok := p.inBackground(replace, role)
		left := p.began.Elapsed + limit - v.Elapsed
		if !ok || !f.Changing || left <= 0 {
			return fault.Move{}, true
		}
		return fault.Move{Wait: left}, false
	}
}

const (
	// restTime is enough for the harness to compare the members of an idle cluster.
	restTime = 400 * time.Millisecond
	// longestRest limits the wait for members that catch up, and for leases that expire.
	longestRest = 3 * time.Second
	// trickle is how many entries a server may append by itself in restTime.
	trickle = 8
)

// awaitRest waits until all members have stayed at about the same index for a while.
func awaitRest() step {
	var index uint64
	var since time.Duration
	return func(p *play, _ *rand.Rand, v fault.View) (fault.Move, bool) {
		since = max(since, p.began.Elapsed)
		for _, n := range v.Nodes {
			if s, ok := v.Statuses[n]; !ok || s.Applied > index+trickle || s.Applied+trickle < index {
				index = max(index, s.Applied)
				since = v.Elapsed
			}
		}
		return fault.Move{Wait: restTime / 4}, v.Elapsed >= min(since+restTime, p.began.Elapsed+longestRest)
	}
}
