package workload

import (
	"context"
	"encoding/json"
	"flag"
	"math/rand/v2"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
)

// Workload generates and makes the calls of clients.
type Workload interface {
	// Next generates a client's next call. It must be pure: the same randomness and turn give the same call.
	Next(r *rand.Rand, t Turn) Call
	// Invoke makes the call. Its error wraps [target.ErrNotApplied] only if the call certainly had no effect, and is a
	// [target.Refusal] if the target answered that it refuses the call. The [Answer] is recorded even if there is an
	// error, but without its Value if the call is known to have failed and was not refused.
	Invoke(ctx context.Context, c target.Client, call Call) (Answer, error)
	// Needs returns the capabilities that the target must have.
	Needs() []capability.Name
}

// Named is one of several workloads of a test; see harness.Test.Workloads.
type Named struct {
	Name string
	Workload
}

// Turn is the input from which a workload generates a client's next call.
type Turn struct {
	Worker int // the client's number, from 0
	// Rank is a number for assigning roles: for any n, Rank modulo n takes every value at each node.
	Rank  int
	Seq   int // calls made by this client so far
	Calls int // calls of all clients so far, without those that failed and were not refused
	// Elapsed is how long the load has lasted.
	Elapsed time.Duration
	// Last is the outcome of this client's last call, or nil before the first.
	Last *Outcome
	// Seen returns the value that any client last saw under a key.
	Seen func(key string) (json.RawMessage, bool)
	// Alone says that no other workload runs beside this one.
	Alone bool
	// Provoke has the triggers of known bugs that the run aims at, each with the value of Elapsed from which it does.
	// It must not be changed.
	Provoke map[string]time.Duration
}

// Provokes reports whether the run now aims at the trigger of a known bug.
func (t Turn) Provokes(trigger string) bool {
	from, ok := t.Provoke[trigger]
	return ok && t.Elapsed >= from
}

// Call is one call of a client.
type Call struct {
	F     string
	Key   string
	Value json.RawMessage
	// ReadOnly says that the call changes nothing, so that any error is a definite failure.
	ReadOnly bool
	// Timeout overrides harness.Test.OpTimeout, unless it is 0.
	Timeout time.Duration
	// Lasting says that the call continues until its timeout or the end of the load, like a watch.
	Lasting bool
	// Process is the calling process in the history. The harness sets it.
	Process int
}

// Answer is the result of a call.
type Answer struct {
	// Value is the result as it is recorded in the history. For a register, it is the value of the key after the call,
	// if the target reports it.
	Value json.RawMessage
	Stamp history.Stamp
}

// Outcome is a completed call.
type Outcome struct {
	Call Call
	// Kind is [history.OK], [history.Fail] or [history.Info].
	Kind   history.Kind
	Answer Answer
	// Err is nil only if the call succeeded.
	Err error
}

// Entry describes a workload in a catalogue.
type Entry struct {
	About string
	// New declares the workload's options. The function that it returns fails if they are invalid.
	New func(options *flag.FlagSet) func(seed uint64) (Workload, error)
}
