package clients

import (
	"cmp"
	"errors"
	"slices"

	"github.com/sunder-dev/sunder/harness/internal/features"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
)

// routing is how a client chooses the node that it calls.
type routing uint8

const (
	sticky       routing = iota // always the same node
	followLeader                // the leader, if one is known
	hopping                     // switches to another node from time to time
)

// meanHopCalls is the mean number of calls after which a hopping client changes its node.
const meanHopCalls = 50

// route returns the node for the next call.
func (w *worker) route(load workload.Load) string {
	nodes, routing, stuck := w.pool.Cluster.Nodes(), w.routing, w.failures >= 2
	switch {
	case w.group.accompanied:
		return w.home // companions have no leader
	case features.OnlyLeaderServes(w.pool.Cluster.Target):
		return w.seek(nodes)
	case load.Crowd == workload.AtLeader:
		routing = followLeader
	case load.Crowd == workload.AtOne && !stuck:
		return nodes[load.Node%len(nodes)]
	case load.Crowd == workload.AtOne:
		routing = hopping
	case routing == sticky:
		return w.home
	}
	if stuck || routing == hopping && (w.failures > 0 || w.rand.IntN(meanHopCalls) == 0) {
		return nodes[w.rand.IntN(len(nodes))]
	}
	if routing == followLeader {
		return cmp.Or(w.pool.leader(), w.node)
	}
	return w.node
}

// seek routes a client of a target in which only the leader serves. It stays at a node that answers, which may be a
// deposed leader. Some clients try another node now and then, which may be a second leader.
func (w *worker) seek(nodes []string) string {
	switch leader := w.pool.leader(); {
	case w.seq == 0 && leader != "":
		return leader
	case w.failures == 0 && !w.explores():
		return w.node
	case w.failures > 0 && leader != "" && leader != w.node:
		return leader
	}
	return nodes[w.rand.IntN(len(nodes))]
}

// explores reports whether a client leaves a node that answers, to try another one.
func (w *worker) explores() bool { return w.rank%3 == 2 && w.rand.IntN(meanHopCalls) == 0 }

// sharded reports whether the key of a call decides its node.
func (w *worker) sharded() bool {
	return !w.group.accompanied && features.ServesByKey(w.pool.Cluster.Target)
}

// nextCall returns the worker's next call, and moves to the node for it.
func (w *worker) nextCall(load workload.Load) workload.Call {
	if !w.sharded() {
		w.moveTo(w.route(load))
		return w.group.Next(w.rand, w.turn())
	}
	call := w.group.Next(w.rand, w.turn())
	owner, known := w.group.owner(call.Key)
	if !known || w.explores() {
		owner = w.group.nodes[w.rand.IntN(len(w.group.nodes))]
	}
	w.moveTo(owner)
	return call
}

// owner returns the member that is believed to serve a key.
func (g *clientGroup) owner(key string) (member string, known bool) {
	value, _ := g.owners.Load(key)
	member, known = value.(string)
	return member, known
}

// redirect returns the other member that the answer to the last call has named for its key.
func (w *worker) redirect() (member string, ok bool) {
	r, ok := errors.AsType[target.Redirect](w.last.Err)
	return r.To, ok && w.sharded() && r.To != w.node && slices.Contains(w.group.nodes, r.To)
}

// learnOwner notes what the last call has shown about its key. Later calls follow a redirect, but the call itself is
// not repeated, because checkers rely on each value being sent once.
func (w *worker) learnOwner(answered bool) {
	key := w.last.Call.Key
	switch to, redirected := w.redirect(); {
	case redirected:
		w.group.owners.Store(key, to)
	case answered:
		w.group.owners.LoadOrStore(key, w.node) // a replica that answers a read does not replace the owner
	default:
		w.group.owners.CompareAndDelete(key, w.node)
	}
}
