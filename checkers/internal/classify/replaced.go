package classify

import (
	"math"
	"slices"

	"github.com/sunder-dev/sunder/checkers/internal/register"
)

// replaced recognizes the anomalies in which the culprit found a value that had been replaced.
func (c *classifier) replaced() Result {
	r := Result{Value: c.culprit.Value}
	switch c.culprit.Action {
	case register.Read:
	case register.Swap:
		r.Value = c.culprit.Old
	default:
		return Result{}
	}
	settled := c.settled(r.Value)
	if settled >= c.culprit.Call {
		return Result{}
	}
	r.Second = c.successor(r.Value, settled)
	r.First = c.reappeared(r.Value, r.Second)
	if r.First != nil {
		r.Kind = Reappeared
		return r
	}
	switch {
	case c.culprit.Action == register.Swap:
		if r.Second != nil {
			r.Kind = StaleSwap
		}
	case r.Second != nil:
		r.Kind = c.fate(r.Value, r.Second, settled)
	default:
		r.First = c.rival(settled)
		if r.First != nil {
			r.Kind = Conflict
		} else if c.minimal {
			// The culprit would fit if the register had held its value at any time during the call.
			r.Kind = Stale
		}
	}
	return r
}

// settled considers the writes of v that the culprit may have seen. It returns a time by which all of them had taken
// effect, or [register.Never].
func (c *classifier) settled(v register.Value) int64 {
	if w := c.writer(v); w != nil {
		at := w.Return
		for i := range c.Ops {
			if o := &c.Ops[i]; o.found(v) {
				at = min(at, o.Return)
			}
		}
		return at
	}
	at, written := int64(math.MinInt64), v == register.Absent
	for _, w := range c.writers[v] {
		if w.Call <= c.culprit.Return {
			at, written = max(at, w.Return), true
		}
	}
	if !written {
		return register.Never
	}
	return at
}

// successor returns an operation of the proof that ended before the culprit began, and shows a value that is newer
// than v; nil if there is none. It prefers a write to a read, and then the earliest.
func (c *classifier) successor(v register.Value, settled int64) (first *Op) {
	for _, o := range c.proof {
		if o.Return >= c.culprit.Call || o.Action == register.Differ || o.Value == v || !c.newer(o, v, settled) {
			continue
		}
		if first == nil || o.writes() && !first.writes() || o.writes() == first.writes() && o.Return < first.Return {
			first = o
		}
	}
	return first
}

// newer reports whether the value that o shows was written after v.
func (c *classifier) newer(o *Op, v register.Value, settled int64) bool {
	if c.culprit.Action == register.Read && c.culprit.Version != 0 && o.Version != 0 {
		return o.Version > c.culprit.Version
	}
	w := o
	if !o.writes() {
		w = c.writer(o.Value)
	}
	if w != nil && (w.Call > settled || w.Action == register.Swap && w.Old == v && c.once(v)) {
		return true
	}
	// A read of a value that was written before the read began may itself be stale, and proves no order.
	return o.Call > settled && c.settled(o.Value) >= o.Call
}

// reappeared returns the operation that saw v before its successor replaced it, if the write of v can have been
// applied again since then. It returns nil if the culprit's answer is better explained by a node that lags.
func (c *classifier) reappeared(v register.Value, successor *Op) *Op {
	w := c.writer(v)
	if w == nil || successor == nil || !c.rewritable(v) {
		return nil
	}
	replacement := successor
	if !successor.writes() && c.writer(successor.Value) != nil {
		replacement = c.writer(successor.Value)
	}
	if w.Return < replacement.Call || c.seenAfter(successor.Value) || c.outlastsWrite(v) {
		return nil
	}
	for _, o := range c.proof {
		if o != c.culprit && o.found(v) && o.Call < successor.Return {
			return o
		}
	}
	return nil
}

// seenAfter reports whether v was found by an operation that began after the culprit ended.
func (c *classifier) seenAfter(v register.Value) bool {
	return c.exists(func(o *Op) bool { return o.Call > c.culprit.Return && o.found(v) })
}

