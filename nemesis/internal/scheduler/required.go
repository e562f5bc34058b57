package scheduler

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
)

// requiredFailovers are the scenarios that a run plays whatever its seed: those of [fault.View].Failovers, a power
// failure of all members, and then the partition of a follower, which shows stale reads that no fault on the leader
// does. The replacement of a member may come first. They interrupt an episode, but wait for the end of a scenario or of
// a forced snapshot unless time is getting short.
type requiredFailovers struct {
	planned bool
	pending []requiredFailover // the next one first
	current requiredFailover
	settled bool          // the current one needs no further attempt
	spent   time.Duration // on spoilt attempts
}

type requiredFailover struct {
	action action
	role   string // leader, follower, replaced or all
	due    time.Duration
}

const (
	// latestDue leaves the shortest run more than half of its time for the attempts.
	latestDue = history.FailoverTimeLimit * 2 / 5
	// minElectionWait allows for a busy machine, which does not get faster with a short election timeout.
	minElectionWait = 3 * time.Second
)

// plan chooses the order and the times, once.
func (q *requiredFailovers) plan(r *rand.Rand, v fault.View, replaces, losesPower bool) {
	if q.planned {
		return
	}
	q.planned = true

	latest := max(1, min(latestDue, v.Left-timeFor(len(v.Failovers), v)/2))
	if v.Defers { // they would otherwise take the time of the deferred triggers
		latest = max(1, latest/8)
	}
	if replaces { // it is short, and later restarts then begin from the changed members
		q.pending = append(q.pending, requiredFailover{replace, replaced, latest / 4})
	}
	actions := map[history.FailureKind]action{history.LeaderPartition: isolate, history.LeaderCrash: kill}
	for _, kind := range random.Shuffled(r, v.Failovers) {
		q.pending = append(q.pending, requiredFailover{actions[kind], leader, time.Duration(r.Int64N(int64(latest)))})
	}
	if losesPower {
		q.pending = append(q.pending, requiredFailover{powerOff, all, latest / 2})
	}
	if slices.Contains(v.Failovers, history.LeaderPartition) {
		q.pending = append(q.pending, requiredFailover{isolate, follower, latest})
	}
}

func (q *requiredFailovers) due(v fault.View) bool {
	return len(q.pending) > 0 && v.Elapsed >= q.pending[0].due
}

// urgent reports whether the next failover can no longer wait.
func (q *requiredFailovers) urgent(v fault.View) bool {
	return q.due(v) && v.Left < max(v.Elapsed, timeFor(len(q.pending), v))
}

// timeFor returns the time that some failovers take if each needs a second attempt.
func timeFor(failovers int, v fault.View) time.Duration {
	return time.Duration(failovers) * 2 * patience * electionTimeout(v)
}

// attempt returns the next scenario.
func (q *requiredFailovers) attempt(v fault.View) scenario {
	q.current = q.pending[0]
	q.pending = q.pending[1:]
	q.settled = false

	switch q.current.role {
	case leader:
		return q.failover
	case replaced:
		q.settled = true // it fails only if another is unfinished or the removal has no effect, which no retry cures
		return replacement
	case all:
		return q.powerFailure
	}
	return func(r *rand.Rand) []step {
		steps := []step{
			awaitAgreement, awaitLeader, chooseNextLeader, begin(isolate, follower), awaitEffect, q.settle,
			rush(leader), awaitWrite, awaitReads,
		}
		if v.Adapt && trimsLog(v) {
			return append(steps, leadFromSnapshot(r, isolate)...)
		}
		return append(steps, probe)
	}
}

// replacement replaces a follower, because the leader may be the only voter. The others commit a write without it.
func replacement(*rand.Rand) []step {
	return []step{assignOne(replaced, leader), begin(replace, replaced), awaitEffect, awaitWrite}
}

// powerFailure cuts the power of all members just after a write. Only then is no member left that could supply what the
// others have acknowledged without a sync.
func (q *requiredFailovers) powerFailure(*rand.Rand) []step {
	return []step{
		rush(leader), awaitWrite, begin(powerOff, all), awaitEffect, q.settle, heal(powerOff, all), awaitUp(all),
		awaitService,
	}
}

// settle abandons the attempt if its fault had no effect.
func (q *requiredFailovers) settle(p *play, _ *rand.Rand, v fault.View) (fault.Move, bool) {
	q.settled = len(v.Active) > 0 && !v.Active[0].Unconfirmed
	if !q.settled {
		p.abandon(v)
	}
	return fault.Move{}, true
}

// failover hits a steady leader amid a rush of writes. The fault lasts until its successor has served and the survivors
// have been probed.
func (q *requiredFailovers) failover(r *rand.Rand) []step {
	return []step{
		awaitAgreement, awaitLeader, rush(leader), awaitWrite,
		awaitLeader, begin(q.current.action, leader), awaitEffect, q.awaitSuccessor,
		rush(leader), awaitWrite, wait(r, 0.5, 1.5), probe,
	}
}

// finish ends an attempt. A spoilt one is repeated, unless such attempts have already taken half of the run.
func (q *requiredFailovers) finish(v fault.View, elapsed time.Duration) {
	if q.settled {
		return
	}
	q.spent += elapsed
	if q.spent < (v.Elapsed+v.Left)/2 {
		q.pending = append(q.pending, q.current)
	}
}

// awaitSuccessor waits until another member leads. It abandons the attempt if the fault had no effect, or on timeout.
func (q *requiredFailovers) awaitSuccessor(p *play, _ *rand.Rand, v fault.View) (fault.Move, bool) {
	if len(v.Active) == 0 || v.Active[0].Unconfirmed {
		p.abandon(v)
		return fault.Move{}, true
	}
	if p.leaderless { // the node may lead all the same, so the others get time for an election
		q.settled = true
		left := p.left(v, 2)
		return fault.Move{Wait: left}, left <= 0
	}

	for _, node := range v.Leaders {
		if node != p.roles[oldLeader][0] && v.Statuses[node].Term >= p.firstTerm {
			p.roles[leader] = []string{node}
			q.settled = true
			return fault.Move{}, true
		}
	}

	limit := max(2*patience*electionTimeout(v), minElectionWait)
	if v.Adapt {
		limit = min(limit, (v.Elapsed+v.Left)/5)
	}
	if v.Elapsed < p.began.Elapsed+limit {
		return fault.Move{Wait: probeInterval}, false
	}
	q.settled = v.Adapt // an unknown system may never replace its leader
	p.abandon(v)
	return fault.Move{}, true
}

// awaitAgreement waits until one node leads and no other is in a later term, which would soon depose it.
func awaitAgreement(p *play, _ *rand.Rand, v fault.View) (fault.Move, bool) {
	ahead := func(node string) bool { return v.Statuses[node].Term > v.Statuses[v.Leaders[0]].Term }
	agreed := len(v.Leaders) == 1 && !slices.ContainsFunc(v.Nodes, ahead)
	return fault.Move{Wait: probeInterval}, agreed || p.leaderless || p.left(v, patience/2) <= 0
}

// rush makes most clients write at the node of a role, even those that the load leaves idle.
func rush(role string) step {
	return func(p *play, _ *rand.Rand, _ fault.View) (fault.Move, bool) {
		return fault.Move{Rush: p.roles[role][0]}, true
	}
}
