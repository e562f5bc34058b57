package nemesis

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness"
)

// A step is a part of a scenario. It is asked for moves until it is done.
type step func(p *play, r *rand.Rand, v harness.View) (m harness.Move, done bool)

// play is a scenario in progress.
type play struct {
	families Families
	steps    []step        // that are left
	began    *harness.View // of the first of them; nil if it has not begun
	roles    roles
	term     uint64         // of the last election that a step has waited for
	faults   map[blow][]int // the ids of those in force, the oldest first
	starting *blow          // that the last move has started: its id is in the next view
}

// blow is what a fault of a scenario does, and to which role.
type blow struct {
	action action
	role   string
}

// newPlay returns the play of a scenario, which heals all faults before and after its steps.
func newPlay(families Families, r *rand.Rand, s scenario) *play {
	return &play{
		families: families, faults: map[blow][]int{},
		steps: slices.Concat([]step{healAll, awaitUp(all), awaitWrite, wait(r, 0.5, 2), awaitLeader}, s(r), []step{healAll}),
	}
}

// next returns the next move, or reports that the play is over.
func (p *play) next(r *rand.Rand, v harness.View) (m harness.Move, over bool) {
	if p.starting != nil {
		p.faults[*p.starting] = append(p.faults[*p.starting], v.Standing[len(v.Standing)-1].ID)
		p.starting = nil
	}
	for len(p.steps) > 0 {
		if p.began == nil {
			p.began = &v
		}
		m, done := p.steps[0](p, r, v)
		if done {
			p.steps, p.began = p.steps[1:], nil
		}
		if !done || m.Start != nil || len(m.Heal) > 0 {
			m.Wait = max(m.Wait, time.Millisecond)
			return m, false
		}
	}
	return m, true
}

// left returns how much is left of a number of election timeouts since the step began.
func (p *play) left(v harness.View, timeouts float64) time.Duration {
	return p.began.Elapsed + time.Duration(timeouts*float64(electionOf(v))) - v.Elapsed
}

// changing reports whether a fault is being injected or healed. A director is asked again when that is over.
func changing(v harness.View) bool {
	return slices.ContainsFunc(v.Standing, func(f harness.Standing) bool { return f.Changing })
}

// begin starts a fault, and does not wait until it is confirmed. A fault that cannot be made or seen is left out.
func begin(a action, role string) step {
	return func(p *play, r *rand.Rand, v harness.View) (harness.Move, bool) {
		f := a.fault(p.families, r, v, p.roles[role])
		if f == nil || !p.families.able(v, f.Family) || inTheWay(v, f) || !noticeable(v, f) {
			return harness.Move{Wait: lookAgain}, !changing(v)
		}
		f.Aim, p.starting = role, &blow{a, role}
		return harness.Move{Start: f}, true
	}
}

// heal heals the oldest fault that was begun with the same arguments, if there is one, once all others are in force.
func heal(a action, role string) step {
	return func(p *play, _ *rand.Rand, v harness.View) (harness.Move, bool) {
		ids := p.faults[blow{a, role}]
		if len(ids) == 0 {
			return harness.Move{}, true
		}
		if changing(v) || !slices.Contains(healable(v), ids[0]) {
			return harness.Move{Wait: leastHold}, false
		}
		p.faults[blow{a, role}] = ids[1:]
		return harness.Move{Heal: ids[:1]}, true
	}
}

// healAll is done when no fault is left.
func healAll(_ *play, _ *rand.Rand, v harness.View) (harness.Move, bool) {
	return harness.Move{Heal: healable(v), Wait: leastHold}, len(v.Standing) == 0
}

// healable returns the ids of the faults that have been in force for long enough to count.
func healable(v harness.View) (ids []int) {
	for _, f := range v.Standing {
		if !f.Changing && v.Elapsed >= f.Since+leastHold {
			ids = append(ids, f.ID)
		}
	}
	return ids
}

// wait waits for low to high election timeouts, and until all that was begun or healed has taken effect.
func wait(r *rand.Rand, low, high float64) step {
	timeouts := logUniform(r, low, high)
	return func(p *play, r *rand.Rand, v harness.View) (harness.Move, bool) {
		if left := p.left(v, timeouts); left > 0 {
			return harness.Move{Wait: left}, false
		}
		return awaitEffect(p, r, v)
	}
}

// outlastLease waits a little longer than the workload's leases last.
func outlastLease(r *rand.Rand) step {
	leases := 1.1 + 0.4*r.Float64()
	return func(p *play, _ *rand.Rand, v harness.View) (harness.Move, bool) {
		left := p.began.Elapsed + time.Duration(leases*float64(v.Lease)) - v.Elapsed
		return harness.Move{Wait: left}, left <= 0
	}
}

