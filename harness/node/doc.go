// Package node defines what a fleet implements. A fleet is a way to run nodes, such as local processes or containers.
//
// # What is required
//
// A [Fleet] is used for one run, in this order:
//
//  1. Plan assigns each node an address for each port of the target. The addresses never change.
//  2. Placement returns that plan as one node sees it. The target turns it into a [Spec].
//  3. Launch starts the node's process and returns a [Node]. Nodes are launched concurrently.
//  4. Close ends all processes. They must also end if the controller is killed; see [Watchdog] and [KillWithParent].
//
// A method that changes a node or a link returns only when the change is in effect, because checkers rely on the
// recorded times. If it certainly changed nothing, its error wraps [ErrNoEffect]. The harness never changes the state
// of one node from two goroutines at once, and combines overlapping faults itself.
//
// Package fleet/fleettest is the conformance suite. Package fleet/provider offers a fleet on the command line.
//
// # Optional interfaces
//
// The harness finds these by type assertion, so add a line such as
//
//	var _ node.Shaper = (*Fleet)(nil)
//
// for each, or a wrong signature will remove the feature silently. Fleet.Can must also list the capability, if the
// table names one.
//
//	of a Fleet        capability     enables
//	Shaper            LinkCut, ...   partitions and the other faults of links, confirmed by counters
//	Prober                           confirming a fault on a link that the nodes do not use
//	LatencyMeter      LinkDelay      confirming a delay
//	Accelerator       NodeClock      running all clocks fast
//	VersionProvider                  restarting nodes with another version
//	LocalDisks                       Raft's rules on disk, and restoring a snapshot
//	CompanionPlanner                 telling members from other nodes before Plan
//	Inspector                        an error instead of a verdict if another program interfered
//	Remote                           ending the run as soon as the fleet loses its nodes
//	LimitedFleet                     stating which faults this machine rules out
//	DataKeeper                       the data of a failed run, if it lies outside the run's directory
//	target.Namer                     a name in the reports of Go tests
//
//	of a Node         capability     enables
//	Stopper           NodeStop       graceful restarts; upgrades otherwise kill the node
//	Relauncher        NodeRelaunch   restarts with another Spec: replacement, upgrades, restore
//	Unplugger         NodeUnplug     disconnecting a node from peers and clients
//	Wiper             NodeWipe       loss of a disk, replacement, restore
//	Corruptible       NodeRot        bit rot
//	FaultyDisk        NodeDisk       power failures, slow disks, I/O errors
//	MetadataLoser                    power failures that undo changes of directories
//	ClockSetter       NodeClock      clock faults
//	FailpointSetter   NodeFailpoint  crashes and stalls at failpoints
//	BlockCounter                     coverage, and stalls at blocks
//	DiskCopier                       LocalDisks for a node on another machine
//	ProgramReporter                  confirming a change of version without a quorum
//	Process                          measuring whether the node waited for a CPU
//	Dumper                           stacks in the report of a hang
//	LiveDumper                       stacks of a process that goes on running
//	RemoteClock                      the times of companions on another kernel
//	Drainer                          complete last lines in the report of an exit
//
// The log that a fleet gets for a node is a [GapRecorder], which it tells of output that it could not read.
//
// Reading Raft's messages (capability.LinkTap) needs sunder's internal decoders, so only its own fleets offer that.
package node
