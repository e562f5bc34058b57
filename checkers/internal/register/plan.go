package register

import (
	"cmp"
	"slices"
)

// plan indexes a history for the compact search, which walks through the returns of the completed operations. An
// operation is open at the p-th return if it was called by then and did not return earlier.
type plan struct {
	ops      []Op     // the completed operations
	returns  []int32  // indices of ops, sorted by return
	returnOf []uint32 // by op: its position in returns
	opensAt  []uint32 // by op: the first return at which it is open
	byOpen   []int32  // indices of ops, sorted by opensAt
	openFrom []int32  // by return: where the ops that open there start in byOpen
	slotOf   []uint16 // by op: a number below slots that is unique among the open ops
	slots    int
	kindOf   []uint32 // by op: the same for ops that differ only in their times
	kinds    int
	places   []uint32         // by op: its index in the history
	previous map[uint32]int32 // by ID: the op of the same client that it touches and follows
	pending  []pendingGroup
	makers   [][]uint32 // by value: the groups in pending that install it
	hides    bool       // see [canHide]
	spoilers []uint32   // all groups, if a Differ may need one
	lastNeed []uint32   // by group: the last return that may need it

	producers  []int32  // by value: how often it can be installed, counting the initial value
	observed   []uint32 // the observers' positions in returns, grouped by value
	observedAt []int32  // by value: where its observers start in observed
}

// pendingGroup is a group of indeterminate operations that differ only in their call times, sorted by those.
type pendingGroup struct {
	op      Op
	opensAt []uint32
	places  []uint32 // indices in the history
}

type pendingOp struct {
	Op
	place uint32
}

func newPlan(ops []Op) *plan {
	p := &plan{hides: canHide(ops)}
	var pending []pendingOp
	for i, o := range ops {
		if _, installs := o.installs(); !o.indeterminate() {
			p.ops, p.places = append(p.ops, o), append(p.places, uint32(i))
		} else if installs {
			o.Version = 0
			pending = append(pending, pendingOp{o, uint32(i)})
		}
	}
	pending = p.relevant(pending)
	p.order()
	p.linkClients(pending)
	p.groupPending(pending)
	p.index()
	p.assignSlots()
	p.assignKinds()
	return p
}

// orphan reports whether an operation observed a value that the register can never have held: no write installs it,
// and no chain of compare-and-sets leads to it. The history is then illegal, and no search is needed.
func (p *plan) orphan() bool {
	madeOf := make([][]Value, len(p.producers)) // by expected value: the new values of compare-and-sets
	can := make([]bool, len(p.producers))
	ask := []Value{Absent}
	note := func(o *Op) {
		switch o.Action {
		case Write:
			ask = append(ask, o.Value)
		case Swap:
			madeOf[o.Old] = append(madeOf[o.Old], o.Value)
		}
	}
	for i := range p.ops {
		note(&p.ops[i])
	}
	for i := range p.pending {
		note(&p.pending[i].op)
	}
	for len(ask) > 0 {
		v := ask[len(ask)-1]
		ask = ask[:len(ask)-1]
		if !can[v] {
			can[v] = true
			ask = append(ask, madeOf[v]...)
		}
	}
	for v := range can {
		if !can[v] && len(p.observersOf(Value(v))) > 0 {
			return true
		}
	}
	return false
}

// relevant drops indeterminate operations whose effect was not observed. A Differ, however, may have seen any value. If
// there is one, such operations stay, and their values are merged into a single one.
func (p *plan) relevant(pending []pendingOp) []pendingOp {
	top := values(p.ops)
	for i := range pending {
		top = max(top, int(pending[i].Value)+1, int(pending[i].Old)+1)
	}
	named := make([]bool, top+1)
	unobserved := Value(top)
	var ask []Value // observed values whose predecessors are yet to be visited
	name := func(v Value) {
		if !named[v] {
			named[v] = true
			ask = append(ask, v)
		}
	}
	different := false
	for i := range p.ops {
		o := &p.ops[i]
		if v, ok := o.observes(); ok {
			name(v)
		}
		if o.Action == Differ {
			different = true
			name(o.Old)
		}
	}
	madeOf := make([][]Value, len(named))
	for i := range pending {
		switch o := &pending[i]; {
		case o.Action != Swap:
		case different:
			name(o.Old)
		default:
			madeOf[o.Value] = append(madeOf[o.Value], o.Old)
		}
	}
	for len(ask) > 0 {
		v := ask[len(ask)-1]
		ask = ask[:len(ask)-1]
		for _, old := range madeOf[v] {
			name(old)
		}
	}
	kept := pending[:0]
	for _, o := range pending {
		switch {
		case named[o.Value]:
			kept = append(kept, o)
		case different:
			o.Value = unobserved
			kept = append(kept, o)
		}
	}
	return kept
}

// order sorts the returns, and computes where each operation opens.
func (p *plan) order() {
	p.returns = make([]int32, len(p.ops))
	p.byOpen = make([]int32, len(p.ops))
	for i := range p.ops {
		p.returns[i], p.byOpen[i] = int32(i), int32(i)
	}
	slices.SortFunc(p.returns, func(a, b int32) int { return cmp.Compare(p.ops[a].Return, p.ops[b].Return) })
	slices.SortFunc(p.byOpen, func(a, b int32) int { return cmp.Compare(p.ops[a].Call, p.ops[b].Call) })
	p.returnOf = make([]uint32, len(p.ops))
	for i, op := range p.returns {
		p.returnOf[op] = uint32(i)
	}
	p.opensAt = make([]uint32, len(p.ops))
	p.openFrom = make([]int32, len(p.ops)+2)
	at := uint32(0)
	for i, op := range p.byOpen {
		for ; p.ops[p.returns[at]].Return < p.ops[op].Call; at++ {
			p.openFrom[at+1] = int32(i)
		}
		p.opensAt[op] = at
	}
	for i := int(at) + 1; i < len(p.openFrom); i++ {
		p.openFrom[i] = int32(len(p.byOpen))
	}
}