// outlastsWrite reports whether this sequence occurs after the culprit: a write begins and is acknowledged, and a later
// operation still finds v.
func (c *classifier) outlastsWrite(v register.Value) bool {
	written := int64(register.Never)
	for i := range c.Ops {
		if o := &c.Ops[i]; o.writes() && o.Call > c.culprit.Return {
			written = min(written, o.Return)
		}
	}
	return c.exists(func(o *Op) bool { return o.Call > written && o.found(v) })
}

// fate decides whether only the culprit missed the value that replaced v, or the register lost that value.
func (c *classifier) fate(v register.Value, successor *Op, settled int64) Kind {
	w := c.writer(successor.Value)
	if w == nil {
		return Stale
	}
	if !c.seenAfter(w.Value) {
		seen := c.exists(func(o *Op) bool { return o.found(w.Value) })
		swapped, nodes := c.continuesFrom(v, successor.Return)
		final, lasting := c.endsWith(v), swapped || nodes[successor.Node] && c.majority(nodes)
		orphan := successor == w && !seen && c.elected(w.Call, c.culprit.Return)
		_, later := c.continuesFrom(v, c.culprit.Return)
		switch {
		case successor == w && (final || lasting && !seen || swapped && !c.rewritable(v)), orphan && c.majority(later):
			return Lost
		case final || lasting || c.wentBack(settled):
			return Reverted
		case orphan:
			return StaleOrLost
		}
	}
	if w.Return >= c.culprit.Call {
		return Inversion
	}
	return Stale
}

// rewritable reports whether the culprit may have found v because its write was applied again.
func (c *classifier) rewritable(v register.Value) bool {
	return len(c.writers[v]) > 0 && (c.culprit.Action != register.Read || c.culprit.Version == 0)
}

// wentBack reports whether the culprit's node had itself returned a newer value, and has not restarted since. A node
// that is merely behind does not do that.
func (c *classifier) wentBack(settled int64) bool {
	return c.culprit.Node != "" && c.exists(func(o *Op) bool {
		if o.Action != register.Read || o.Node != c.culprit.Node || o.Return >= c.culprit.Call {
			return false
		}
		w := c.writer(o.Value)
		return w != nil && w.Call > settled &&
			!slices.ContainsFunc(c.Restarts[o.Node], func(at int64) bool { return o.Call <= at && at <= c.culprit.Return })
	})
}

// endsWith reports whether the key has final reads, and all of them return v. If the history has no final phase, the
// reads after the culprit count as final, unless all of them come from the culprit's node.
func (c *classifier) endsWith(v register.Value) bool {
	from, confirmed := c.Final, false
	if from == register.Never {
		from = c.culprit.Return + 1
	}
	for i := range c.Ops {
		switch o := &c.Ops[i]; {
		case o.Action != register.Read || o.Call < from:
		case o.Value != v:
			return false
		case c.Final != register.Never || o.Node == "" || o.Node != c.culprit.Node:
			confirmed = true
		}
	}
	return confirmed
}

// continuesFrom examines the operations that began after the given time and found v. It returns whether any of them is
// a compare-and-set, and the nodes that served them.
func (c *classifier) continuesFrom(v register.Value, after int64) (swapped bool, nodes map[string]bool) {
	if !c.once(v) {
		return false, nil
	}
	nodes = make(map[string]bool)
	for i := range c.Ops {
		if o := &c.Ops[i]; o.Call > after && o.found(v) {
			swapped, nodes[o.Node] = swapped || o.Action == register.Swap, true
		}
	}
	return swapped, nodes
}

func (c *classifier) majority(nodes map[string]bool) bool {
	return c.Nodes > 0 && len(nodes) > c.Nodes/2
}

func (c *classifier) elected(from, to int64) bool {
	return slices.ContainsFunc(c.Elections, func(at int64) bool { return from < at && at <= to })
}

// rival returns a read of the proof that contradicts the culprit and may just as well be the stale one.
func (c *classifier) rival(settled int64) *Op {
	for _, o := range c.proof {
		if o.Action == register.Read && o.Value != c.culprit.Value && settled < o.Call &&
			c.settled(o.Value) < c.culprit.Call {
			return o
		}
	}
	return nil
}
