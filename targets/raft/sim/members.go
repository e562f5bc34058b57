package sim

import (
	"math/rand/v2"
	"slices"

	"github.com/sunder-dev/sunder/targets/raft/internal/core"
)

// members is the operator's view of the membership: the last change known to be committed.
type members struct {
	core.Members
	index uint64
}

func (m *members) has(id core.ID) bool { return m.Votes(id) || m.Learns(id) }

// settle records a committed membership change.
func (w *world) settle(index uint64, m core.Members) {
	if index <= w.members.index {
		return
	}
	w.members = members{m, index}
	for _, n := range w.nodes {
		n.joined = n.joined || w.members.has(n.id)
	}
}

// shutDown stops the removed servers, which frees their slots.
func (m *members) shutDown(w *world) {
	for _, n := range w.nodes {
		if !n.vacant && n.joined && !m.has(n.id) {
			n.crash("as it was removed")
			n.vacant = true
		}
	}
}

// An intent is a membership change that an operator wants for the server in a slot. The field ask chooses among the
// current leaders, of which there may be several.
type intent struct {
	place  core.ID
	remove bool
	ask    int
}

func randomIntent(r *rand.Rand, nodes []*node) intent {
	return intent{place: core.ID(1 + r.IntN(len(nodes))), remove: r.IntN(2) == 0, ask: r.IntN(60)}
}

// operate submits an intent to one of the leaders.
func (w *world) operate(i intent) {
	if w.chance(0.7) { // some removed servers keep running for a while
		w.members.shutDown(w)
	}
	leaders := slices.DeleteFunc(slices.Clone(w.nodes), func(n *node) bool {
		return !n.runs() || !n.raft.Status().Leads
	})
	if len(leaders) > 0 {
		asked := leaders[i.ask%len(leaders)]
		asked.do(func() { w.change(asked, i) })
	}
}

// change asks a leader for the next step of an intent. If the slot is vacant, a new server starts there and is added as
// a learner. Otherwise the server is removed, promoted, or added again if it is not known to have joined.
func (w *world) change(asked *node, i intent) {
	n := w.at(i.place)
	c := core.Change{Kind: core.Promote, ID: n.id}
	switch {
	case i.remove && (n.vacant || len(w.members.Voters) <= w.Nodes-1-w.profile.fewer):
		return
	case n.vacant:
		c = core.Change{Kind: core.AddLearner, ID: n.replace()}
	case i.remove:
		c.Kind = core.Remove
	case !n.joined:
		c.Kind = core.AddLearner // the first request may have been lost
	}
	if err := asked.raft.(builtin).Change(c); err == nil {
		w.note("an operator has %v %v %v", asked.id, c.Kind, c.ID)
	}
}

// replace starts a new server with an empty disk in the slot.
func (n *node) replace() core.ID {
	n.id, n.disk = core.NewID(uint16(n.id.Place()), n.id.Incarnation()+1), disk{}
	n.vacant, n.joined = false, false
	n.start()
	return n.id
}
