package referee

import (
	"context"
	"html"
	"io"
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
	model, calls := r.model(steps)
	return within(ctx, states, model, func(limited porcupine.Model) porcupine.CheckResult {
		return porcupine.CheckOperationsTimeout(limited, calls, 0)
	})
}

// Label describes a step in porcupine's visualization.
type Label struct {
	Row           int    // from 0
	Text, Tooltip string // plain text
}

// Visualize is like [Register.SearchWithin], but also writes porcupine's page to w, unless the result is Unknown. Each
// step has a label, and text returns a value as plain text. The page shows annotations as text.
func (r *Register[V]) Visualize(
	ctx context.Context, w io.Writer, steps []Step[V], states int,
	labels []Label, annotations []porcupine.Annotation, text func(V) string,
) (porcupine.CheckResult, error) {
	model, calls := r.model(steps)

	// The page shows operations as text, but states and metadata as HTML.
	model.DescribeOperation = func(input, _ any) string { return labels[input.(int)].Text }
	model.DescribeState = func(now any) string { return html.EscapeString(text(now.(progress[V]).value)) }
	model.DescribeOperationMetadata = func(tooltip any) string { return html.EscapeString(tooltip.(string)) }
	for i, label := range labels {
		calls[i].ClientId = label.Row
		calls[i].Metadata = label.Tooltip
	}

	var info porcupine.LinearizationInfo
	result := within(ctx, states, model, func(limited porcupine.Model) (result porcupine.CheckResult) {
		result, info = porcupine.CheckOperationsVerbose(limited, calls, 0)
		return result
	})
	if result == porcupine.Unknown {
		return result, nil
	}
	info.AddAnnotations(annotations)
	return result, porcupine.Visualize(model, info, w)
}

// within runs a search, and returns Unknown if ctx ends or the search reaches more than the given number of states.
func within(
	ctx context.Context, states int, model porcupine.Model, search func(porcupine.Model) porcupine.CheckResult,
) porcupine.CheckResult {
	exhausted := func() bool { return states < 0 || ctx.Err() != nil }
	if exhausted() {
		return porcupine.Unknown
	}

	limited := model
	limited.Step = func(from, input, output any) (bool, any) {
		if exhausted() {
			return false, from // aborts the search; the result is discarded below
		}
		ok, after := model.Step(from, input, output)
		if ok {
			states--
		}
		return ok, after
	}
	result := search(limited)
	if exhausted() {
		return porcupine.Unknown
	}
	return result
}

// progress is the state of porcupine's model.
type progress[V any] struct {
	state[V]
	placed *big.Int // a bit for each step, if any must wait for another
}

// model returns the register and the steps in porcupine's terms. The input of an operation is the index of its step.
func (r *Register[V]) model(steps []Step[V]) (porcupine.Model, []porcupine.Operation) {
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
	return porcupine.Model{
		Init: func() any { return progress[V]{state[V]{value: r.Initial}, new(big.Int)} },
		Step: func(from, input, _ any) (bool, any) {
			now, i := from.(progress[V]), input.(int)
			if before, waits := previous[i]; waits && now.placed.Bit(before) == 0 {
				return false, now
			}
			if len(previous) > 0 {
				now.placed = new(big.Int).SetBit(now.placed, i, 1)
			}
			after, ok := r.after(now.state, &steps[i])
			if !ok && steps[i].Action == Swap && steps[i].Return == Never {
				return true, now
			}
			return ok, progress[V]{after, now.placed}
		},
		Equal: func(a, b any) bool { // porcupine itself compares the sets of placed steps
			x, y := a.(progress[V]), b.(progress[V])
			return x.version == y.version && x.exact == y.exact && r.Same(x.value, y.value)
		},
	}, calls
}
