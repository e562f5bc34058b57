// Package workload defines what clients do. Package workloads has the built-in implementations.
//
// # What is required
//
// One [Workload] serves all of its clients concurrently. Each client repeats these steps:
//
//  1. Next chooses a [Call], from seeded randomness and a [Turn].
//  2. The harness records the invocation.
//  3. Invoke makes the call through a [target.Client], whose methods it finds by type assertion. Needs names the
//     capabilities that promise those methods.
//  4. The harness records the [Answer]. After an error the outcome is unknown, and the client continues as a new
//     process, unless the call was read-only or the error wraps [target.ErrNotApplied].
//
// A workload does not judge answers; a checker does, from the history. Write unique values where you can, so that each
// read names the write that it saw. An [Entry] offers a workload on the command line.
//
// # Optional interfaces
//
// The harness finds these by type assertion, so add a compile-time assertion for each.
//
//	target.CheckerSelector    the checkers of the workload
//	OperationLister           an unknown verdict if an operation never succeeded
//	Finalizer                 calls after the last heal, which show lost writes
//	Sampler                   reading a few old keys after faults
//	FinalWriter               a write to each key after its last read, which shows a store that takes none
//	Settler                   a pause before those calls, so that leases expire
//	Expirer                   ending that pause as soon as they have
//	CanaryReader              a reader at each node, which shows stale reads
//	NoOpWriter                writes among that reader's calls, which show stale comparisons
//	WaitCaller                a waiting client at each node, which shows lost notifications
//	ProbeCaller               probing each member with every kind of call
//	OverdueReporter           finding a leader that does not do its own work, such as expiring leases
//	RangeSharer               separate keys beside a workload that numbers its keys alike
//	MinRateReporter           a lower minimum rate, for clients that wait for each other
//	HolderReporter            faults that select the holder of a lock
//	LeaseReporter             faults that outlast a lease
//	Enumerable                checking a restored snapshot
//	Relaxable                 testing a target that promises less than linearizability
//	Transactional             testing a target that promises an isolation level
//	Avoider                   leaving out requests that provoke a known bug
//	ReadBooster               more reads in runs with long faults
//	FallbackProvider          other options for a target that lacks a capability
//	TargetFitter              choosing a client interface by the target's capabilities
//	target.Namer              a name in the reports of Go tests
//	harness.CompanionStarter  clients in processes of their own, which faults can hit
//	Hosted                    running those processes through the command line's own program
//	harness.ProgramChecker    refusing a Go test whose program would not serve them
package workload
