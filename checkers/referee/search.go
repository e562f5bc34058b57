package referee

import (
	"context"

	"github.com/anishathalye/porcupine"
)

// Search asks porcupine whether the steps are linearizable. The result is Unknown if ctx ends first.
//
// Porcupine must place every operation, even an indeterminate one that had no effect. Such a write can go last, and
// such a compare-and-set is modelled as a no-op where it finds another value.
func (r *Register[V]) Search(ctx context.Context, steps []Step[V]) porcupine.CheckResult {
	calls := make([]porcupine.Operation, len(steps))
	for i := range steps {
		calls[i] = porcupine.Operation{ClientId: i, Input: &steps[i], Call: steps[i].Call, Return: steps[i].Return}
	}
	model := porcupine.Model{
		Init: func() any { return state[V]{value: r.Initial} },
		Step: func(now, input, _ any) (bool, any) {
			before, step := now.(state[V]), input.(*Step[V])
			if ctx.Err() != nil {
				return false, before // aborts the search; the result is discarded below
			}
			after, ok := r.after(before, step)
			if !ok && step.Action == Swap && step.Return == Never {
				return true, before
			}
			return ok, after
		},
		Equal: func(a, b any) bool {
			x, y := a.(state[V]), b.(state[V])
			return x.version == y.version && x.exact == y.exact && r.Same(x.value, y.value)
		},
	}
	result := porcupine.CheckOperationsTimeout(model, calls, 0)
	if ctx.Err() != nil {
		return porcupine.Unknown
	}
	return result
}
