package register

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/anishathalye/porcupine"
)

const maxAlternatives = 8

// Alternatives returns the values that the last operation of a proof could legally have found, given the prefix of ops
// up to its return. There may be others unless all is true. A write has no alternatives.
func (p Proof) Alternatives(ctx context.Context, ops []Op, d Decision, limits Limits) (legal []Value, all bool) {
	ops = judged(ops, d)
	at := slices.IndexFunc(ops, func(o Op) bool { return o.ID == p.Last })
	if d.ByVersion || at < 0 || ops[at].Action == Write {
		return nil, false
	}
	last := ops[at]
	known := upTo(ops, last.Return)
	at = slices.IndexFunc(known, func(o Op) bool { return o.ID == p.Last })
	for _, v := range candidates(known, last) {
		if last.Action == Differ && v == last.Old {
			continue // the operation reported that it did not find this value
		}
		if ctx.Err() != nil { // there may be many candidates, and not every engine polls ctx
			return legal, false
		}
		known[at] = finding(last, v)
		switch (decider{ctx: ctx, limits: limits}).auto(known).Result {
		case porcupine.Ok:
			legal = append(legal, v)
			if len(legal) == maxAlternatives {
				return legal, false
			}
		case porcupine.Illegal:
		default:
			return legal, false
		}
	}
	return legal, true
}

// finding returns an operation as if it had found another value.
func finding(o Op, v Value) Op {
	o.Version = 0
	if o.Action == Swap {
		o.Old = v
	} else {
		o.Action, o.Value, o.Old = Read, v, Absent
	}
	return o
}

// candidates returns the values that o could have found according to real-time order. A value is ruled out if another
// write began after the value's last write had returned, and itself returned before o began. Values of indeterminate
// writes come last.
func candidates(known []Op, o Op) []Value {
	latest := map[Value]int64{Absent: earliest} // by value: the last return of an operation that installs it
	replaced := int64(earliest)
	for i := range known {
		w := &known[i]
		v, ok := w.installs()
		if !ok || w.ID == o.ID {
			continue
		}
		latest[v] = max(w.Return, latest[v])
		if w.Return < o.Call {
			replaced = max(replaced, w.Call)
		}
	}
	var settled, uncertain []Value
	for _, v := range slices.Sorted(maps.Keys(latest)) {
		switch {
		case latest[v] == Never:
			uncertain = append(uncertain, v)
		case latest[v] >= replaced:
			settled = append(settled, v)
		}
	}
	return append(settled, uncertain...)
}

// Order returns the IDs of a proof's operations, except the last, in a legal order. It omits indeterminate operations
// that are not needed. It returns nil if there is no such order, or no time to find it.
func (p Proof) Order(ctx context.Context) []uint32 {
	s := ordering{ctx: ctx, dead: make(map[string]bool)}
	for _, o := range p.Ops {
		if o.ID != p.Last {
			s.ops = append(s.ops, o)
		}
	}
	s.done = make([]bool, len(s.ops))
	if !s.explain(content{}) {
		return nil
	}
	return s.order
}

// ordering searches for a legal order, and tries completed operations before indeterminate ones.
type ordering struct {
	ctx   context.Context
	ops   []Op
	done  []bool
	order []uint32
	dead  map[string]bool // states known to be dead ends
}

func (s *ordering) explain(now content) bool {
	first, left := int64(Never), false // the earliest return among the remaining completed operations
	for i, o := range s.ops {
		if !s.done[i] && !o.indeterminate() {
			first, left = min(first, o.Return), true
		}
	}
	if !left {
		return true
	}
	place := fmt.Sprint(s.done, now)
	if s.dead[place] || s.ctx.Err() != nil {
		return false
	}
	for _, indeterminate := range []bool{false, true} {
		for i, o := range s.ops {
			if s.done[i] || o.indeterminate() != indeterminate || o.Call > first || s.waits(&o) {
				continue
			}
			after, ok := now.step(&o)
			if !ok {
				continue
			}
			s.done[i], s.order = true, append(s.order, o.ID)
			if s.explain(after) {
				return true
			}
			s.done[i], s.order = false, s.order[:len(s.order)-1]
		}
	}
	s.dead[place] = true
	return false
}

// waits reports whether an earlier operation of the same client is not in the order yet.
func (s *ordering) waits(o *Op) bool {
	for i := range s.ops {
		if !s.done[i] && o.follows(&s.ops[i]) {
			return true
		}
	}
	return false
}
