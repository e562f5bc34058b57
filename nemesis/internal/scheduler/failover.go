package scheduler

import (
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/nemesis/internal/selector"
)

// A failoverProbe measures the failover time by isolating the leader until another node leads. If the target does not
// tell who leads, it isolates one node after another until writes stop, and measures until they resume.
type failoverProbe struct {
	elapsed  time.Duration // 0 if no failover was seen
	done     bool
	deadline time.Duration
	tried    int    // how many nodes were isolated
	node     string // the isolated node, until its fault is to be healed
	writes   uint64 // the count of acknowledged writes after the grace period
	counted  bool
}

const (
	// maxFailover is the longest failover that is waited for. A run spends at most a fifth of its time on this.
	maxFailover = 45 * time.Second
	// writeGrace is the time in which writes that were committed before a cut are still acknowledged.
	writeGrace = 100 * time.Millisecond
	// probeInterval is the resolution of the measurement.
	probeInterval = 20 * time.Millisecond
)

// next returns the next move, or true once the measurement is over and its faults are healed.
func (p *failoverProbe) next(c Catalogue, v fault.View) (m fault.Move, over bool) {
	if p.done {
		return m, true
	}
	if p.deadline == 0 {
		p.deadline = v.Elapsed + min(maxFailover, v.Left/5)
	}
	knowsLeaders, wait := slices.Contains(v.Can, capability.Leader), fault.Move{Wait: probeInterval}
	switch {
	case len(v.Active) > 0:
		if f := v.Active[0]; f.Changing || p.node != "" && v.Elapsed < p.deadline && !p.serves(v, knowsLeaders, f.Since) {
			return wait, false
		}
		p.node = ""
		return healEverything(v), false
	case p.elapsed > 0 || v.Elapsed >= p.deadline || p.tried == len(v.Nodes) || knowsLeaders && p.tried > 0 ||
		len(v.Nodes) < minNodes || !c.supports(v, "partition"):
		p.done = true
		return m, true
	case knowsLeaders && len(v.Leaders) == 0:
		return wait, false
	case knowsLeaders:
		p.node = v.Leaders[0]
	default:
		p.node = v.Nodes[p.tried]
	}
	p.tried, p.counted = p.tried+1, false
	wait.Start = isolation(v, p.node)
	return wait, false
}

// serves reports whether the cluster has got over the isolation that began at since, and notes how long that took.
func (p *failoverProbe) serves(v fault.View, knowsLeaders bool, since time.Duration) bool {
	elapsed := v.Elapsed - since
	switch {
	case knowsLeaders && len(selector.Without(v.Leaders, []string{p.node})) == 0:
		return false
	case knowsLeaders:
		p.elapsed = max(elapsed, minElection)
	case !p.counted:
		p.writes, p.counted = v.Events[acknowledged], elapsed >= writeGrace
		return false
	case v.Events[acknowledged] == p.writes:
		return false
	case elapsed > 2*defaultElection: // a light load has shorter gaps between writes even without a failover
		p.elapsed = elapsed
	}
	return true
}

// isolation returns the fault that cuts a node off from all other members.
func isolation(v fault.View, node string) *fault.Fault {
	nodes := []string{node}
	return &fault.Fault{Family: "partition", Variant: "isolate", Nodes: nodes, Deeds: []fault.Action{
		{Kind: "cut", Links: selector.Between(nodes, selector.Without(selector.Servers(v), nodes))},
	}}
}
