package referee

import (
	"context"
	"math"
	"math/big"

	"github.com/anishathalye/porcupine"
)

// Search asks porcupine whether the steps are linearizable. The result is Unknown if ctx ends first.
//
// Porcupine must place every operation, even an indeterminate one that had no effect. Such a write can go last, and
// such a compare-and-set is modelled as a no-op where it finds another value.
func (r *Register[V]) Search(ctx context.Context, steps []Step[V]) porcupine.CheckResult {
	return r.SearchWithin(ctx, steps, math.MaxInt)
}

// SearchWithin is like [Register.Search], but also gives up after it has reached the given number of states.
func (r *Register[V]) SearchWithin(ctx context.Context, steps []Step[V], states int) porcupine.CheckResult {
	exhausted := func() bool { return states < 0 || ctx.Err() != nil }
	if exhausted() {
		return porcupine.Unknown
	}

	calls := make([]porcupine.Operation, len(steps))
	previous := map[int]int{} // by step: the one before it of the same client
	last := map[uint32]int{}
	for i, step := range steps {
		calls[i] = porcupine.Operation{ClientId: i, Input: i, Call: step.Call, Return: step.Return}
		if before, ok := last[step.Client]; ok && step.Client != 0 && steps[before].Return == step.Call {
			previous[i] = before
		}
		last[step.Client] = i
	}
	type progress struct {
		state[V]
		placed *big.Int // a bit for each step, if any must wait for another
	}
	model := porcupine.Model{
		Init: func() any { return progress{state[V]{value: r.Initial}, new(big.Int)} },
		Step: func(from, input, _ any) (bool, any) {
			now, i := from.(progress), input.(int)
			if exhausted() {
				return false, now // aborts the search; the result is discarded below
			}
			if before, waits := previous[i]; waits && now.placed.Bit(before) == 0 {
				return false, now
			}
			if len(previous) > 0 {
				now.placed = new(big.Int).SetBit(now.placed, i, 1)
			}
			after, ok := r.after(now.state, &steps[i])
			if !ok && steps[i].Action == Swap && steps[i].Return == Never {
				states--
				return true, now
			}
			if ok {
				states--
			}
			return ok, progress{after, now.placed}
		},
		Equal: func(a, b any) bool { // porcupine itself compares the sets of placed steps
			x, y := a.(progress), b.(progress)
			return x.version == y.version && x.exact == y.exact && r.Same(x.value, y.value)
		},
	}
	result := porcupine.CheckOperationsTimeout(model, calls, 0)
	if exhausted() {
		return porcupine.Unknown
	}
	return result
}
