package fault

import (
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/history"
)

// View is the state of the cluster as a nemesis sees it.
type View struct {
	Nodes []string // the current members, in order
	Up    []string // the members that run, are not paused, and have a network
	// Unplugged are the nodes that have no network.
	Unplugged []string
	// Stranded are the nodes in Up that clients and the controller cannot reach.
	Stranded []string
	// Leaders are the nodes that report being leader, the one with the highest term first.
	Leaders []string
	// Companions are the client companions and the nodes of roles that run. Holders are the clients that believe they
	// hold a lock.
	Companions []string
	Holders    []string
	// Statuses has the status of each node that answered. A [Director] gets the latest ones that the run has seen, so
	// that it never waits for a node.
	Statuses map[string]history.Status
	// Elapsed is how long the load has lasted, and Left is the time left for faults. Elapsed, Left, Timing,
	// Speed, LogKept, Functions, Lease and Events are set for a [Director], but not for a [Nemesis].
	Elapsed, Left time.Duration
	// Active has the active faults of this fault stream, the oldest first. Some of them may be healed as soon as the
	// next one is in effect.
	Active []Active
	// Out are the nodes that are being replaced, and may not be members.
	Out []string
	// Sites has the nodes of each site, or is nil if there is only one site.
	Sites [][]string
	// OtherVersions are the versions that nodes can be restarted with.
	OtherVersions []string
	OfOther       []string // the members that run one of OtherVersions
	// Can are the capabilities of the fleet and the target.
	Can []capability.Name
	// Timing has the members' heartbeat interval and election timeout, or is nil if they are unknown.
	Timing *history.Timing
	// Adapt asks a [Director] to fit its faults to the target; see [target.Adaptive].
	Adapt bool
	// MajorityServes says that a [Director] can probe the members; see [target.MajorityServer].
	MajorityServes bool
	// Speed is as in harness.Test. Timing is in real time.
	Speed int
	// LogKept is the result of [target.LogCompactor].LogKept, or 0 if it is unknown.
	LogKept uint64
	// Functions is the result of [target.OperationLocator].OperationFunctions, or nil.
	Functions map[string][]string
	// Lease is how long the leases or locks of a workload last without renewal, or 0 if there are none.
	Lease time.Duration
	// Avoid lists the triggers of upstream bugs that faults must not provoke, such as [target.StalledGoroutines].
	// Provoke lists those that a [Director] should aim at. A trigger that a run has deferred moves from the first list
	// to the second.
	Avoid, Provoke []string
	// Defers tells a [Director] that the end of the run belongs to such a trigger.
	Defers bool
	// Failovers are the failures of the leader that a [Director] must include in the run.
	Failovers []history.FailureKind
	// Events says how often each event has happened so far. In the keys, only Event and What are set.
	Events map[Trigger]uint64
	// Seed is the seed of the run. It is set for a [Director], for choices that must follow from the seed in a known way.
	Seed uint64
}

// Active is an active fault: one that is being injected, in effect, or being healed.
type Active struct {
	ID    int
	Fault Fault
	// Since is when the fault took effect, counted from the start of the load. It is 0 until then.
	Since time.Duration
	// Changing says that the fault is being injected or healed. A request to heal it is ignored, except as
	// [ActionKind].Waits describes.
	Changing bool
	// Unconfirmed says that the injection has ended without an observed effect. The fault must still be healed.
	Unconfirmed bool
}
