package target

import (
	"errors"

	"github.com/sunder-dev/sunder/harness/history"
)

// ErrMismatch proves that a compare-and-set found another value. Every [Refusal] for [history.Mismatch] matches it.
//
// Deprecated: Use a [Refusal] with the reason [history.Mismatch].
var ErrMismatch error = Refusal{Reason: history.Mismatch}

// Found is an [ErrMismatch] with the value that the target found: nil if there was none.
//
// Deprecated: Use a [Refusal] with Found and Known.
type Found struct{ Value *string }

// Error implements error.
func (f Found) Error() string { return ErrMismatch.Error() }

// Unwrap returns the equivalent [Refusal].
func (f Found) Unwrap() error { return Refusal{Reason: history.Mismatch, Found: f.Value, Known: true} }

// Is lets [errors.Is] match a mismatch with [ErrMismatch], whatever value was found.
func (r Refusal) Is(target error) bool { return r.Reason == history.Mismatch && target == ErrMismatch }

// As lets [errors.As] convert a mismatch with a known value to a [Found].
func (r Refusal) As(target any) bool {
	found, ok := target.(*Found)
	if !ok || !r.Known || !errors.Is(r, ErrMismatch) {
		return false
	}
	found.Value = r.Found
	return true
}
