package scheduler

import (
	"math/rand/v2"
	"slices"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
	"github.com/sunder-dev/sunder/nemesis/internal/selector"
)

// The roles that a scenario's faults select.
const (
	all       = selector.All
	leader    = selector.Leader // the current leader
	oldLeader = "old-leader"    // the node that led when the scenario began
	follower  = "follower"      // one of its followers
	followers = "followers"     // all of them
	inStep    = "in-step"       // the followers that are not laggards

	// These three partition the nodes. The pivot forms a majority with either of the other two.
	laggards    = "laggards"
	pivot       = "pivot"
	leadersSide = "leaders-side"

	// A scenario assigns these itself.
	few       = "few"       // followers that are a minority of any size
	replaced  = "replaced"  // a member that is replaced
	witness   = "witness"   // a member that is not
	loyal     = "loyal"     // the old leader, and followers that are a minority with it
	returning = "returning" // followers that are a bare majority with the old leader
	absent    = "absent"    // its other followers
)

// withoutLeader returns the target selector that describes a role if no leader is known.
func withoutLeader(role string) string {
	switch role {
	case leader, follower:
		return selector.One
	case leadersSide:
		return selector.Minority
	}
	return role
}

// roles maps each role to its nodes.
type roles map[string][]string

// alone reports whether the cluster has a single member.
func alone(v fault.View) bool { return len(v.Nodes) == 1 }

// assignRoles assigns the roles in a cluster that has a leader.
func assignRoles(r *rand.Rand, v fault.View) roles {
	lead := v.Leaders[:1]
	if len(v.Nodes) < minNodes {
		return roles{all: v.Nodes, leader: lead, oldLeader: lead}
	}
	others := random.Shuffled(r, selector.Without(v.Nodes, lead))
	quorum := len(v.Nodes)/2 + 1
	spare := len(v.Nodes) - quorum
	return roles{
		all: v.Nodes, leader: lead, oldLeader: lead, follower: others[:1], followers: others, inStep: others[spare:],
		laggards: others[:spare], pivot: others[spare:quorum], leadersSide: slices.Concat(lead, others[quorum:]),
	}
}

// assignFew gives the role few to as many followers as the cluster can spare beyond a reserve, or to fewer. Each number
// is equally likely: with the most, every other member is needed, and with fewer, the others can leave one behind.
func assignFew(reserve int) step {
	return func(p *play, r *rand.Rand, _ fault.View) (fault.Move, bool) {
		spare := p.roles[laggards]
		p.roles[few] = spare[:1+r.IntN(max(1, len(spare)-reserve))]
		return fault.Move{}, true
	}
}

// assignOne gives a role to one node that has none of some other roles, or to none if there is no such node.
func assignOne(role string, except ...string) step {
	return func(p *play, r *rand.Rand, _ fault.View) (fault.Move, bool) {
		free := p.roles.without(all, except...)
		p.roles[role] = random.Shuffled(r, free)[:min(1, len(free))]
		return fault.Move{}, true
	}
}

// without returns the nodes of a role that have none of some other roles.
func (of roles) without(role string, others ...string) []string {
	nodes := of[role]
	for _, other := range others {
		nodes = selector.Without(nodes, of[other])
	}
	return nodes
}
