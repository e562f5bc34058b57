package target

import (
	"errors"
	"time"
)

// ErrNotApplied marks an error that proves that a call had no effect and never will. When you wrap it, state the proof
// in a comment. Any other error leaves the outcome of a call unknown.
var ErrNotApplied = errors.New("not applied")

// Refusal is the error of a call that the target refused in its answer, for example because a compare-and-set found
// another value, or because another client holds the lock. It proves that the call changed nothing.
type Refusal struct {
	// Reason is recorded verbatim, such as [history.Mismatch].
	Reason string
	// Found is the value that the target found instead, or nil if there was none. It is valid only if Known is set.
	Found *string
	Known bool
}

// Error implements error.
func (r Refusal) Error() string { return "refused: " + r.Reason }

// Unwrap returns [ErrNotApplied].
func (r Refusal) Unwrap() error { return ErrNotApplied }

// Redirect is the error of a call whose answer names the member that serves its key; see [Sharded].
type Redirect struct {
	To string // a node name
	// Err decides the outcome of the call, like any other error. It must not be nil.
	Err error
}

// Error implements error.
func (r Redirect) Error() string { return "redirected to " + r.To + ": " + r.Err.Error() }

// Unwrap returns Err.
func (r Redirect) Unwrap() error { return r.Err }

// ErrPermanent marks an error of [Target].Ready that will not go away, so that the run stops waiting.
var ErrPermanent = errors.New("waiting does not help")

// TransientError is an error that a correct member may give for longer than a probe's patience, because only a timer
// of its own ends it. The probe then waits that long for this member.
type TransientError interface {
	error
	RecoversWithin() time.Duration
}
