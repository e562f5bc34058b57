package harness

import "errors"

// ErrNotApplied marks an error after which it is certain that nothing has happened, and that
// nothing will. Wrapping it is a claim of proof: say in a comment what the proof is. An error
// that does not wrap it leaves a call in doubt.
var ErrNotApplied = errors.New("not applied")

// Refusal is the error of a call that the target has refused in its answer, for example because a compare-and-set
// found another value, or because another client holds the lock. It proves that the call changed nothing.
type Refusal struct {
	// Reason is recorded as it is: [history.Mismatch].
	Reason string
	// Found is what the target says that it found instead; nil if it found nothing. Known says that it told.
	Found *string
	Known bool
}

// Error implements error.
func (r Refusal) Error() string { return "refused: " + r.Reason }

// Unwrap returns [ErrNotApplied]: a refusal proves that nothing was changed.
func (r Refusal) Unwrap() error { return ErrNotApplied }

// ErrDidNothing marks the error of a deed that is known to have done nothing, and to do nothing: there is nothing to
// undo, and nothing that a fault may have broken half-way.
var ErrDidNothing = errors.New("nothing was done")

// ErrDownAlready is the error of [Injection.Hold] if other faults had taken all of the nodes down before.
var ErrDownAlready = errors.New("down already")

// ErrHopeless marks an error that says why the cluster does not serve, if waiting longer will not help.
var ErrHopeless = errors.New("waiting does not help")

// ErrUnsupported marks the error for something that a target or a fleet cannot do at all.
var ErrUnsupported = errors.New("unsupported")
