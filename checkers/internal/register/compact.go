package register

import (
	"cmp"
	"slices"

	"github.com/anishathalye/porcupine"

	"github.com/sunder-dev/sunder/checkers/checking"
)

// config is a state of the search. Every operation that returned before the p-th return is linearized. Of the
// operations that are open at that return, mask marks the slots of those that are linearized too.
//
// The rest of a linearization depends only on the register's content and on the operations that remain, and not on the
// order of the earlier ones. A configuration determines both, so the search need not visit one twice.
//
// Only operations that are open at the p-th return can come next: any other was called after that return, and must
// follow its operation. Every path thus respects real time, and a path past the last return is a linearization.
type config[M mask] struct {
	mask  M
	p     uint32
	state uint32 // ID of the register's content
	used  uint32 // ID of the multiset of indeterminate operations that took effect
	wrote uint32 // 1 plus the p at which the last write was linearized, if writes can be hidden; or 0
}

// compact searches for a linearization as porcupine does (Wing and Gong, 1993; Lowe, 2017), but its configurations hold
// only what the rest of the search depends on. These rules prune it, and each keeps a legal order if one exists:
//
//   - A legal read is linearized at once. It changes nothing, and all that must precede it is linearized, so a legal
//     order that has it later stays legal if it moves here.
//   - Among equal open operations, the one that returns first goes first. Swapping two of them changes no result, and
//     gives the later place to the one that is open for longer.
//   - An indeterminate operation is used only directly before one that would be illegal without it. Any other use can
//     move to the end, where it is not observed.
//   - Among equal indeterminate operations, the one that was called first is used first. None of them returns, so
//     they are interchangeable once called.
//   - A configuration is dropped if the same one was reached with fewer indeterminate operations. These need never
//     take effect, so having more of them left rules out no order.
//   - Indeterminate operations are not used up if later reads need them ([demand]).
//   - A value is not overwritten if it must still be observed and cannot be written again.
//   - A write that nothing observes is placed only when it returns ([canHide]).
//   - The operation that returns next must still be able to take effect.
//
// It supports at most maxOpen concurrent operations.
func (d decider) compact(ops []Op) Decision {
	out := Decision{Engine: checking.CompactEngine}
	out.Result, out.Order, out.Why, out.Limited = d.explore(ops)
	if out.Result != porcupine.Illegal {
		return out
	}
	values := porcupine.Illegal
	if hasVersions(ops) {
		values, _, _, _ = d.explore(withoutVersions(ops))
	}
	out.setCause(values)
	return out
}

// tooManyOpen is the reason why compact gives up on a highly concurrent history.
const tooManyOpen = "more than 1024 operations are open at once"

func (d decider) explore(ops []Op) (result porcupine.CheckResult, order []uint32, why string, limited bool) {
	if err := d.ctx.Err(); err != nil {
		return porcupine.Unknown, nil, whyEnded(d.ctx), false
	}
	plan := newPlan(ops)
	switch {
	case plan.orphan():
		return porcupine.Illegal, nil, "", false
	case plan.slots <= len(narrow{})*64:
		return exploreWith[narrow](d, plan)
	case plan.slots <= len(middle{})*64:
		return exploreWith[middle](d, plan)
	case plan.slots <= len(wide{})*64:
		return exploreWith[wide](d, plan)
	default:
		return porcupine.Unknown, nil, tooManyOpen, false
	}
}

func exploreWith[M mask](
	d decider, plan *plan,
) (result porcupine.CheckResult, order []uint32, why string, limited bool) {
	s := newExplorer[M](d, plan)
	root := config[M]{state: s.states.id(content{})}
	for v := range s.demand.visits {
		if s.unmet(Value(v), &root, Absent, 0) {
			return porcupine.Illegal, nil, "", false
		}
	}
	s.stack = append(s.stack, frame[M]{config: root, op: -1})
	for n := 1; len(s.stack) > 0; n++ {
		top := len(s.stack) - 1
		if s.stack[top].entered {
			s.stack = s.stack[:top]
			continue
		}
		c := s.stack[top].config
		s.settle(&c, nil)
		if int(c.p) == len(plan.returns) {
			return porcupine.Ok, s.order(), "", false
		}
		if s.restart(c.p) {
			continue
		}
		if s.seen.full() || n%1024 == 1 {
			s.overBudget()
		}
		if s.why == "" && s.fresh(&c) && !s.hopeless(&c) {
			s.stack[top].entered = true
			s.expand(&c)
		} else {
			s.stack = s.stack[:top]
		}
		if s.why != "" {
			return porcupine.Unknown, nil, s.why, s.why == outOfMemory
		}
		if d.limits.Configs > 0 && s.seen.n+s.restarts.forgotten > d.limits.Configs {
			return porcupine.Unknown, nil, outOfConfigs, true
		}
	}
	return porcupine.Illegal, nil, "", false
}

