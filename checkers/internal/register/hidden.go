package register

import "slices"

// A write is hidden if the next operation in the order is another write. Any subset of the open writes can be hidden
// before any write, and trying each would be exponential. So the compact search decides it in retrospect. It records
// when it last linearized a write. When a write returns that was open then, the search may declare it hidden there,
// which changes no other operation's result. A write is then worth linearizing before its return only if the next
// operation observes it.

// canHide reports whether writes can be hidden in retrospect. A version or a client restricts the place of a write, and
// a Differ observes nearly any.
func canHide(ops []Op) bool {
	return !slices.ContainsFunc(ops, func(o Op) bool { return o.Version != 0 || o.Client != 0 || differs(o) })
}

// hide pushes the configuration in which the operation that returns next was hidden, if it can have been.
func (s *explorer[M]) hide(c *config[M]) {
	op := s.returns[c.p]
	if o := &s.ops[op]; o.Action == Write && s.opensAt[op] < c.wrote && !s.needed(c, o.Value, s.slotOf[op]) {
		next := frame[M]{config: *c, op: op, hidden: true}
		set(&next.mask, s.slotOf[op])
		s.stack = append(s.stack, next)
	}
}

// awaited reports whether an open operation may depend on an early write of a value. It needs the candidates of the
// configuration. With indeterminate operations, any observer may: they can lead on from the value, or hide the write,
// and the search uses them only once the observer is illegal without them.
func (s *explorer[M]) awaited(v Value) bool {
	return slices.ContainsFunc(s.kinds, func(kind uint32) bool {
		want, observes := s.ops[s.window.slots[s.first[kind]]].observes()
		return observes && (want == v || len(s.pending) > 0)
	})
}
