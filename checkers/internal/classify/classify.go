// Package classify names the anomaly in a proof that a register is not linearizable.
//
// An anomaly is named only if its defining condition holds in the history of the key. The operations that a [Result]
// refers to are all in the proof, except for a failed write whose value was read.
package classify

import (
	"cmp"
	"slices"

	"github.com/sunder-dev/sunder/checkers/internal/register"
)

// Kind is a class of anomalies.
type Kind int

// The kinds of anomalies. In their definitions, the culprit is the operation that the proof blames, and v is the value
// that the culprit found in the register.
const (
	// Unnamed is a violation that fits no other kind.
	Unnamed Kind = iota
	// Phantom: no operation writes v.
	Phantom
	// Dirty: only a write that was reported as failed writes v.
	Dirty
	// SelfConflict: a compare-and-set was reported as failed because it found the value that only it writes.
	SelfConflict
	// RejectedLater: only one compare-and-set writes v. A read returned v, and that compare-and-set was then rejected
	// as a mismatch. The history does not show whether the read was dirty, or the compare-and-set was applied and then
	// evaluated again.
	RejectedLater
	// Reappeared: v was written once. It was seen, then replaced while its write was still pending, and then seen
	// again. The history does not show whether v was written again, or its replacement was lost.
	Reappeared
	// TwoVersions: a value was written once, and has two versions.
	TwoVersions
	// LostUpdate: two compare-and-sets replaced a value that was written once.
	LostUpdate
	// StaleSwap: a compare-and-set replaced v after another value had replaced it.
	StaleSwap
	// Lost: an acknowledged write replaced v, but no operation after the culprit sees that write, and the register
	// continued from v.
	Lost
	// Reverted: a value that replaced v is not seen after the culprit, and the culprit's node is not merely behind. The
	// history does not show whether that value was rolled back, or v was written again.
	Reverted
	// Inversion: a read returned the value of a pending write, and then the culprit returned the older v. The history
	// does not show whether the first read was premature, or the second one stale.
	Inversion
	// StaleOrLost: an acknowledged write replaced v, the leader changed, and no operation ever saw that write.
	StaleOrLost
	// Stale: the culprit found a value that had been replaced before its call began.
	Stale
	// Conflict: two reads returned different values, both written before either read began. One of the two is stale,
	// and the values alone do not show which.
	Conflict
	// FalseMismatch: a compare-and-set that expected v was rejected, and a later operation found v. Only an
	// indeterminate write that no operation saw can have replaced v. The culprit is the compare-and-set.
	FalseMismatch
)

// Op is an operation as its client recorded it.
type Op struct {
	register.Op
	Node string
}

// Key is the history of one register.
type Key struct {
	// Ops are the operations that may have had an effect or that saw a value, ordered by ID.
	Ops []Op
	// Failed are the writes and compare-and-sets that were reported as failed, each as a write.
	Failed []Op
	// Final is when the final reads of the run began; [register.Never] if the history has no such phase.
	Final int64
	// Nodes is the size of the cluster; 0 if it is not known.
	Nodes int
	// Restarts are the times at which the process of each node ended.
	Restarts map[string][]int64
	// Elections are the times at which a node won a new term.
	Elections []int64
}

// Result is a classified violation. Operations that do not apply to its kind are nil.
type Result struct {
	Kind    Kind
	Culprit *Op
	// Value is the value that the anomaly is about.
	Value register.Value
	// First is the failed write (Dirty, SelfConflict, RejectedLater), the operation that saw Value first (Reappeared,
	// TwoVersions), the first compare-and-set (LostUpdate), the other read (Conflict), or the operation that still found
	// Value (FalseMismatch).
	First *Op
	// Second is the operation that shows the higher version (TwoVersions), the second compare-and-set (LostUpdate), or
	// the operation that shows that Value had been replaced. A stale read may have no single operation that shows it.
	Second *Op
}

func (o *Op) definite() bool { return o.Return != register.Never }

func (o *Op) writes() bool { return o.Action == register.Write || o.Action == register.Swap }

// found reports whether the operation certainly found v.
func (o *Op) found(v register.Value) bool {
	return o.definite() && (o.Action == register.Read && o.Value == v || o.Action == register.Swap && o.Old == v)
}

// Of classifies a proof. minimal says that the proof has a legal order without its culprit.
func Of(k Key, p register.Proof, minimal bool) Result {
	c := newClassifier(k, p)
	if c.culprit == nil {
		return Result{}
	}
	c.minimal = minimal && !slices.ContainsFunc(p.Ops, func(o register.Op) bool { return o.Version != 0 })
	for _, rule := range []func() Result{c.unwritten, c.twoVersions, c.lostUpdate, c.falseMismatch, c.replaced} {
		if r := rule(); r.Kind != Unnamed {
			r.Culprit = cmp.Or(r.Culprit, c.culprit)
			return r
		}
	}
	return Result{Culprit: c.culprit}
}

