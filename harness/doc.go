// Package harness runs one test: it launches a cluster, lets clients call it while a nemesis injects faults, and
// records everything as a history. It does not judge the history; package checkers does. To run a test from Go, start
// with the root package, sunder, which fills in a [Test], calls [Run], and checks the result.
//
// These are the names that matter:
//
//   - [Test] describes a run, and [Test.Validate] refuses an impossible one.
//   - [Run] runs it, and reports its [Progress].
//   - [Interactive] lets a program or a person inject faults meanwhile.
//   - [LiveChecker] judges the history while it grows.
//
// # The packages below this one
//
// Each of these describes what is required of an implementation, and lists its optional interfaces:
//
//	target          what a system under test implements
//	workload        what clients do
//	fault           faults as data, how they are chosen, and how they are injected
//	node            what a fleet implements: a way to run nodes and to impair their links
//	fleet/provider  how the command line offers and opens a fleet
//
// These support them:
//
//	capability      the features that the parts declare, so that [Test.Validate] can refuse a combination
//	cluster         a running cluster, for tests of a target, a fleet or a fault action
//	harnesstest     a fake cluster, for tests of a workload or a fault
//	fleet/...       the fleets: local, netns, docker and ssh
//	history         the record of a run, which is the only input of checkers and reports
//	programs        builds servers from source, with the packages clock and failpoint
//
// The engine is internal. Package control runs processes and impairs links, observe records what nodes report, streams
// times the faults, and clients makes the calls.
//
// # A run
//
// [Run] goes through these phases:
//
//  1. Launch. The [node.Fleet] starts one process for each node, as the [target.Target] specifies. The run waits until
//     all members are ready and agree on a leader.
//  2. Load. Each client asks the [workload.Workload] for a call, records its invocation, makes it, and records the
//     outcome. Meanwhile each [fault.Stream], a [fault.Schedule] or an [Interactive] stream injects faults, confirms
//     their effect, and heals them. An observer records what the nodes report and log, and a [LiveChecker] may end the
//     load at the first violation.
//  3. Heal. The remaining faults are healed, and the load continues for a moment.
//  4. Recover. The run waits until the cluster serves again, and restarts nodes that have exited.
//  5. Final. Clients make their last reads, and the states of the members are recorded for comparison.
//
// Faults are healed and nodes are stopped even if the run is cancelled or one of its goroutines panics.
//
// Two optional interfaces of a workload are in this package, because they need the whole test. A [CompanionStarter]
// runs its clients as processes that faults can hit, and a [ProgramChecker] checks that these can start.
package harness