// inFlight is how many entries a leader may have written to a link that is cut. They arrive when it is healed.
const inFlight = 1000

// awaitBehind waits until the nodes of a role need a snapshot to catch up, but no longer than [mostStarved].
func awaitBehind(role string) step {
	return func(p *play, _ *rand.Rand, v harness.View) (harness.Move, bool) {
		near := slices.ContainsFunc(p.roles[role], func(n string) bool { return behind(v, n) <= v.LogKept+inFlight })
		return harness.Move{Wait: lookAgain}, !near || v.Elapsed >= p.began.Elapsed+mostStarved
	}
}

// awaitEffect waits until all that was begun or healed has taken effect. For a delay, that takes the delay.
func awaitEffect(_ *play, _ *rand.Rand, v harness.View) (harness.Move, bool) {
	return harness.Move{Wait: lookAgain}, !changing(v)
}

// patience is how many election timeouts a step waits for the cluster: enough for a split vote and a second try.
const patience = 8

// awaitCount waits until an event has happened once more, or for some election timeouts.
func (p *play) awaitCount(v harness.View, event harness.Trigger, timeouts float64) (harness.Move, bool) {
	left := p.left(v, timeouts)
	return harness.Move{Wait: left, Until: []harness.Trigger{event}}, left <= 0 || v.Events[event] > p.began.Events[event]
}

// awaitWrite waits until a write is acknowledged. The load may be idle, so the scenario continues without one, too.
func awaitWrite(p *play, _ *rand.Rand, v harness.View) (harness.Move, bool) {
	return p.awaitCount(v, harness.Trigger{Event: harness.WriteAcknowledged}, patience)
}

// awaitLogged waits briefly for a step of the protocol, which the cluster may neither need nor log. The time counts
// from when the nodes of a role answer, but the step may come before that.
func awaitLogged(what, role string) step {
	return func(p *play, r *rand.Rand, v harness.View) (harness.Move, bool) {
		event := harness.Trigger{Event: harness.Logged, What: what}
		if v.Events[event] > p.began.Events[event] {
			return harness.Move{}, true
		}
		m, up := awaitUp(role)(p, r, v)
		if up {
			rest := func(p *play, _ *rand.Rand, v harness.View) (harness.Move, bool) { return p.awaitCount(v, event, 2) }
			p.steps = slices.Insert(p.steps, 1, rest)
		}
		m.Until = []harness.Trigger{event}
		return m, up
	}
}

// longestStart is how long a step waits for nodes to start. Some servers do not answer until they reach a majority.
const longestStart = 2 * time.Second

// awaitUp waits until the nodes of a role answer. A crash counts as healed once the process exists, but its start may
// take several election timeouts.
func awaitUp(role string) step {
	return func(p *play, _ *rand.Rand, v harness.View) (harness.Move, bool) {
		nodes := p.roles[role]
		if role == all {
			nodes = v.Nodes
		}
		silent := slices.ContainsFunc(nodes, func(n string) bool { _, ok := v.Statuses[n]; return !ok })
		return harness.Move{Wait: leastHold}, !changing(v) && (!silent || v.Elapsed >= p.began.Elapsed+longestStart)
	}
}

// awaitLeader waits until a node leads, and deals the roles.
func awaitLeader(p *play, r *rand.Rand, v harness.View) (harness.Move, bool) {
	if len(v.Leaders) == 0 || len(v.Nodes) < leastNodes {
		return p.awaitRoles(v)
	}
	p.roles = dealRoles(r, v)
	return harness.Move{}, true
}

// awaitElection waits until another node leads than the last one, and in a later term if there are terms.
func awaitElection(p *play, _ *rand.Rand, v harness.View) (harness.Move, bool) {
	if len(v.Leaders) == 0 || v.Leaders[0] == p.roles[leader][0] || v.Statuses[v.Leaders[0]].Term < p.term {
		return p.awaitRoles(v)
	}
	p.roles.elect(v)
	p.term = v.Statuses[v.Leaders[0]].Term
	return harness.Move{}, true
}

// awaitRoles waits for news of who leads. If patience runs out, the rest of the scenario is dropped.
func (p *play) awaitRoles(v harness.View) (harness.Move, bool) {
	left := p.left(v, patience)
	if left <= 0 {
		p.steps = []step{p.steps[0], healAll}
	}
	news := []harness.Trigger{{Event: harness.LeaderElected}, {Event: harness.RoleChanged}}
	return harness.Move{Wait: left, Until: news}, left <= 0
}
