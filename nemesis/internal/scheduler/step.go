package scheduler

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
)

// A step is one stage of a scenario. It is called repeatedly for moves until it reports that it is done.
type step func(p *play, r *rand.Rand, v fault.View) (m fault.Move, done bool)

// play is a scenario in progress.
type play struct {
	Catalogue
	steps     []step      // the remaining steps
	began     *fault.View // the view when steps[0] began, or nil before that
	roles     roles
	firstTerm uint64             // the leader's term when the roles were assigned
	term      uint64             // the term of the last election that a step waited for
	faults    map[faultKey][]int // the IDs of the active faults, oldest first
	starting  *faultKey          // the fault that the last move started; its ID appears in the next view
	receiver  string             // the node to which a leader was last asked to hand over
	// Steps do not see the faults in the background, so they neither wait for those nor avoid them.
	background map[faultKey]bool
	hidden     []fault.Active // the faults in the background, as of the current view
	// leaderless says that a random node stands in for the leader, and that steps do not wait for elections.
	leaderless bool
	// brisk says that it begins without a pause. A search needs many plays more than it needs load in between.
	brisk bool
}

// A faultKey identifies a scenario's fault by its action and the role that it hits.
type faultKey struct {
	action action
	role   string
}

// newPlay starts a scenario. All faults are healed before and after its steps, and then the members are probed.
func newPlay(c Catalogue, r *rand.Rand, s scenario) *play {
	rest := wait(r, 0.5, 2)
	pause := func(p *play, r *rand.Rand, v fault.View) (fault.Move, bool) {
		if p.brisk {
			return fault.Move{}, true
		}
		return rest(p, r, v)
	}
	return &play{
		Catalogue: c, faults: map[faultKey][]int{}, background: map[faultKey]bool{},
		steps: slices.Concat(
			[]step{healAll, awaitUp(all), awaitService, pause, awaitLeader}, s(r), []step{healAll, probe}),
	}
}

// next returns the next move, or reports that the play is over.
func (p *play) next(r *rand.Rand, v fault.View) (m fault.Move, over bool) {
	if p.starting != nil {
		p.faults[*p.starting] = append(p.faults[*p.starting], v.Active[len(v.Active)-1].ID)
		p.starting = nil
	}
	active := v.Active
	for len(p.steps) > 0 {
		v.Active, p.hidden = p.split(active)
		if p.began == nil {
			p.began = new(v)
		}
		m, done := p.steps[0](p, r, v)
		if done {
			p.steps, p.began = p.steps[1:], nil
		}
		if !done || m.Start != nil || len(m.Heal) > 0 || m.Rush != "" || len(m.Probe) > 0 {
			m.Wait = max(m.Wait, time.Millisecond)
			return m, false
		}
	}
	return m, true
}

// isUnderway reports whether a play, which may be nil, has injected a fault and has moves left.
func (p *play) isUnderway() bool {
	return p != nil && len(p.steps) > 0 && (p.starting != nil || len(p.faults) > 0)
}

// abandon drops the steps after the current one. If an election is overdue, a heal would hide why, so the faults of a
// minority are kept until the others have been probed.
func (p *play) abandon(v fault.View) {
	p.steps = []step{p.steps[0], healAll, probe}
	if v.MajorityServes {
		p.steps = slices.Insert(p.steps, 1, foreground(), keepMinority(false))
	}
}

// left returns the time until the current step has lasted the given number of election timeouts.
func (p *play) left(v fault.View, timeouts float64) time.Duration {
	return p.began.Elapsed + time.Duration(timeouts*float64(electionTimeout(v))) - v.Elapsed
}

// changing reports whether a fault is being injected or healed. The harness calls the scheduler again after that.
func changing(v fault.View) bool {
	return slices.ContainsFunc(v.Active, func(f fault.Active) bool { return f.Changing })
}

// begin starts a fault without waiting for its confirmation. It skips a fault that is impossible or unobservable.
func begin(a action, role string) step {
	return beginAs(a, role, func(p *play, r *rand.Rand, v fault.View) *fault.Fault {
		return a.fault(p.Catalogue, r, v, p.roles[role])
	})
}

// beginAs is like begin, for a special form of the action's fault.
func beginAs(a action, role string, choose func(*play, *rand.Rand, fault.View) *fault.Fault) step {
	return func(p *play, r *rand.Rand, v fault.View) (fault.Move, bool) {
		f := choose(p, r, v)
		if f == nil || !p.supports(v, f.Family) || p.races(v, f) || !p.observable(v, f) {
			return fault.Move{Wait: pollInterval}, !changing(v)
		}
		f.Selector, p.starting = role, &faultKey{a, role}
		if p.leaderless {
			f.Selector = withoutLeader(role)
		}
		return fault.Move{Start: f}, true
	}
}