// frame is a configuration on the search stack. The entered frames form the path to the top one.
type frame[M mask] struct {
	config[M]
	op      int32 // the operation linearized last; -1 at the root
	entered bool
	hidden  bool // op goes just before the last write
}

// explorer is the state of a compact search.
type explorer[M mask] struct {
	decider
	*plan
	window[M]
	states *states
	uses   *uses
	seen   configs[M]
	least  leastUses[M]
	stack  []frame[M]
	first  []uint16 // by kind: the slot of the open operation that returns first
	asked  []uint32 // by kind: the step in which first was computed
	step   uint32
	kinds  []uint32 // kinds of the open operations
	demand demand
	chain  []uint32 // the chain of indeterminate operations being built, as kinds, the last one first
	onPath []bool   // by value: the chain passes through it
	tried  int      // steps spent on building chains
	why    string   // why the search was aborted

	restarts restarts
}

func newExplorer[M mask](d decider, p *plan) *explorer[M] {
	s := &explorer[M]{
		decider: d, plan: p, states: newStates(), uses: newUses(),
		first: make([]uint16, p.kinds), asked: make([]uint32, p.kinds), onPath: make([]bool, len(p.makers)),
	}
	s.window.begin(p)
	if len(p.pending) > 0 {
		s.demand = newDemand(p)
	}
	return s
}

// overBudget reports whether the budget is exhausted, and records why.
func (s *explorer[M]) overBudget() bool {
	switch {
	case s.why != "":
	case s.ctx.Err() != nil:
		s.why = whyEnded(s.ctx)
	case s.limits.Memory > 0 && s.bytes()+s.seen.growth() > s.limits.Memory:
		s.why = outOfMemory
	}
	return s.why != ""
}

func (s *explorer[M]) bytes() int64 {
	return s.seen.bytes() + int64(cap(s.stack))*s.seen.size() + s.states.bytes() + s.uses.bytes() + s.least.bytes()
}

// fresh reports whether the search has not yet reached this configuration, nor one that is at least as good.
func (s *explorer[M]) fresh(c *config[M]) bool {
	return s.seen.add(*c) && (len(s.pending) == 0 || s.least.add(c, s.uses))
}

// settle linearizes the operations that gain nothing from waiting, and advances to the next return whose operation is
// not linearized. It calls note, if not nil, for each operation that it linearizes.
func (s *explorer[M]) settle(c *config[M], note func(op int32)) {
	s.seek(c.p)
	now := s.states.list[c.state]
	for {
		for n := range len(c.mask) {
			for open := left(&s.observers, &c.mask, n); open != 0; open &= open - 1 {
				slot := nextSlot(n, open)
				o := &s.ops[s.window.slots[slot]]
				if after, ok := now.step(o); ok && after == now && !s.waits(c, o) {
					set(&c.mask, slot)
					if note != nil {
						note(s.window.slots[slot])
					}
				}
			}
		}
		if int(c.p) == len(s.returns) {
			return
		}
		slot := s.slotOf[s.returns[c.p]]
		if !has(&c.mask, slot) {
			return
		}
		unset(&c.mask, slot)
		c.p++
		s.seek(c.p)
		c.used = s.uses.forget(c.used, c.p, s.lastNeed)
	}
}

