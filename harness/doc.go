// Package harness runs one test: it launches a cluster, lets clients call it while a nemesis injects faults, and
// records a history. It does not judge that history. From Go, start with the root package, sunder, which fills in a
// [Test], calls [Run], and checks the result. A [LiveChecker] can judge the history while it grows.
//
// Each of these packages says what an implementation must do:
//
//	target    a system under test
//	workload  what clients do; also [CompanionStarter] and [ProgramChecker]
//	fault     faults, and how they are chosen and injected
//	node      a fleet, which runs nodes; see fleet/provider for its flags
//
// Package history is the record of a run, capability names what the parts need and offer, and fleet has the built-in
// fleets. For your own tests, cluster starts a real cluster, and harnesstest a fake one.
package harness
