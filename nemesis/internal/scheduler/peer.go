package scheduler

import (
	"encoding/json"
	"math/rand/v2"
	"slices"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
	"github.com/sunder-dev/sunder/nemesis/internal/selector"
)

// An operation that involves a second member rarely fails while that peer is healthy, so its handling of failures never
// runs. This file gives it a peer that is stalled or cut off.

// withImpairedPeers adds the variants of the operations that have a peer.
func withImpairedPeers(healthy []operation) (all []operation) {
	for _, op := range healthy {
		all = append(all, op)
		if op.impaired == nil {
			continue
		}
		stalled, cutOff := op.impaired(op, hang), op.impaired(op, cutAway)
		stalled.name += "/stalled"
		cutOff.name += "/cut-off"
		all = append(all, stalled, cutOff)
	}
	return all
}

// beforehand impairs the peer before the operation begins, and lets it miss a write.
func beforehand(op operation, by action) operation {
	op.prepare = fixed(begin(by, peer), awaitEffect, awaitMissedWrite)
	op.writes = true
	op.quick = false
	return op
}

// awaitMissedWrite is like awaitWrite, but brief, because the remaining members may be no quorum.
func awaitMissedWrite(p *play, _ *rand.Rand, v fault.View) (fault.Move, bool) {
	return p.awaitCount(v, acknowledged, 0.5)
}

// midway impairs the peer while the operation is held, because it would not begin otherwise. The steps come first.
func midway(steps ...step) func(operation, action) operation {
	return func(op operation, by action) operation {
		if by == hang { // a disk is seen to stall only when it is used, and the peer is waiting
			by = suspend
		}
		cause := op.cause
		op.cause = func(r *rand.Rand) []step {
			return append(cause(r), ifCaught(slices.Concat(steps, []step{begin(by, peer), whileHeld(wait(r, 1, 3))})))
		}
		op.onlyFirst = true
		return op
	}
}

// castSender makes the leader the peer.
func castSender(p *play, _ *rand.Rand, v fault.View) (fault.Move, bool) {
	if sender := selector.Without(v.Leaders, p.roles[subject]); len(sender) > 0 {
		p.roles[peer] = sender[:1]
	}
	return fault.Move{}, true
}

// transfer asks the leader, in the background, to hand over to the node of a role.
func transfer(to string) step {
	return func(p *play, r *rand.Rand, v fault.View) (fault.Move, bool) {
		receiver := selector.Without(p.roles[to], p.roles[leader])
		if len(receiver) == 0 {
			return fault.Move{}, true
		}
		if receiver[0] == p.receiver && slices.Contains(v.Avoid, target.RepeatedTransfers) {
			return fault.Move{}, true
		}

		m, done := launch(handOver, leader)(p, r, v)
		if m.Start != nil {
			p.receiver = receiver[0]
			m.Start.Deeds[0].With, _ = json.Marshal(map[string]string{"to": receiver[0]}) // strings always marshal
		}
		return m, done
	}
}

// failedHandOvers asks a leader to hand over to a follower that cannot take over. The leader must then serve again by
// itself (Ongaro's thesis 3.10), so nothing is done to it afterwards.
func failedHandOvers(r *rand.Rand) []step {
	return handOversToImpaired(r, random.OneOf(r, hang, cutAway), 1+r.IntN(3))
}

// handOversToImpaired applies an action to a follower, and requests some transfers to it.
func handOversToImpaired(r *rand.Rand, by action, transfers int) []step {
	steps := []step{begin(by, follower), awaitEffect, awaitWrite}
	for range transfers {
		steps = append(steps, transfer(follower), awaitLaunched(handOver, leader), sleep(r, 0.1, 1))
	}
	return append(steps, healAll, foreground())
}
