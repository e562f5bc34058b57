package harness

import (
	"context"
	"errors"
	"fmt"

	"github.com/sunder-dev/sunder/harness/history"
)

// The names of files in a run directory.
//
// Deprecated: Use [history.File], [history.TestFile] and [history.LogDir].
const (
	HistoryFile = history.File
	TestFile    = history.TestFile
	LogDir      = history.LogDir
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

// Cut drops all traffic on links until the fault is healed.
//
// Deprecated: Use [Injection.Impair] with Drop.
func (in *Injection) Cut(ctx context.Context, links ...Link) error {
	return in.Impair(ctx, Impairment{Drop: true}, links...)
}

// Lose drops a share of the packets on links, from 0 to 1, until the fault is healed.
//
// Deprecated: Use [Injection.Impair] with Loss.
func (in *Injection) Lose(ctx context.Context, share float64, links ...Link) error {
	return in.Impair(ctx, Impairment{Loss: share}, links...)
}

// The states below have the names of those in package nemesis, so that overlapping faults of both are counted together.

// Kill kills nodes, and restarts them when the fault is healed.
//
// Deprecated: Use a [Deed] of the kind "kill", or [Injection.Hold].
func (in *Injection) Kill(ctx context.Context, nodes ...string) error {
	return in.Hold(ctx, State{Name: "killed", Ends: true, Enter: killNode, Leave: startNode}, nodes...)
}

// Pause pauses nodes, and resumes them when the fault is healed.
//
// Deprecated: Use a [Deed] of the kind "pause", or [Injection.Hold].
func (in *Injection) Pause(ctx context.Context, nodes ...string) error {
	return in.Hold(ctx, State{
		Name: "paused", OfProcess: true,
		Enter: func(ctx context.Context, n Node) error { return n.Pause(ctx) },
		Leave: func(ctx context.Context, n Node) error { return n.Resume(ctx) },
	}, nodes...)
}

// Unplug disconnects nodes from the network, and reconnects them when the fault is healed.
//
// Deprecated: Use a [Deed] of the kind "unplug", or [Injection.Hold].
func (in *Injection) Unplug(ctx context.Context, nodes ...string) error {
	step := func(do func(Unplugger, context.Context) error) func(context.Context, Node) error {
		return func(ctx context.Context, n Node) error {
			u, ok := n.(Unplugger)
			if !ok {
				return fmt.Errorf("a node of this fleet cannot be unplugged: %w", ErrUnsupported)
			}
			return do(u, ctx)
		}
	}
	return in.Hold(ctx, State{
		Name: "unplugged", NoNetwork: true, Enter: step(Unplugger.Unplug), Leave: step(Unplugger.Plug),
	}, nodes...)
}
