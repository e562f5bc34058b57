package checkers

import (
	"context"
	"iter"

	"github.com/sunder-dev/sunder/checkers/internal/budget"
	"github.com/sunder-dev/sunder/harness/history"
)

// limited runs a check within the time and memory limits. A check that exceeds its budget may return at any point,
// because its result is then replaced by Unknown.
func (o Options) limited(
	ctx context.Context, h *history.History, check func(*budget.Budget, *history.History) Result,
) Result {
	o = o.orDefaults()
	ctx, cancel := context.WithTimeout(ctx, o.Time)
	defer cancel()
	b := budget.New(ctx, o.Memory)
	r := check(b, h)
	if !b.Step(0) {
		return Result{Verdict: Unknown, Why: b.Err().Error()}
	}
	return r
}

// These are upper estimates of the memory that a checker holds for one item, with the slack of growing slices and maps.
const (
	opBytes   = 640 // a [history.Op], or a tenure
	callBytes = 96  // a [history.Call] and a few numbers
	noteBytes = 256 // a copy of a note
)

// budgeted yields items until the budget is exhausted, and reserves the given bytes for each.
func budgeted[T any](b *budget.Budget, bytes int, items iter.Seq[T]) iter.Seq[T] {
	return func(yield func(T) bool) {
		for item := range items {
			if !b.Step(1) || !b.Reserve(bytes) || !yield(item) {
				return
			}
		}
	}
}
