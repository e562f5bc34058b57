package harness

import (
	"math/rand/v2"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// Tide says how the load changes in the course of a run. It is pure.
type Tide func(elapsed time.Duration) Load

// Load is how clients call for a while.
type Load struct {
	// Rate is how many calls a second all clients make together, at most; 0 is no limit.
	Rate float64
	// Clients are those that call: the first so many; the others are idle.
	Clients int
	// Crowd is which nodes they call.
	Crowd Crowd
	// Node is the index of the node that all clients call if Crowd is [AtOne]; after the last it starts again at 0.
	Node int
}

// Crowd is which nodes clients call.
type Crowd uint8

// The values of Crowd. They change how much the nodes differ: a leader that is cut off together with all clients
// accepts more writes that no other node has, and a node that no client calls has fewer requests of its own.
const (
	Spread   Crowd = iota // each the one that it is used to; see [Test.Roam]
	AtLeader              // all the leader, as far as one is known
	AtOne                 // all one and the same
)

// loadNow returns how clients are to call now. Once faults are being healed, all clients call, because a few calls
// would say little about whether the cluster has recovered.
func (r *run) loadNow() Load {
	if r.Tide == nil || r.phase.Load() == history.PhaseHeal {
		return Load{Rate: r.Rate, Clients: r.Clients}
	}
	return r.Tide(time.Since(r.loadBegan))
}

// lookAgain is how long a client waits, at the most, until it looks whether the load is another one.
const lookAgain = 100 * time.Millisecond

// habit is how a client chooses the node that it calls.
type habit uint8

const (
	stays   habit = iota // with one node
	follows              // the leader, as far as one is known
	hops                 // to another node, every so many calls
)

// habitOf deals habits out: of five clients, three stay, one follows and one hops.
func (r *run) habitOf(rank int) habit {
	if !r.Roam {
		return stays
	}
	return [...]habit{stays, follows, stays, hops, stays}[rank%5]
}

// hopAfter is how many calls a client makes, on average, before it hops.
const hopAfter = 50

// wander returns the node that a client is to call now.
func (w *worker) wander(r *rand.Rand, crowd Crowd, node int) string {
	habit := w.habit
	switch {
	case w.group.companions:
		return w.home // companions are no members: none leads
	case crowd == AtLeader:
		habit = follows
	case crowd == AtOne && w.failures < 2:
		return w.cluster.Nodes()[node%w.Nodes]
	case crowd == AtOne:
		habit = hops
	case habit == stays:
		return w.home
	}
	switch habit {
	case follows:
		if leader, _ := w.observe.leader(); leader != "" && w.failures < 2 {
			return leader
		}
		if w.failures >= 2 { // who does not know better tries another one
			return w.cluster.Nodes()[r.IntN(w.Nodes)]
		}
	case hops:
		if w.failures > 0 || r.IntN(hopAfter) == 0 {
			return w.cluster.Nodes()[r.IntN(w.Nodes)]
		}
	}
	return w.node
}
