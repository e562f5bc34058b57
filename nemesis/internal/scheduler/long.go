package scheduler

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
	"github.com/sunder-dev/sunder/nemesis/internal/selector"
)

// longFaults holds single faults for longer than the timeouts of clients and of forwarding, because a retry after such
// a timeout can repeat a write. Each begins on a cluster that serves, so that calls are in flight.
type longFaults struct {
	active  bool
	began   time.Duration
	hold    time.Duration
	writes  uint64 // the count of acknowledged writes when a fault was last active
	started bool
	spent   time.Duration // on all finished long faults
	plans   []longFault   // those that this round has left
}

// A longFault is an action on the leader or on a follower.
type longFault struct {
	action action
	leader bool
}

const (
	// Long faults last from minLong to maxLong, and take about longShare of a run.
	minLong, maxLong = target.LongFault + 5*time.Second, time.Minute
	longShare        = 0.4
	// longMargin is the least time for other faults before and after a long one.
	longMargin = 15 * time.Second
)

// begin reports whether a long fault is due, and then chooses its duration.
func (l *longFaults) begin(r *rand.Rand, v fault.View) bool {
	room := min(maxLong, v.Left-longMargin)
	if room < minLong || len(v.Nodes) < 2 || l.spent.Seconds() > longShare*(v.Elapsed-longMargin).Seconds() {
		return false
	}
	l.active, l.started, l.began, l.writes = true, false, v.Elapsed, v.Events[acknowledged]
	l.hold = minLong + time.Duration(r.Float64()*float64(room-minLong))
	return true
}

// next heals the other faults, waits for a write, and injects and heals the long fault. Then it returns true.
func (l *longFaults) next(c Catalogue, r *rand.Rand, v fault.View) (m fault.Move, over bool) {
	switch {
	case !l.started && len(v.Active) > 0:
		l.writes = v.Events[acknowledged]
		return healEverything(v), false
	case !l.started && v.Events[acknowledged] == l.writes && v.Elapsed < l.began+longMargin:
		return fault.Move{Wait: pollInterval}, false
	case !l.started:
		l.started, m.Start = true, l.choose(c, r, v)
		if m.Start != nil {
			m.Wait, m.Rush = pollInterval, forwarder(v, m.Start.Nodes)
			return m, false
		}
	case len(v.Active) > 0:
		if f := v.Active[0]; f.Changing || v.Elapsed < f.Since+l.hold {
			return fault.Move{Wait: max(pollInterval, f.Since+l.hold-v.Elapsed)}, false
		}
		return healEverything(v), false
	}
	l.active, l.spent = false, l.spent+max(l.hold, v.Elapsed-l.began)
	return m, true
}

// forwarder returns the node whose writes will wait for an answer during a long fault: a follower, preferably the one
// that the fault hits.
func forwarder(v fault.View, hit []string) string {
	return append(selector.Without(slices.Concat(hit, v.Up), v.Leaders), "")[0]
}

// choose returns the next fault of a round, or nil if the cluster allows none. A round begins with the two cuts that
// let a forwarded request arrive and lose its answer.
func (l *longFaults) choose(c Catalogue, r *rand.Rand, v fault.View) *fault.Fault {
	if len(l.plans) == 0 {
		l.plans = slices.Concat(
			random.Shuffled(r, []longFault{{deafen, false}, {mute, true}}),
			random.Shuffled(r, []longFault{{mute, false}, {deafen, true}, {cutAway, true}, {suspend, true}}))
	}
	for len(l.plans) > 0 {
		plan, family := l.plans[0], "partition"
		l.plans = l.plans[1:]
		if plan.action == suspend {
			family = "pause"
		}
		nodes := selector.Without(v.Up, v.Leaders)
		if plan.leader && len(v.Leaders) > 0 {
			nodes = v.Leaders[:1]
		}
		if len(nodes) > 0 && c.supports(v, family) {
			return plan.action.fault(c, r, v, []string{random.OneOf(r, nodes...)})
		}
	}
	return nil
}
