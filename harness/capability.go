package harness

import (
	"fmt"
	"slices"
	"strings"
)

// Capability names a feature of a fleet or a target that a fault, a workload or a target may need. Capabilities decide
// which parts can be combined in a run.
type Capability string

// Capabilities of fleets.
const (
	// NodeAddress means that all members reach a node at the same address. Without it, each pair has its own.
	NodeAddress Capability = "node.address"
	// NodeProgram means that the fleet provides the target's program, for example in an image.
	NodeProgram Capability = "node.program"
	// NodeImage means that nodes run in the target's container image.
	NodeImage  Capability = "node.image"
	NodeKill   Capability = "node.kill"
	NodeStop   Capability = "node.stop" // see [Stopper]
	NodePause  Capability = "node.pause"
	NodeUnplug Capability = "node.unplug" // see [Unplugger]
	NodeWipe   Capability = "node.wipe"   // see [Wiper]
	NodeRot    Capability = "node.rot"    // see [Rotting]
	NodeDisk   Capability = "node.disk"   // see [Disked]
	// NodeFileNames means that a disk can also lose unsynced directory entries; see [Disked.LoseNames].
	NodeFileNames Capability = "node.names"
	// NodeClock means that each node has its own clock; see [Clocked]. The target must have [Clock].
	NodeClock Capability = "node.clock"
	// NodeFailpoint means that failpoints can be set; see [Failpointed]. The target must have [Failpoints].
	NodeFailpoint Capability = "node.failpoint"
	NodeRelaunch  Capability = "node.relaunch" // see [Relauncher]
	LinkCut       Capability = "link.cut"
	LinkLoss      Capability = "link.loss"
	LinkDelay     Capability = "link.delay"
	LinkRate      Capability = "link.rate"
	// LinkReorder, LinkDuplicate and LinkCorrupt need a fleet that handles packets rather than byte streams.
	LinkReorder   Capability = "link.reorder"
	LinkDuplicate Capability = "link.duplicate"
	LinkCorrupt   Capability = "link.corrupt"
	// LinkHold and LinkHoldConnection mean that a link can keep back all its packets, or those of one TCP connection.
	LinkHold           Capability = "link.hold"
	LinkHoldConnection Capability = "link.hold-connection"
	ClientCut          Capability = "client.cut" // clients can be cut off from nodes that still reach each other
)

// Capabilities of targets.
const (
	KV  Capability = "kv"     // clients read and write keys
	CAS Capability = "kv.cas" // clients compare and set keys
	// MVCC means that clients use a store with revisions: transactions, ranges, past reads and watches (package mvcc).
	MVCC Capability = "kv.mvcc"
	// Txn means that clients run transactions that append to lists and read them, and TxnRegister that they run
	// transactions on registers. A store has both if it offers a snapshot read of several keys, and an atomic write of
	// several keys on the condition that they have not changed.
	Txn         Capability = "kv.txn"
	TxnRegister Capability = "kv.txn.register"
	// Await means that clients can block until a key changes.
	Await Capability = "kv.await"
	// KVTree means that clients use a hierarchical store with transactions and sessions, like Consul (package kvtree).
	KVTree Capability = "kv.tree"
	// Lock means that clients take locks. [CAS] implies it.
	Lock Capability = "lock"
	// Lease means that clients attach keys to leases, which they renew, revoke, or let expire.
	Lease Capability = "lease"
	// Leader means that members report the leader, so that faults can select it.
	Leader Capability = "leader"
	// These are requests of an operator; see [Operated]. LargeEntry is a write that changes nothing, and is too
	// large to share a message with other log entries.
	MoveLeader   Capability = "leader.move"
	Defragment   Capability = "store.defragment"
	SaveSnapshot Capability = "store.snapshot"
	Compact      Capability = "store.compact"
	LargeEntry   Capability = "store.large-entry"
	// QuotaAlarm means that members raise and clear, on request, an alarm that makes the cluster refuse writes. The
	// target has the method SetQuotaAlarm(ctx context.Context, n Node, id uint64, raised bool) error.
	QuotaAlarm Capability = "store.quota"
	// ReplaceMember means that members can be removed and added; see [Membered].
	ReplaceMember Capability = "member.replace"
	// Clock means that members use their node's clock, if the fleet provides one.
	Clock Capability = "clock"
	// TimeOfDay means that members read the wall clock, and not only the monotonic clock.
	TimeOfDay Capability = "clock.time-of-day"
	// Failpoints means that the members' program was built with failpoints.
	Failpoints Capability = "failpoints"
	// MixVersions means that the run has several versions, which can share a cluster; see [VersionTeller].
	MixVersions Capability = "version.mix"
	// RollVersions means that the run has two versions, and the cluster can change to the second; see [Upgradable].
	RollVersions Capability = "version.roll"
	// AccessControl means that clients change the permissions of users, and try them.
	AccessControl Capability = "access"
)

// Missing returns the capabilities that are in needs but not in can, sorted.
func Missing(needs, can []Capability) []Capability {
	missing := without(needs, can...)
	slices.Sort(missing)
	return slices.Compact(missing)
}

// Lacks is the error for missing capabilities.
type Lacks struct {
	Who, By string // the part that needs them and the part that lacks them: "nemesis loss", "fleet local"
	What    []Capability
}

// Error implements error.
func (l Lacks) Error() string {
	names := make([]string, len(l.What))
	for i, c := range l.What {
		names[i] = string(c)
	}
	return fmt.Sprintf("%s needs %s, which %s does not have", l.Who, strings.Join(names, " and "), l.By)
}

// Unwrap returns [ErrUnsupported].
func (l Lacks) Unwrap() error { return ErrUnsupported }

// Fit returns a [Lacks] error unless can includes all of needs.
func Fit(who string, needs []Capability, by string, can []Capability) error {
	if missing := Missing(needs, can); len(missing) > 0 {
		return Lacks{Who: who, By: by, What: missing}
	}
	return nil
}