// heal waits until no fault is changing. It then heals the oldest fault that begin started with the same arguments, if
// any.
func heal(a action, role string) step {
	return func(p *play, _ *rand.Rand, v fault.View) (fault.Move, bool) {
		healed := func(id int) bool { // by healAll
			return !slices.ContainsFunc(slices.Concat(v.Active, p.hidden), func(f fault.Active) bool { return f.ID == id })
		}
		ids := slices.DeleteFunc(slices.Clone(p.faults[faultKey{a, role}]), healed)
		if len(ids) == 0 {
			return fault.Move{}, true
		}
		if changing(v) || !slices.Contains(healable(v), ids[0]) {
			return fault.Move{Wait: minHold}, false
		}
		p.faults[faultKey{a, role}] = ids[1:]
		return fault.Move{Heal: ids[:1]}, true
	}
}

// healAll is done when no fault is left.
func healAll(_ *play, _ *rand.Rand, v fault.View) (fault.Move, bool) {
	return fault.Move{Heal: healable(v), Wait: minHold}, len(v.Active) == 0
}

// healable returns the IDs of the faults that have been active for long enough to count.
func healable(v fault.View) (ids []int) {
	for _, f := range v.Active {
		if !f.Changing && v.Elapsed >= f.Since+minHold {
			ids = append(ids, f.ID)
		}
	}
	return ids
}

// wait waits for between low and high election timeouts, and until all injections and heals have taken effect.
func wait(r *rand.Rand, low, high float64) step {
	timeouts := random.LogUniform(r, low, high)
	return func(p *play, r *rand.Rand, v fault.View) (fault.Move, bool) {
		if left := p.left(v, timeouts); left > 0 {
			return fault.Move{Wait: left}, false
		}
		return awaitEffect(p, r, v)
	}
}

// sleep is like wait, but does not wait for injections and heals.
func sleep(r *rand.Rand, low, high float64) step {
	timeouts := random.LogUniform(r, low, high)
	return func(p *play, _ *rand.Rand, v fault.View) (fault.Move, bool) {
		left := p.left(v, timeouts)
		return fault.Move{Wait: left}, left <= 0
	}
}

// sleepFor waits for a time that does not depend on the cluster's timeouts.
func sleepFor(d time.Duration) step {
	return func(p *play, _ *rand.Rand, v fault.View) (fault.Move, bool) {
		left := p.began.Elapsed + d - v.Elapsed
		return fault.Move{Wait: left}, left <= 0
	}
}

// outlastLease waits a little longer than the workload's leases last.
func outlastLease(r *rand.Rand) step {
	leases := 1.1 + 0.4*r.Float64()
	return func(p *play, _ *rand.Rand, v fault.View) (fault.Move, bool) {
		left := p.began.Elapsed + time.Duration(leases*float64(v.Lease)) - v.Elapsed
		return fault.Move{Wait: left}, left <= 0
	}
}

// outlastHold waits until a member that was cut off has missed its leader, and has given up the calls that it then held
// or forwarded. That takes etcd 7 s and Consul up to 14 s, on their own clocks and with their default settings.
func outlastHold(p *play, r *rand.Rand, v fault.View) (fault.Move, bool) {
	const hold = 14 * time.Second
	return sleepFor(2*electionTimeout(v)+hold/time.Duration(max(1, v.Speed)))(p, r, v)
}

// inFlight bounds the entries that a leader may have written to a cut link. They arrive when the link is healed.
const inFlight = 1000

// awaitBehind waits until the nodes of a role need a snapshot to catch up, but no longer than [maxStarved].
func awaitBehind(role string) step {
	return func(p *play, _ *rand.Rand, v fault.View) (fault.Move, bool) {
		near := slices.ContainsFunc(p.roles[role], func(n string) bool { return behind(v, n) <= v.LogKept+inFlight })
		return fault.Move{Wait: pollInterval}, !near || v.Elapsed >= p.began.Elapsed+maxStarved
	}
}

// batch exceeds the number of entries that common implementations put into one message, if they limit it.
const batch = 128

// awaitLag waits until the nodes of a role are a batch of entries behind, or for a few election timeouts.
func awaitLag(role string) step {
	return func(p *play, _ *rand.Rand, v fault.View) (fault.Move, bool) {
		near := slices.ContainsFunc(p.roles[role], func(n string) bool { return behind(v, n) < batch })
		return fault.Move{Wait: electionTimeout(v) / 2}, !changing(v) && (!near || p.left(v, patience/2) <= 0)
	}
}

// awaitEffect waits until all injections and heals have taken effect. Confirming a delay takes as long as the delay.
func awaitEffect(_ *play, _ *rand.Rand, v fault.View) (fault.Move, bool) {
	return fault.Move{Wait: pollInterval}, !changing(v)
}

// patience is how many election timeouts a step waits for the cluster: enough for a split vote and a second try.
const patience = 8

// awaitCount waits for the next occurrence of an event, for at most the given number of election timeouts.
func (p *play) awaitCount(v fault.View, event fault.Trigger, timeouts float64) (fault.Move, bool) {
	left := p.left(v, timeouts)
	return fault.Move{Wait: left, Until: []fault.Trigger{event}}, left <= 0 || v.Events[event] > p.began.Events[event]
}

