package register

import (
	"context"
	"slices"

	"github.com/anishathalye/porcupine"

	"github.com/sunder-dev/sunder/checkers/ddmin"
)

// Proof is a small sub-history that is not linearizable, which proves that the whole history is not.
//
// [Prove] takes only steps that cannot make a legal history illegal. It removes a suffix, observations, and writes of
// values that no remaining operation can have observed. It may also weaken a compare-and-set to its write or its read.
// Package referee confirms the result.
type Proof struct {
	// Ops are sorted by call. Those that had not returned when Last did are indeterminate.
	Ops []Op
	// Last is the ID of the operation whose return made the history illegal.
	Last uint32
}

// Prove minimizes a history that d found illegal. If ctx ends first, the proof is valid but not minimal.
func Prove(ctx context.Context, ops []Op, d Decision, limits Limits) Proof {
	ops = judged(ops, d)
	m := minimizer{ctx: ctx, limits: limits}
	var part []Op
	if d.stretch != nil {
		// A stretch proves something only while a write hides the earlier ones, so each step is tested against them.
		part = d.stretch
		if d.ByValue {
			// Unlike judged, keep every operation: one that is indeterminate here may have returned after the stretch.
			part = withoutVersions(part)
		}
		end := m.illegalFrom(part)
		known := upTo(ops, end)
		part = m.withOrigins(m.fewerOps(upTo(part, end), known), known)
	} else {
		known := named(m.firstIllegal(ops, d), ops)
		part = m.fewerValues(renumber(known))
		part = m.withOrigins(named(m.fewerOps(part, part), ops), known)
	}
	byCall(part)
	p := Proof{Ops: part}
	last := int64(earliest)
	for _, o := range part {
		if !o.indeterminate() && o.Return >= last {
			last, p.Last = o.Return, o.ID
		}
	}
	return p
}

// judged returns the history as the decision used it: without versions if the values alone are illegal.
func judged(ops []Op, d Decision) []Op {
	if !d.ByValue {
		return ops
	}
	// Without versions, an indeterminate compare-and-set from a value to itself has no effect.
	return slices.DeleteFunc(withoutVersions(ops),
		func(o Op) bool { return o.indeterminate() && o.Action == Swap && o.Old == o.Value })
}

type minimizer struct {
	ctx    context.Context
	limits Limits
}

func (m *minimizer) decide(ops []Op) Decision {
	if m.ctx.Err() != nil {
		return Decision{Result: porcupine.Unknown}
	}
	return decider{ctx: m.ctx, limits: m.limits}.auto(ops)
}

func (m *minimizer) illegal(ops []Op) bool { return m.decide(ops).Result == porcupine.Illegal }

// firstIllegal returns the shortest illegal prefix, restricted to the conflicting values if the engine names them.
// Binary search works because every prefix of a linearizable history is linearizable.
func (m *minimizer) firstIllegal(ops []Op, d Decision) []Op {
	var returns []int64
	for i := range ops {
		if !ops[i].indeterminate() {
			returns = append(returns, ops[i].Return)
		}
	}
	slices.Sort(returns)
	returns = slices.Compact(returns)
	legal, illegal := -1, len(returns)-1
	var part []Op // the operations on the values in conflict, if the engine names them
	// found records a conflict in the prefix up to return at, and looks for an earlier prefix that already has it.
	found := func(known []Op, at int, conflict []Value) {
		illegal, part = at, nil
		if conflict == nil {
			return
		}
		few := renumber(project(withoutDifferences(known), conflict))
		if !m.illegal(few) {
			return
		}
		low := legal
		for illegal-low > 1 {
			if middle := (low + illegal) / 2; m.illegal(upTo(few, returns[middle])) {
				illegal = middle
			} else {
				low = middle
			}
		}
		part = upTo(few, returns[illegal])
	}
	found(ops, illegal, d.conflict)
	// With a single violation, the prefix just before the known one is legal, so probe that first.
	for before := part != nil; illegal-legal > 1; before = !before && part != nil {
		probe := (legal + illegal) / 2
		if before {
			probe = illegal - 1
		}
		known := upTo(ops, returns[probe])
		if d := m.decide(known); d.Result == porcupine.Illegal {
			found(known, probe, d.conflict)
		} else {
			legal = probe
		}
	}
	if part == nil && illegal >= 0 {
		part = upTo(ops, returns[illegal])
	}
	return part
}

// upTo returns the prefix up to time t. Operations that had not returned by then become indeterminate.
func upTo(ops []Op, t int64) []Op {
	known := make([]Op, 0, len(ops))
	for _, o := range ops {
		if o.Call > t {
			continue
		}
		if o.Return > t {
			if _, installs := o.installs(); !installs {
				continue
			}
			o.Return, o.Version = Never, 0
		}
		known = append(known, o)
	}
	return known
}

// project restricts a history to some values. The history must have no Differ.
func project(ops []Op, keep []Value) []Op {
	kept := make([]bool, values(ops))
	for _, v := range keep {
		if int(v) < len(kept) {
			kept[v] = true
		}
	}
	var part []Op
	for _, o := range ops {
		switch found, installed := kept[o.Old], kept[o.Value]; {
		case o.Action != Swap:
			if installed {
				part = append(part, o)
			}
		case found && installed:
			part = append(part, o)
		case installed:
			part = append(part, asWrite(o))
		case found && !o.indeterminate():
			part = append(part, asRead(o))
		}
	}
	return part
}

