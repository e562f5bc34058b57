package nemesis

import (
	"math/rand/v2"
	"slices"

	"github.com/sunder-dev/sunder/harness"
)

// Roles that the faults of a scenario are aimed at, beside [all] and [leader], which is whoever leads at the moment.
const (
	oldLeader = "old-leader" // the node that led when the scenario began
	follower  = "follower"   // one that did not
	voters    = "voters"     // all nodes but the old leader and the one that was elected after it

	// These three divide the cluster. The pivot makes a majority with either of the other two.
	laggards    = "laggards"
	pivot       = "pivot"
	leadersSide = "leaders-side"
)

// roles are the nodes that have each role in a scenario.
type roles map[string][]string

// dealRoles deals the roles in a cluster of three or more nodes that has a leader.
func dealRoles(r *rand.Rand, v harness.View) roles {
	lead := v.Leaders[:1]
	others := shuffled(r, without(v.Nodes, lead))
	quorum := len(v.Nodes)/2 + 1
	spare := len(v.Nodes) - quorum
	return roles{
		all: v.Nodes, leader: lead, oldLeader: lead, follower: others[:1],
		laggards: others[:spare], pivot: others[spare:quorum], leadersSide: slices.Concat(lead, others[quorum:]),
	}
}

// elect records that another node leads.
func (of roles) elect(v harness.View) {
	of[leader] = v.Leaders[:1]
	of[voters] = without(v.Nodes, slices.Concat(of[leader], of[oldLeader]))
}
