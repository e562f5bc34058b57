package register

import (
	"cmp"
	"math"
	"slices"
)

// demand is a lower bound on how often each value must be installed. For example, a value must be installed twice if
// two operations observe it, and a third one, strictly between them, shows another value. Only a limited number of
// indeterminate operations can install a value, so the search can prune states that have used too many.
type demand struct {
	// Both fields are indexed by value, and identify operations by their positions in plan.returns.
	visits   [][]uint32 // the observers that each need a separate install, the last one first
	installs [][]uint32 // the completed operations that install the value, in order
}

// latestCalls summarizes the operations that returned before some time and that show the register's value. call is the
// latest call time among them, and value is the value which that operation shows. otherCall is the latest call time
// among those that show a different value.
type latestCalls struct {
	call, otherCall int64
	value           Value
}

// anyValue differs from every value. It stands for a compare-and-set that shows two different values.
const anyValue = Value(math.MaxUint32)

func (e *latestCalls) take(call int64, v Value) {
	switch {
	case call > e.call && v == e.value:
		e.call = call
	case call > e.call:
		e.otherCall = e.call
		e.call, e.value = call, v
	case v != e.value:
		e.otherCall = max(e.otherCall, call)
	}
}

// otherThan returns the latest call of an operation that shows a value other than v.
func (e *latestCalls) otherThan(v Value) int64 {
	if e.value == v {
		return e.otherCall
	}
	return e.call
}

func newDemand(p *plan) demand {
	d := demand{visits: make([][]uint32, len(p.makers)), installs: make([][]uint32, len(p.makers))}
	before := make([]latestCalls, len(p.returns)+1) // by return
	before[0] = latestCalls{call: earliest, otherCall: earliest, value: anyValue}
	for r, op := range p.returns {
		o := &p.ops[op]
		now := before[r]
		found, observes := o.observes()
		left, installs := o.installs()
		switch {
		case observes && installs && found != left:
			now.take(o.Call, anyValue)
		case observes:
			now.take(o.Call, found)
		case installs:
			now.take(o.Call, left)
		}
		before[r+1] = now
		if installs {
			d.installs[left] = append(d.installs[left], uint32(r))
		}
	}
	for v := range d.visits {
		observers := p.observersOf(Value(v))
		if len(observers) == 0 || len(p.makers[v]) == 0 {
			continue // no indeterminate operation installs it, or none is needed
		}
		bound := int64(math.MaxInt64) // an observer that returns before this needs a separate install
		for _, r := range slices.Backward(observers) {
			o := &p.ops[p.returns[r]]
			if o.Return >= bound {
				continue
			}
			d.visits[v] = append(d.visits[v], r)
			earlier, _ := slices.BinarySearchFunc(p.returns, o.Call,
				func(op int32, t int64) int { return cmp.Compare(p.ops[op].Return, t) })
			bound = before[earlier].otherThan(Value(v))
		}
	}
	return d
}

// unmet reports whether the rest of the search, from configuration c on, needs more installs of v than are available.
// holds is the register's value at c, and used are the indeterminate operations that are spent.
func (s *explorer[M]) unmet(v Value, c *config[M], holds Value, used uint32) bool {
	visits := s.demand.visits[v]
	wanted, _ := slices.BinarySearchFunc(visits, c.p, func(r, p uint32) int { // those from p on
		if r >= p {
			return -1
		}
		return 1
	})
	if wanted == 0 {
		return false
	}
	// Only the first can be linearized already: the others were called after it returned.
	if first := s.returns[visits[wanted-1]]; s.opensAt[first] <= c.p && has(&c.mask, s.slotOf[first]) {
		wanted--
	}
	if holds == v {
		wanted--
	}
	installs := s.demand.installs[v]
	passed, _ := slices.BinarySearch(installs, c.p)
	wanted -= len(installs) - passed
	for _, t := range s.makers[v] {
		if wanted <= 0 {
			return false
		}
		wanted -= len(s.pending[t].opensAt) - int(s.uses.count(used, t))
	}
	return wanted > 0
}
