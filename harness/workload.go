package harness

import (
	"context"
	"encoding/json"
	"math/rand/v2"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// Workload is what clients do.
type Workload interface {
	// Next makes up the next call of a process. It is pure: the same randomness and the same
	// turn give the same call.
	Next(r *rand.Rand, t Turn) Call
	// Invoke makes the call. Its error wraps [ErrNotApplied] only if the call certainly had no effect, and is a
	// [Refusal] if the target answered that it refuses the call. The [Answer] is recorded even if there is an error,
	// but without its Value if the call is known to have failed and was not refused.
	Invoke(ctx context.Context, c Client, call Call) (Answer, error)
	// Needs returns what the target must be able to do.
	Needs() []Capability
}

// Answer is what came of a call.
type Answer struct {
	// Value is the result of the call as it is recorded in the history. For a register, it is what the key holds
	// after the call, if the answer says so.
	Value json.RawMessage
	Stamp history.Stamp
}

// Operator is a workload that says which operations it is to call. Each of them must have succeeded, or it was not
// tested.
type Operator interface{ Operations() []Operation }

// Operation is one of the operations of a workload.
type Operation struct {
	F string
	// ReadOnly says that it changes nothing.
	ReadOnly bool
	// Lasting says that it goes on until its client ends it, so that how long it took says nothing.
	Lasting bool
}

// Paced is a workload of which fewer calls succeed than of others, as clients wait for each other.
type Paced interface {
	// LeastRate is how many calls a second must succeed, if the test does not say.
	LeastRate() float64
}

// Finalizer is a workload that wants last calls, once all faults are healed: at every member, or by the companions that
// clients call, if there are any.
type Finalizer interface {
	// Final returns the calls that each of them makes, given how many calls were made so far.
	Final(calls int) []Call
}

// Settling is a [Finalizer] that waits before its last calls. Settle returns how long to wait after the load has
// ended and the cluster serves, so that everything that expires by itself has expired.
type Settling interface{ Settle() time.Duration }

// Turn is what a workload may base its next call on.
type Turn struct {
	Worker int // from 0
	// Rank is a number by which workers can be given roles: every n-th rank is found at each node.
	Rank  int
	Seq   int // calls made by this worker so far
	Calls int // calls of all workers so far; of the failed ones, only those that the target refused
	// Elapsed is how long the load has lasted.
	Elapsed time.Duration
	// Last is what became of this worker's last call; nil before the first.
	Last *Outcome
	// Seen returns the value that was last seen under a key, by any client.
	Seen func(key string) (json.RawMessage, bool)
	// Alone says that no other workload runs beside this one.
	Alone bool
}

// Call is one call of a client.
type Call struct {
	F     string
	Key   string
	Value json.RawMessage
	// ReadOnly says that the call changes nothing: if it fails, it has failed.
	ReadOnly bool
	// Timeout is after how long the call is given up; 0 is what the test says.
	Timeout time.Duration
	// Lasting says that the call goes on until its timeout, or until the load ends.
	Lasting bool
	// Process is the one that calls; the run sets it.
	Process int
}

// Outcome is what became of a call.
type Outcome struct {
	Call Call
	// Kind is [history.OK], [history.Fail] or [history.Info].
	Kind   history.Kind
	Answer Answer
	// Err is nil only if the call succeeded.
	Err error
}
