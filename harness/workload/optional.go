package workload

import (
	"math/rand/v2"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
)

// OperationLister is a workload that lists its operations. An operation that never succeeds counts as untested.
type OperationLister interface{ Operations() []Operation }

// Operation describes one operation of a workload.
type Operation struct {
	F        string
	ReadOnly bool
	// Lasting says that the client decides when it ends, so that its duration is not a latency.
	Lasting bool
}

// MinRateReporter is a workload with a low rate of successful calls, because its clients wait for each other.
type MinRateReporter interface {
	// LeastRate returns the default for harness.Test.MinRate.
	LeastRate() float64
}

// Finalizer is a workload that makes final calls after all faults are healed. They are made at every member, or through
// the client companions if there are any.
type Finalizer interface {
	// Final returns the calls to make at each of these nodes, given the number of calls so far.
	Final(calls int) []Call
}

// Settler is a [Finalizer] that waits before its final calls. Settle returns how long to wait after the load has
// ended and the cluster serves, so that all leases have expired.
//
// If it also has the method Expired(Outcome) bool, its final calls must be reads. They are repeated at one member
// meanwhile, and the wait ends once each has had an outcome for which Expired is true.
type Settler interface{ Settle() time.Duration }

// CanaryReader is a workload that has reads for canaries; see harness.Test.Canaries.
type CanaryReader interface {
	// CanaryRead returns a read-only call that reads what other clients are writing.
	CanaryRead(r *rand.Rand, t Turn) Call
}

// HolderReporter is a workload whose clients hold a lock or a similar resource, so that faults can select the holder.
type HolderReporter interface {
	// Holds reports whether a client is a holder after a call with this outcome.
	Holds(o Outcome) bool
	// Lease is how long a holder keeps the resource without contacting the cluster.
	Lease() time.Duration
}

// Avoider is a workload that can leave out the requests that provoke a [target.UpstreamBug].
type Avoider interface {
	// Avoid is called before the first call. It reports whether the workload has such requests, and leaves them out,
	// except in the turns for which [Turn.Provokes] holds.
	Avoid(trigger string) bool
}

// Relaxable is a workload that can test a promise weaker than [target.Linearizable].
type Relaxable interface {
	// ForPromise returns a workload with the calls and the checkers for a promise, or nil if it cannot test it.
	// Members may take the given time to converge.
	ForPromise(promise string, convergence time.Duration) Workload
}

// Transactional is a workload of transactions, whose checkers take their isolation level from the description of the
// run.
type Transactional interface{ Isolates() bool }

// Enumerable is a workload of registers that can name all its keys.
type Enumerable interface {
	// ReadAll returns a read of each key, given the number of calls so far.
	ReadAll(calls int) []Call
}

// LeaseReporter is a workload whose clients have leases or locks. Lease is how long these last without renewal, so that
// faults can outlast them.
type LeaseReporter interface{ Lease() time.Duration }

// ReadBooster is a workload that can spend more of its calls on reads.
type ReadBooster interface {
	// ReadingMore returns such a workload.
	ReadingMore() Workload
}

// FallbackProvider is a workload that can run without some capabilities if its options are changed.
type FallbackProvider interface {
	// OptionsWithout returns those options, or nil if the workload cannot do without the capabilities.
	OptionsWithout(missing []capability.Name) map[string]string
}

// TargetFitter is a workload that can use several client interfaces. A type assertion cannot choose among them, because
// one client type may serve targets with different capabilities.
type TargetFitter interface {
	// ForTarget returns the workload for the clients of one run, given the capabilities that the target declares. It
	// must have the same checkers, and at least the same operations.
	ForTarget(can []capability.Name) Workload
}

// Hosted is a workload whose companions are processes of the running program.
type Hosted interface {
	// Host tells the workload that the program serves its companions, and finds the target by this name.
	Host(target string)
}

// Sampler is a workload that can read a small sample of its keys, including those that the load has left behind.
type Sampler interface {
	Finalizer
	SampleReads(calls int) []Call
}

// NoOpWriter is a workload that has writes which certainly change nothing, such as a comparison that must fail.
type NoOpWriter interface {
	// NoOpWrite returns such a call, marked as read-only, whose answer shows what other clients are writing.
	NoOpWrite(r *rand.Rand, t Turn) Call
}

// FinalWriter is a workload that can change the keys of each of its final reads.
type FinalWriter interface {
	Finalizer
	WriteAfter(read Call) Call
}

// Expirer is a [Settler] whose final reads show when there is nothing left to wait for.
type Expirer interface {
	Expired(Outcome) bool
}

// WaitCaller is a workload with clients that wait for changes.
type WaitCaller interface {
	// WaitingCall returns the next call of a client that waits at one member for a key of its own to change. That is a
	// lasting call, which returns at the first change, or one that prepares it. ok is false if c cannot wait that way.
	WaitingCall(c target.Client, r *rand.Rand, t Turn) (call Call, ok bool)
	// WakingCall returns the next call of a client that ends a wait: a write of its key, and then a read that shows
	// whether its member has the change. ok is false once both have succeeded.
	WakingCall(waiting Call, t Turn) (call Call, ok bool)
}

// ProbeCaller is a workload that can generate a call of a given kind. The call is well-formed, so that only a member
// that works can answer it.
type ProbeCaller interface {
	ProbeCall(r *rand.Rand, t Turn, f string) Call
}

// OverdueReporter is a workload that knows when its store should have done something by itself.
type OverdueReporter interface {
	// Overdue returns work that a leader which has been in office since some time should have finished by asOf, or nil.
	// It also returns the last time at which a client saw that the work was unfinished.
	Overdue(leaderSince, asOf time.Time) (*history.Unfinished, time.Time)
}

// RangeSharer is a workload that numbers its keys like other workloads do. If a test has two, the harness calls
// UseSecondRange on the second, so that their keys stay apart.
type RangeSharer interface {
	UseSecondRange()
}
