// Package harness runs one test: it launches a cluster, lets clients call it while a nemesis injects faults, and
// records everything as a history. It does not judge the history; package checkers does.
//
// The package is meant for users who add a target, a fleet, a workload or a fault. To run a test from Go, start with
// the root package, sunder, which fills in a [Test], calls [Run], and checks the result.
//
// # A run
//
// [Run] goes through these phases:
//
//  1. Launch. The [Fleet] starts one process for each node, as the [Target] specifies. The run waits until all
//     members are ready and agree on a leader.
//  2. Load. Each client asks the [Workload] for a call, records its invocation, makes it, and records the outcome.
//     Meanwhile each fault stream ([Lane], [Schedule] or [Hands]) injects faults, confirms their effect, and heals
//     them. An observer records what the nodes report and log.
//  3. Heal. The remaining faults are healed, and the load continues for a moment.
//  4. Recover. The run waits until the cluster serves again, and restarts nodes that have exited.
//  5. Final. Clients make their last reads, and the states of the members are recorded for comparison.
//
// Faults are healed and nodes are stopped even if the run is cancelled or one of its goroutines panics.
//
// # What to implement
//
// A system under test needs only [Target], and a [Client] with the methods that a workload asks for. A call that
// returns an error has an unknown outcome, unless the error wraps [ErrNotApplied]. All other interfaces of a target
// are optional, and the harness finds them by type assertion. The most useful ones are:
//
//   - [Reporter], so that faults can select the leader, and [Witness], so that no term is missed
//   - [Timed], so that faults last as long as elections do
//   - [Hasher], so that diverged members are found
//
// A way to run nodes, such as on remote machines, implements [Fleet] and [Node], and [Shaper] for network faults.
//
// A fault is data: a [Fault] lists actions ([Deed]), and a [DeedKind] carries out one kind of action through an
// [Injection]. A [Nemesis] or a [Director] decides which fault comes next, from a [View] and seeded randomness.
//
// Each part declares its [Capability] values, and [Test.Validate] refuses a combination that cannot work.
//
// # Terms
//
// Some exported names predate the terms of the manual:
//
//	Deed       fault action
//	Takes      impact of a fault
//	Lane       fault stream
//	Aim        target selector, such as "leader"
//	Shape      variant of a fault, such as "halves"
//	Standing   active fault
//	Hands      interactive fault stream
//	Tide       variable load
package harness