// assignSlots gives each operation a number that is unique while it is open.
func (p *plan) assignSlots() {
	p.slotOf = make([]uint16, len(p.ops))
	var free []uint16
	for r := range p.returns {
		for _, op := range p.opening(uint32(r)) {
			if len(free) == 0 {
				if p.slots == maxOpen {
					p.slots = maxOpen + 1 // too many; the exact number does not matter
					return
				}
				free = append(free, uint16(p.slots))
				p.slots++
			}
			p.slotOf[op] = free[len(free)-1]
			free = free[:len(free)-1]
		}
		free = append(free, p.slotOf[p.returns[r]])
	}
}

// assignKinds gives the same number to operations that differ only in their times. Each operation with a version or a
// client gets its own number.
func (p *plan) assignKinds() {
	type kind struct {
		action     Action
		old, value Value
	}
	p.kindOf = make([]uint32, len(p.ops))
	known := make(map[kind]uint32)
	for i := range p.ops {
		o := &p.ops[i]
		k := kind{o.Action, o.Old, o.Value}
		n, ok := known[k]
		if !ok || o.Version != 0 || o.Client != 0 {
			n = uint32(p.kinds)
			p.kinds++
			if o.Version == 0 && o.Client == 0 {
				known[k] = n
			}
		}
		p.kindOf[i] = n
	}
}

// opening returns the operations that open at a return.
func (p *plan) opening(r uint32) []int32 { return p.byOpen[p.openFrom[r]:p.openFrom[r+1]] }

func (p *plan) groupPending(pending []pendingOp) {
	slices.SortFunc(pending, func(a, b pendingOp) int { return cmp.Compare(a.Call, b.Call) })
	type kind struct {
		action     Action
		old, value Value
	}
	known := make(map[kind]int)
	at := 0
	for _, o := range pending {
		for at < len(p.returns) && p.ops[p.returns[at]].Return < o.Call {
			at++
		}
		k := kind{o.Action, o.Old, o.Value}
		i, ok := known[k]
		if !ok || o.Client != 0 {
			i = len(p.pending)
			if o.Client == 0 {
				known[k] = i
			}
			p.pending = append(p.pending, pendingGroup{op: o.Op})
		}
		p.pending[i].opensAt = append(p.pending[i].opensAt, uint32(at))
		p.pending[i].places = append(p.pending[i].places, o.place)
	}
}

// index lists the producers and the observers of each value.
func (p *plan) index() {
	n := values(p.ops)
	for _, d := range p.pending {
		n = max(n, int(d.op.Value)+1, int(d.op.Old)+1)
	}
	p.producers = make([]int32, n)
	p.producers[Absent] = 1
	p.makers = make([][]uint32, n)
	p.observedAt = make([]int32, n+1)
	lastDifference := uint32(0)
	different := false
	for _, op := range p.returns {
		o := &p.ops[op]
		if v, ok := o.installs(); ok {
			p.producers[v]++
		}
		if v, ok := o.observes(); ok {
			p.observedAt[v+1]++
		}
		if o.Action == Differ {
			different, lastDifference = true, p.returnOf[op]
		}
	}
	for v := range n {
		p.observedAt[v+1] += p.observedAt[v]
	}
	p.observed = make([]uint32, p.observedAt[n])
	fill := slices.Clone(p.observedAt)
	for r, op := range p.returns {
		if v, ok := p.ops[op].observes(); ok {
			p.observed[fill[v]] = uint32(r)
			fill[v]++
		}
	}
	for t := range p.pending {
		d := &p.pending[t]
		p.producers[d.op.Value] += int32(len(d.opensAt))
		p.makers[d.op.Value] = append(p.makers[d.op.Value], uint32(t))
		if different {
			p.spoilers = append(p.spoilers, uint32(t))
		}
	}
	p.needs(lastDifference)
}

// needs computes the last return at which each group of indeterminate operations may be needed. A group can be needed
// by an observer of its value, by an indeterminate compare-and-set that expects the value, or by a Differ.
func (p *plan) needs(lastDifference uint32) {
	// Visit the values that are needed longest first, so that the first visit to a value gives its final bound.
	until := make([]uint32, len(p.makers))
	var ask []Value
	for v := range p.makers {
		until[v] = lastDifference
		if o := p.observersOf(Value(v)); len(o) > 0 {
			until[v] = max(until[v], o[len(o)-1])
		}
		ask = append(ask, Value(v))
	}
	slices.SortFunc(ask, func(a, b Value) int { return cmp.Compare(until[b], until[a]) })
	done := make([]bool, len(p.makers))
	var chain []Value
	for _, v := range ask {
		need := until[v]
		for chain = append(chain[:0], v); len(chain) > 0; {
			v := chain[len(chain)-1]
			chain = chain[:len(chain)-1]
			if done[v] {
				continue
			}
			done[v], until[v] = true, need
			for _, t := range p.makers[v] {
				if o := &p.pending[t].op; o.Action == Swap {
					chain = append(chain, o.Old)
				}
			}
		}
	}
	p.lastNeed = make([]uint32, len(p.pending))
	for t := range p.pending {
		p.lastNeed[t] = until[p.pending[t].op.Value]
	}
}

// observersOf returns the completed operations that observed a value, as sorted positions in p.returns.
func (p *plan) observersOf(v Value) []uint32 { return p.observed[p.observedAt[v]:p.observedAt[v+1]] }
