package register

import (
	"cmp"
	"slices"

	"github.com/anishathalye/porcupine"
)

// Intervals alone cannot express that a client's operation follows its previous one when the two touch, because both
// remain concurrent with other clients' operations at that instant. Only the compact search knows this constraint. The
// other engines solve a weaker problem: their violations stand, and their orders are tested.

// follows reports whether one client made both operations, the other one first.
func (o *Op) follows(other *Op) bool {
	return o.Client != 0 && o.Client == other.Client && other.ID < o.ID && other.Return <= o.Call
}

func hasClients(ops []Op) bool {
	for i := range ops {
		if ops[i].Client != 0 {
			return true
		}
	}
	return false
}

// inClientOrder returns the decision of an engine that ignores clients, unless it relies on reordering the operations
// of one. The compact search decides then.
func (d decider) inClientOrder(ops []Op, out Decision) Decision {
	if out.Result != porcupine.Ok || !hasClients(ops) {
		return out
	}
	last := map[uint16]*Op{}
	kept := out.Order != nil
	for _, i := range out.Order {
		o := &ops[i]
		kept = kept && (last[o.Client] == nil || !last[o.Client].follows(o))
		last[o.Client] = o
	}
	if kept {
		return out
	}
	return d.compact(ops)
}

// linkClients records which operations follow one that they touch.
func (p *plan) linkClients(pending []pendingOp) {
	type indexed struct {
		*Op
		index int32 // in p.ops, for a completed operation
	}
	var all []indexed
	for i := range p.ops {
		if p.ops[i].Client != 0 {
			all = append(all, indexed{&p.ops[i], int32(i)})
		}
	}
	if all == nil {
		return
	}
	for i := range pending {
		all = append(all, indexed{Op: &pending[i].Op})
	}
	slices.SortFunc(all, func(a, b indexed) int {
		return cmp.Or(cmp.Compare(a.Client, b.Client), cmp.Compare(a.ID, b.ID))
	})
	p.previous = map[uint32]int32{}
	for i, o := range all[1:] {
		if before := all[i]; o.follows(before.Op) && before.Return == o.Call {
			p.previous[o.ID] = before.index
		}
	}
}

// waits reports whether an open operation must wait for the previous one of its client. That one was called no later,
// so it is either open too, or has returned.
func (s *explorer[M]) waits(c *config[M], o *Op) bool {
	if o.Client == 0 {
		return false
	}
	op, ok := s.previous[o.ID]
	return ok && s.returnOf[op] >= c.p && !has(&c.mask, s.slotOf[op])
}