// asWrite weakens a compare-and-set to its write.
func asWrite(o Op) Op { o.Action, o.Old = Write, Absent; return o }

// asRead weakens a compare-and-set to its read.
func asRead(o Op) Op { o.Action, o.Value, o.Old, o.Version = Read, o.Old, Absent, 0; return o }

// fewerValues removes values, with all operations on them.
func (m *minimizer) fewerValues(ops []Op) []Op {
	if rest := withoutDifferences(ops); len(rest) < len(ops) {
		if !m.illegal(rest) {
			return ops
		}
		ops = rest
	}
	all := make([]Value, values(ops))
	for v := range all {
		all[v] = Value(v)
	}
	kept := ddmin.Minimize(m.ctx, len(all), func(keep []int) bool { return m.illegal(project(ops, pick(all, keep))) })
	return project(ops, pick(all, kept))
}

// fewerObservations removes read-only operations. That is always sound, and it makes most other removals possible.
func (m *minimizer) fewerObservations(ops []Op) []Op {
	var observers []int
	for i, o := range ops {
		if _, installs := o.installs(); !installs {
			observers = append(observers, i)
		}
	}
	without := func(keep []int) []Op {
		kept := make([]bool, len(ops))
		for _, k := range keep {
			kept[observers[k]] = true
		}
		var rest []Op
		for i, o := range ops {
			if _, installs := o.installs(); installs || kept[i] {
				rest = append(rest, o)
			}
		}
		return rest
	}
	ops = without(ddmin.Minimize(m.ctx, len(observers), func(keep []int) bool { return m.illegal(without(keep)) }))
	plain := slices.Clone(ops)
	for i, o := range plain {
		if o.Action == Swap {
			plain[i] = asWrite(o)
		}
	}
	if m.illegal(plain) {
		return plain // no comparison matters
	}
	return ops
}

// fewerOps removes operations, and weakens compare-and-sets, while the rest proves that all is illegal.
func (m *minimizer) fewerOps(ops, all []Op) []Op {
	byCall(ops)
	ops = m.fewerObservations(ops)
	for {
		kept := ddmin.Minimize(m.ctx, len(ops), func(keep []int) bool {
			rest := pick(ops, keep)
			return provable(all, rest) && m.illegal(rest)
		})
		size := len(ops)
		ops = pick(ops, kept)
		for i, o := range ops {
			if o.Action != Swap || m.ctx.Err() != nil {
				continue
			}
			weaker := []Op{asWrite(o)}
			if !o.indeterminate() {
				weaker = append(weaker, asRead(o))
			}
			for _, w := range weaker {
				rest := slices.Clone(ops)
				rest[i] = w
				if provable(all, rest) && m.illegal(rest) {
					ops, size = rest, -1
					break
				}
			}
		}
		if len(ops) == size || m.ctx.Err() != nil {
			return ops
		}
	}
}

// withOrigins adds the missing writes of observed values. The proof does not need them, but they show a reader where
// the values came from.
func (m *minimizer) withOrigins(part, known []Op) []Op {
	installed := make(map[Value]bool)
	for _, o := range part {
		if v, ok := o.installs(); ok {
			installed[v] = true
		}
	}
	for _, o := range slices.Clone(part) {
		v, ok := o.observes()
		if !ok || v == Absent || installed[v] {
			continue
		}
		installed[v] = true
		origin := -1
		for i := range known {
			if w, ok := known[i].installs(); ok && w == v && known[i].Call <= o.Return &&
				(origin < 0 || known[i].Call > known[origin].Call) {
				origin = i
			}
		}
		if origin < 0 || slices.ContainsFunc(part, func(o Op) bool { return o.ID == known[origin].ID }) {
			continue
		}
		if more := append(slices.Clone(part), asWrite(known[origin])); m.illegal(renumber(more)) {
			part = more
		}
	}
	return part
}

func pick[T any](all []T, keep []int) []T {
	list := make([]T, len(keep))
	for i, k := range keep {
		list[i] = all[k]
	}
	return list
}

// renumber gives the values small numbers.
func renumber(ops []Op) []Op {
	ops = slices.Clone(ops)
	names := map[Value]Value{Absent: Absent}
	name := func(v *Value) {
		n, ok := names[*v]
		if !ok {
			n = Value(len(names))
			names[*v] = n
		}
		*v = n
	}
	for i := range ops {
		name(&ops[i].Value)
		name(&ops[i].Old)
	}
	return ops
}

// named undoes renumber: it restores the value IDs that the operations of part have in ops.
func named(part, ops []Op) []Op {
	at := make(map[uint32]int, len(part))
	for i, o := range part {
		at[o.ID] = i
	}
	for _, o := range ops {
		i, ok := at[o.ID]
		if !ok {
			continue
		}
		switch p := &part[i]; p.Action {
		case o.Action:
			p.Value, p.Old = o.Value, o.Old
		case Write:
			p.Value = o.Value
		default: // a compare-and-set weakened to a read
			p.Value = o.Old
		}
	}
	return part
}