// hopeless reports whether the operation that returns next can no longer be linearized.
func (s *explorer[M]) hopeless(c *config[M]) bool {
	o := &s.ops[s.returns[c.p]]
	want, observes := o.observes()
	if !observes || s.states.list[c.state].value == want {
		return false
	}
	for n := range len(c.mask) {
		for open := left(&s.taken, &c.mask, n); open != 0; open &= open - 1 {
			if v, ok := s.ops[s.window.slots[nextSlot(n, open)]].installs(); ok && v == want {
				return false
			}
		}
	}
	for _, t := range s.makers[want] {
		if s.available(c.used, t, c.p) {
			return false
		}
	}
	return true
}

// candidates returns the kinds of the open operations, and stores in s.first the one of each kind that returns first.
func (s *explorer[M]) candidates(c *config[M]) []uint32 {
	s.step++
	s.kinds = s.kinds[:0]
	for n := range len(c.mask) {
		for open := left(&s.taken, &c.mask, n); open != 0; open &= open - 1 {
			slot := nextSlot(n, open)
			op := s.window.slots[slot]
			kind := s.kindOf[op]
			switch {
			case s.asked[kind] != s.step:
				s.asked[kind], s.first[kind] = s.step, slot
				s.kinds = append(s.kinds, kind)
			case s.returnOf[op] < s.returnOf[s.window.slots[s.first[kind]]]:
				s.first[kind] = slot
			}
		}
	}
	return s.kinds
}

// expand pushes the successors of c, the one with the best rank on top. Ties go to the operation that returns first,
// and then to the fewest indeterminate operations.
func (s *explorer[M]) expand(c *config[M]) {
	from := len(s.stack)
	now := s.states.list[c.state]
	s.hide(c)
	for _, kind := range s.candidates(c) {
		slot := s.first[kind]
		o := &s.ops[s.window.slots[slot]]
		early := s.hides && o.Action == Write && s.window.slots[slot] != s.returns[c.p]
		if s.waits(c, o) || early && !s.awaited(o.Value) {
			continue
		}
		if after, ok := now.step(o); ok {
			s.push(c, now, after, c.used, slot)
		} else {
			s.bridge(c, now, o, slot)
		}
	}
	slices.SortStableFunc(s.stack[from:], func(a, b frame[M]) int {
		return cmp.Or(cmp.Compare(s.rank(c, &b), s.rank(c, &a)), cmp.Compare(s.returnOf[b.op], s.returnOf[a.op]),
			cmp.Compare(len(s.uses.list[b.used]), len(s.uses.list[a.used])))
	})
	s.vary(s.stack[from:])
}

// rank says how soon to try a successor of c; 0 is first. A compare-and-set may not find its value again, so it is
// taken while it can be. A write is always possible, so it is saved for an operation that needs its value.
func (s *explorer[M]) rank(c *config[M], f *frame[M]) int {
	o, due := &s.ops[f.op], f.op == s.returns[c.p]
	want, observes := s.ops[s.returns[c.p]].observes()
	helps := observes && o.Value == want
	switch {
	case !s.hides: // unobserved writes must be tried early too, so only the returns count
		return 0
	case s.restarts.count%4 == 3 && f.used == c.used: // some restarts also go by the returns alone
		return 0
	case f.used != c.used && due:
		return 6
	case f.used != c.used || s.saves(c, f.op):
		return 7
	case o.Action != Write && due:
		return 0
	case o.Action != Write && helps:
		return 1
	case o.Action != Write:
		return 2
	case f.hidden:
		return 3
	case due:
		return 4
	case helps:
		return 5
	}
	return 6
}

// push adds the configuration after an operation, unless the operation overwrites a value that is still needed.
func (s *explorer[M]) push(c *config[M], before, after content, used uint32, slot uint16) {
	if before.value != after.value && s.needed(c, before.value, slot) {
		return
	}
	next := frame[M]{config: *c, op: s.window.slots[slot]}
	set(&next.mask, slot)
	if s.hides && (s.ops[next.op].Action == Write ||
		len(s.chain) > 0 && s.pending[s.chain[len(s.chain)-1]].op.Action == Write) {
		next.wrote = c.p + 1
	}
	next.state, next.used = s.states.id(after), used
	s.stack = append(s.stack, next)
}