// awaitWrite waits until a write is acknowledged. The load may be idle, so the scenario continues after a timeout.
func awaitWrite(p *play, _ *rand.Rand, v fault.View) (fault.Move, bool) {
	return p.awaitCount(v, fault.Trigger{Event: fault.WriteAcknowledged}, patience)
}

// longestRecovery is how long a system of unknown speed may take to accept writes after its faults are healed.
const longestRecovery = 30 * time.Second

// awaitService is like awaitWrite, for a cluster without faults. The failover time of an adaptive target says nothing
// about how long its members take to start, so it gets more time.
func awaitService(p *play, r *rand.Rand, v fault.View) (fault.Move, bool) {
	if !v.Adapt {
		return awaitWrite(p, r, v)
	}
	return p.awaitCount(v, acknowledged, max(patience, float64(longestRecovery)/float64(electionTimeout(v))))
}

// awaitMessage waits until a node sends a message of the protocol, or for as long as an election may take.
func awaitMessage(event fault.Event) step {
	return func(p *play, _ *rand.Rand, v fault.View) (fault.Move, bool) {
		return p.awaitCount(v, fault.Trigger{Event: event}, patience/2)
	}
}

// awaitLogged waits briefly for a node to log a protocol event, which may never happen. The timeout starts when the
// nodes of the role respond, but an earlier event counts too.
func awaitLogged(what, role string) step {
	return func(p *play, r *rand.Rand, v fault.View) (fault.Move, bool) {
		event := fault.Trigger{Event: fault.Logged, What: what}
		if v.Events[event] > p.began.Events[event] {
			return fault.Move{}, true
		}
		m, running := awaitUp(role)(p, r, v)
		if running {
			rest := func(p *play, _ *rand.Rand, v fault.View) (fault.Move, bool) { return p.awaitCount(v, event, 2) }
			p.steps = slices.Insert(p.steps, 1, rest)
		}
		m.Until = []fault.Trigger{event}
		return m, running
	}
}

// longestStart is how long a step waits for nodes to start. Some servers do not answer until they reach a majority.
const longestStart = 2 * time.Second

// awaitUp waits until the nodes of a role answer. A crash counts as healed once the process exists, but its start may
// take several election timeouts.
func awaitUp(role string) step {
	return func(p *play, _ *rand.Rand, v fault.View) (fault.Move, bool) {
		nodes := p.roles[role]
		if role == all {
			nodes = v.Nodes
		}
		silent := slices.ContainsFunc(nodes, func(n string) bool { _, ok := v.Statuses[n]; return !ok })
		return fault.Move{Wait: minHold}, !changing(v) && (!silent || v.Elapsed >= p.began.Elapsed+longestStart)
	}
}

// awaitLeader waits until there is a leader, and assigns the roles.
func awaitLeader(p *play, r *rand.Rand, v fault.View) (fault.Move, bool) {
	if p.leaderless {
		v.Leaders = []string{random.OneOf(r, v.Nodes...)}
	} else if len(v.Leaders) == 0 || len(v.Nodes) < minNodes && !alone(v) {
		return p.awaitRoles(v)
	}
	p.roles = assignRoles(r, v)
	p.firstTerm = v.Statuses[v.Leaders[0]].Term
	return fault.Move{}, true
}

// awaitElection waits for a different leader whose term, if the protocol has terms, is not older than the last.
func awaitElection(p *play, _ *rand.Rand, v fault.View) (fault.Move, bool) {
	if p.leaderless {
		return fault.Move{}, true
	}
	if len(v.Leaders) == 0 || v.Leaders[0] == p.roles[leader][0] || v.Statuses[v.Leaders[0]].Term < p.term {
		return p.awaitRoles(v)
	}
	p.roles[leader] = v.Leaders[:1]
	p.term = v.Statuses[v.Leaders[0]].Term
	return fault.Move{}, true
}

// awaitTerm waits until the nodes of a role report the term of the last election, which they may be unable to do.
func awaitTerm(role string) step {
	return func(p *play, _ *rand.Rand, v fault.View) (fault.Move, bool) {
		unaware := slices.ContainsFunc(p.roles[role], func(n string) bool { return v.Statuses[n].Term < p.term })
		left := p.left(v, patience/2)
		return fault.Move{Wait: left, Until: []fault.Trigger{{Event: fault.RoleChanged}}}, !unaware || left <= 0
	}
}

// awaitRoles waits for a change of leadership. On timeout, it drops the rest of the scenario.
func (p *play) awaitRoles(v fault.View) (fault.Move, bool) {
	left := p.left(v, patience)
	if left <= 0 {
		p.abandon(v)
	}
	news := []fault.Trigger{{Event: fault.LeaderElected}, {Event: fault.RoleChanged}}
	return fault.Move{Wait: left, Until: news}, left <= 0
}
