package harness

import (
	"context"
	"encoding/json"
	"math/rand/v2"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// Workload generates and makes the calls of clients. The other interfaces in this file are optional features of a
// workload.
type Workload interface {
	// Next generates a client's next call. It must be pure: the same randomness and turn give the same call.
	Next(r *rand.Rand, t Turn) Call
	// Invoke makes the call. Its error wraps [ErrNotApplied] only if the call certainly had no effect, and is a
	// [Refusal] if the target answered that it refuses the call. The [Answer] is recorded even if there is an error,
	// but without its Value if the call is known to have failed and was not refused.
	Invoke(ctx context.Context, c Client, call Call) (Answer, error)
	// Needs returns the capabilities that the target must have.
	Needs() []Capability
}

// NamedWorkload is one of several workloads of a test; see [Test].Workloads.
type NamedWorkload struct {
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
}

// Call is one call of a client.
type Call struct {
	F     string
	Key   string
	Value json.RawMessage
	// ReadOnly says that the call changes nothing, so that any error is a definite failure.
	ReadOnly bool
	// Timeout overrides [Test].OpTimeout, unless it is 0.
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

// Operator is a workload that lists its operations. An operation that never succeeds counts as untested.
type Operator interface{ Operations() []Operation }

// Operation describes one operation of a workload.
type Operation struct {
	F        string
	ReadOnly bool
	// Lasting says that the client decides when it ends, so that its duration is not a latency.
	Lasting bool
}

// Paced is a workload with a low rate of successful calls, because its clients wait for each other.
type Paced interface {
	// LeastRate returns the default for [Test].MinRate.
	LeastRate() float64
}

// Finalizer is a workload that makes final calls after all faults are healed. They are made at every member, or through
// the client companions if there are any.
type Finalizer interface {
	// Final returns the calls to make at each of these nodes, given the number of calls so far.
	Final(calls int) []Call
}

// Settling is a [Finalizer] that waits before its final calls. Settle returns how long to wait after the load has
// ended and the cluster serves, so that all leases have expired.
type Settling interface{ Settle() time.Duration }

// CanaryReader is a workload that has reads for canaries; see [Test].Canaries.
type CanaryReader interface {
	// CanaryRead returns a read-only call that reads what other clients are writing.
	CanaryRead(r *rand.Rand, t Turn) Call
}

// Holding is a workload whose clients hold a lock or a similar resource, so that faults can select the holder.
type Holding interface {
	// Holds reports whether a client is a holder after a call with this outcome.
	Holds(o Outcome) bool
	// Lease is how long a holder keeps the resource without contacting the cluster.
	Lease() time.Duration
}

// Avoider is a workload that can leave out the requests that provoke an [UpstreamBug].
type Avoider interface {
	// Avoid is called before the first call. It reports whether the workload has such requests, and leaves them out.
	Avoid(trigger string) bool
}