// classifier holds a key, and the operations of its proof as they were recorded.
type classifier struct {
	Key
	proof   []*Op
	culprit *Op
	minimal bool
	writers map[register.Value][]*Op
}

func newClassifier(k Key, p register.Proof) *classifier {
	c := &classifier{Key: k, writers: make(map[register.Value][]*Op)}
	inProof := make(map[uint32]bool)
	for _, o := range p.Ops {
		inProof[o.ID] = true
	}
	for i := range k.Ops {
		o := &k.Ops[i]
		if o.writes() {
			c.writers[o.Value] = append(c.writers[o.Value], o)
		}
		if inProof[o.ID] {
			c.proof = append(c.proof, o)
		}
		if o.ID == p.Last && o.definite() {
			c.culprit = o
		}
	}
	return c
}

// writer returns the only write of a value, or nil unless there is exactly one. The initial value counts as a write.
func (c *classifier) writer(v register.Value) *Op {
	if v == register.Absent || len(c.writers[v]) != 1 {
		return nil
	}
	return c.writers[v][0]
}

// once reports whether the register can have held a value only once.
func (c *classifier) once(v register.Value) bool {
	return c.writer(v) != nil || v == register.Absent && len(c.writers[v]) == 0
}

func (c *classifier) exists(holds func(o *Op) bool) bool {
	for i := range c.Ops {
		if holds(&c.Ops[i]) {
			return true
		}
	}
	return false
}

// unwritten recognizes a read of a value that no successful or indeterminate operation writes.
func (c *classifier) unwritten() Result {
	v := c.culprit.Value
	if c.culprit.Action != register.Read || v == register.Absent || len(c.writers[v]) > 0 {
		return Result{}
	}
	failed := slices.DeleteFunc(slices.Clone(c.Failed), func(o Op) bool { return o.Value != v })
	switch {
	case len(failed) == 0:
		return Result{Kind: Phantom, Value: v}
	case failed[0].Call > c.culprit.Return:
		return Result{}
	case len(failed) > 1:
	case c.exists(func(o *Op) bool { return o.ID == failed[0].ID && o.found(v) }):
		return Result{Kind: SelfConflict, Value: v, First: &failed[0]}
	case c.culprit.Call < failed[0].Return && c.exists(func(o *Op) bool { return o.ID == failed[0].ID }):
		return Result{Kind: RejectedLater, Value: v, First: &failed[0]}
	}
	return Result{Kind: Dirty, Value: v, First: &failed[0]}
}

// twoVersions recognizes a write that the store applied at two versions.
func (c *classifier) twoVersions() Result {
	for _, a := range c.proof {
		for _, b := range c.proof {
			if a.Value == b.Value && a.Version != 0 && a.Version < b.Version && c.writer(a.Value) != nil {
				return Result{Kind: TwoVersions, Value: a.Value, First: a, Second: b}
			}
		}
	}
	return Result{}
}

// lostUpdate recognizes two successful compare-and-sets of one value.
func (c *classifier) lostUpdate() Result {
	for i, a := range c.proof {
		for _, b := range c.proof[i+1:] {
			if a.Action == register.Swap && b.Action == register.Swap && a.definite() && b.found(a.Old) && c.once(a.Old) {
				return Result{Kind: LostUpdate, Value: a.Old, First: a, Second: b}
			}
		}
	}
	return Result{}
}

// falseMismatch recognizes a proof in which one rejected compare-and-set is the only sign that a value was replaced.
// The proof ends with the operation that revealed it, which agrees with all others.
func (c *classifier) falseMismatch() Result {
	i := slices.IndexFunc(c.proof, func(o *Op) bool { return o.Action == register.Differ && c.culprit.found(o.Old) })
	if i < 0 {
		return Result{}
	}
	rejected := c.proof[i]
	v := rejected.Old
	for _, o := range c.proof {
		switch {
		case o == rejected, o.found(v) && (o == c.culprit || !o.writes()), o.writes() && o.Value == v:
		case o.definite():
			return Result{}
		case c.exists(func(r *Op) bool { return r.found(o.Value) && r.Return >= rejected.Call }):
			return Result{} // this write did take effect, and may be what the compare-and-set found
		}
	}
	return Result{Kind: FalseMismatch, Culprit: rejected, Value: v, First: c.culprit}
}
