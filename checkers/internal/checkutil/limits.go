// Package checkutil has what the built-in checkers of several subjects share: limits, parts of results, and questions
// about a history.
package checkutil

import (
	"context"
	"iter"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/budget"
	"github.com/sunder-dev/sunder/harness/history"
)

// Limited runs a check within the time and memory limits. A check that exceeds its budget may return at any point,
// because its result is then replaced by Unknown.
func Limited(
	ctx context.Context, o checking.Options, h *history.History,
	check func(*budget.Budget, *history.History) checking.Result,
) checking.Result {
	o = o.WithDefaults()
	ctx, cancel := context.WithTimeout(ctx, o.Time)
	defer cancel()
	b := budget.New(ctx, o.Memory)
	r := check(b, h)
	if !b.Step(0) {
		return checking.Result{Verdict: checking.Unknown, Why: b.Err().Error()}
	}
	return r
}

// These are upper estimates of the memory that a checker holds for one item, with the slack of growing slices and maps.
const (
	OpBytes   = 640 // a [history.Op], or a tenure
	CallBytes = 96  // a [history.Call] and a few numbers
	NoteBytes = 256 // a copy of a note
)

// Budgeted yields items until the budget is exhausted, and reserves the given bytes for each.
func Budgeted[T any](b *budget.Budget, bytes int, items iter.Seq[T]) iter.Seq[T] {
	return func(yield func(T) bool) {
		for item := range items {
			if !b.Step(1) || !b.Reserve(bytes) || !yield(item) {
				return
			}
		}
	}
}