// needed reports whether v must be kept: it cannot be written again, and an operation other than the one at slot has
// yet to observe it.
func (s *explorer[M]) needed(c *config[M], v Value, slot uint16) bool {
	if s.producers[v] != 1 {
		return false
	}
	observers := s.observersOf(v)
	for i := len(observers) - 1; i >= 0 && observers[i] >= c.p; i-- {
		op := s.returns[observers[i]]
		if s.opensAt[op] > c.p || s.slotOf[op] != slot && !has(&c.mask, s.slotOf[op]) {
			return true
		}
	}
	return false
}

// bridge pushes every way in which indeterminate operations can make the illegal operation o legal.
func (s *explorer[M]) bridge(c *config[M], now content, o *Op, slot uint16) {
	if o.Action == Differ {
		for _, t := range s.spoilers {
			d := &s.pending[t]
			if d.op.Value == o.Old || !s.available(c.used, t, c.p) || s.waits(c, &d.op) {
				continue
			}
			if after, ok := now.step(&d.op); ok && (now.value == after.value || !s.needed(c, now.value, slot)) {
				s.push(c, after, after, s.uses.with(c.used, t), slot)
			}
		}
		return
	}
	want, observes := o.observes()
	if !observes {
		return // a write is illegal only if its version is too old, which nothing can fix
	}
	if s.needed(c, now.value, slot) {
		return
	}
	s.eachChainTo(c, now, want, func() {
		first := now
		for _, t := range slices.Backward(s.chain) {
			first, _ = first.step(&s.pending[t].op) // legal by construction
		}
		after, ok := first.step(o)
		if !ok {
			return
		}
		used := s.uses.with(c.used, s.chain...)
		for _, t := range s.chain {
			if s.unmet(s.pending[t].op.Value, c, want, used) {
				return
			}
		}
		s.push(c, first, after, used, slot)
	})
}

// eachChainTo calls found for each chain of indeterminate operations that installs want. A chain is a sequence of
// compare-and-sets that starts from a write or from the current value. Chains that repeat a value are skipped, because
// they are no better than shorter ones.
func (s *explorer[M]) eachChainTo(c *config[M], now content, want Value, found func()) {
	s.tried++
	if s.tried%1024 == 0 && s.overBudget() || s.why != "" {
		return // the number of chains can be exponential
	}
	s.onPath[want] = true
	for _, t := range s.makers[want] {
		if !s.available(c.used, t, c.p) || s.waits(c, &s.pending[t].op) {
			continue
		}
		s.chain = append(s.chain, t)
		switch o := &s.pending[t].op; {
		case o.Action == Write || now.value == o.Old:
			found()
		case !s.onPath[o.Old]:
			s.eachChainTo(c, now, o.Old, found)
		}
		s.chain = s.chain[:len(s.chain)-1]
	}
	s.onPath[want] = false
}

// available reports whether an unused indeterminate operation of a kind has been called by return p.
func (s *explorer[M]) available(used, kind, p uint32) bool {
	calls := s.pending[kind].opensAt
	n := s.uses.count(used, kind)
	return int(n) < len(calls) && calls[n] <= p
}

// order retraces the path to the top of the stack, and returns its linearization as indices into the history.
func (s *explorer[M]) order() []uint32 {
	if !s.witness {
		return nil
	}
	order := make([]uint32, 0, len(s.ops))
	place := func(op int32) { order = append(order, s.places[op]) }
	s.window.begin(s.plan)
	var c config[M]
	lastWrite := 0 // its position in order
	for i := range s.stack {
		next := &s.stack[i]
		if !next.entered && i < len(s.stack)-1 {
			continue
		}
		if next.hidden {
			order = slices.Insert(order, lastWrite, s.places[next.op])
		} else if next.op >= 0 {
			now := s.states.list[c.state]
			for _, t := range s.uses.added(c.used, next.used, now.value, s.pending) {
				d := &s.pending[t]
				if d.op.Action == Write {
					lastWrite = len(order)
				}
				order = append(order, d.places[s.uses.count(c.used, t)])
			}
			if s.ops[next.op].Action == Write {
				lastWrite = len(order)
			}
			place(next.op)
		}
		c = next.config
		s.settle(&c, place)
	}
	return order
}
