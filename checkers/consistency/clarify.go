package consistency

import (
	"context"
	"slices"

	"github.com/anishathalye/porcupine"

	"github.com/sunder-dev/sunder/checkers/internal/classify"
	"github.com/sunder-dev/sunder/checkers/internal/register"
)

// clarify looks for a proof that blames the faulty operation. The first proof blames the first answer that no order of
// the values explains. That answer may be a correct read which only reveals an earlier wrong answer. clarify returns v
// unless porcupine confirms a clearer proof.
func (l linear) clarify(
	ctx context.Context, w *witness, v registerViolation, d register.Decision, limits register.Limits,
) registerViolation {
	var proof register.Proof
	switch {
	case v.Kind == classify.LostUpdate:
		proof = v.twoSwaps()
	case v.Kind == classify.SelfConflict: // it found a value that no other operation writes
		i := slices.IndexFunc(v.key.ops, func(o register.Op) bool { return o.ID == v.First.ID })
		proof = register.Proof{Ops: []register.Op{v.key.ops[i]}, Last: v.First.ID}
	case v.vague() && d.ByValue && slices.ContainsFunc(v.key.ops, func(o register.Op) bool { return o.Version != 0 }):
		// Versions order concurrent writes, so they show which of two reads is the stale one.
		d.ByValue = false
		proof = l.prove(ctx, v.key, d, limits)
	default:
		return v
	}
	if w.judge(ctx, proof) != porcupine.Illegal {
		return v
	}
	clearer := newRegisterViolation(v.h, v.key, proof, newTimeline(ctx, v.h, v.key, d, proof))
	if clearer.vague() {
		return v
	}
	clearer.line.Confirmed = true
	return clearer
}

// vague reports whether the proof leaves open what went wrong, or where.
func (v registerViolation) vague() bool {
	return v.Kind == classify.Unnamed || v.Kind == classify.Conflict || v.Kind == classify.StaleSwap
}

// twoSwaps returns a lost update's proof with only three operations: the two compare-and-sets, and the write of the
// value that both replaced. It blames the compare-and-set that was acknowledged last.
func (v registerViolation) twoSwaps() register.Proof {
	p := register.Proof{Last: v.Second.ID}
	if v.First.Return > v.Second.Return {
		p.Last = v.First.ID
	}
	for _, o := range v.key.ops {
		o.Version = 0
		switch {
		case o.ID == v.First.ID || o.ID == v.Second.ID:
			p.Ops = append(p.Ops, o)
		case o.Value == v.Value && (o.Action == register.Write || o.Action == register.Swap):
			o.Action, o.Old = register.Write, register.Absent
			p.Ops = append(p.Ops, o)
		}
	}
	return p
}
