// Package capability names the features of fleets and targets. These declare which ones they have, and faults,
// workloads and targets declare which ones they need. A test whose parts do not fit is refused before anything starts.
//
// A capability is a declaration, which can depend on settings and is known before a fleet is opened. Where it stands
// for an interface, the part must also implement that. Your own parts may define further names.
package capability

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/internal/lists"
)

// Name names a feature of a fleet or a target that a fault, a workload or a target may need. Capabilities decide
// which parts can be combined in a run.
type Name string

// Capabilities of fleets.
const (
	// NodeAddress means that all members reach a node at the same address. Without it, each pair has its own.
	NodeAddress Name = "node.address"
	// NodeProgram means that the fleet provides the target's program, for example in an image.
	NodeProgram Name = "node.program"
	// NodeImage means that nodes run in the target's container image.
	NodeImage  Name = "node.image"
	NodeKill   Name = "node.kill"
	NodeStop   Name = "node.stop" // see node.Stopper
	NodePause  Name = "node.pause"
	NodeUnplug Name = "node.unplug" // see node.Unplugger
	NodeWipe   Name = "node.wipe"   // see node.Wiper
	NodeRot    Name = "node.rot"    // see node.Corruptible
	NodeDisk   Name = "node.disk"   // see node.FaultyDisk
	// NodeFileNames means that a disk can also lose unsynced directory entries; see node.FaultyDisk.LoseNames.
	NodeFileNames Name = "node.names"
	// NodeClock means that each node has its own clock; see node.ClockSetter. The target must have [Clock].
	NodeClock Name = "node.clock"
	// NodeFailpoint means that failpoints can be set; see node.FailpointSetter. The target must have [Failpoints].
	NodeFailpoint Name = "node.failpoint"
	NodeRelaunch  Name = "node.relaunch" // see node.Relauncher
	LinkCut       Name = "link.cut"
	LinkLoss      Name = "link.loss"
	LinkDelay     Name = "link.delay"
	LinkRate      Name = "link.rate"
	// LinkReorder, LinkDuplicate and LinkCorrupt need a fleet that handles packets rather than byte streams.
	LinkReorder   Name = "link.reorder"
	LinkDuplicate Name = "link.duplicate"
	LinkCorrupt   Name = "link.corrupt"
	// LinkHold and LinkHoldConnection mean that a link can keep back all its packets, or those of one TCP connection.
	LinkHold           Name = "link.hold"
	LinkHoldConnection Name = "link.hold-connection"
	LinkReset          Name = "link.reset"  // one TCP connection of a link can be reset
	LinkRefuse         Name = "link.refuse" // a cut link can refuse TCP connections
	ClientCut          Name = "client.cut"  // clients can be cut off from nodes that still reach each other
)

// Capabilities of targets.
const (
	KV  Name = "kv"     // clients read and write keys
	CAS Name = "kv.cas" // clients compare and set keys
	// Delete means that clients delete keys, and implement workloads.Deleter.
	Delete Name = "kv.delete"
	// MVCC means that clients use a store with revisions: transactions, ranges, past reads and watches (package mvcc).
	MVCC Name = "kv.mvcc"
	// Txn means that clients run transactions that append to lists and read them, and TxnRegister that they run
	// transactions on registers. A store has both if it offers a snapshot read of several keys, and an atomic write of
	// several keys on the condition that they have not changed.
	Txn         Name = "kv.txn"
	TxnRegister Name = "kv.txn.register"
	// Bank means that clients transfer amounts between accounts, and Counter that they add to counters. A target
	// declares them only if its clients implement workloads.Banker and workloads.Counter. Otherwise the workloads use
	// [Txn], and a counter can also use the [CAS] of a linearizable store.
	Bank    Name = "kv.bank"
	Counter Name = "kv.counter"
	// Set means that clients implement workloads.SetClient. Otherwise the workload uses [Txn].
	Set Name = "kv.set"
	// Await means that clients can block until a key changes.
	Await Name = "kv.await"
	// KVTree means that clients use a hierarchical store with transactions and sessions, like Consul (package kvtree).
	KVTree Name = "kv.tree"
	// Lock means that clients take locks. [CAS] implies it.
	Lock Name = "lock"
	// Lease means that clients attach keys to leases, which they renew, revoke, or let expire.
	Lease Name = "lease"
	// Leader means that members report the leader, so that faults can select it.
	Leader Name = "leader"
	// These are requests of an operator; see target.Operator. LargeEntry is a write that changes nothing, and is too
	// large to share a message with other log entries. SmallEntry is such a write of a few bytes.
	MoveLeader   Name = "leader.move"
	Defragment   Name = "store.defragment"
	SaveSnapshot Name = "store.snapshot"
	Compact      Name = "store.compact"
	LargeEntry   Name = "store.large-entry"
	SmallEntry   Name = "store.small-entry"
	// LargeState means that members store and delete ballast on request; see target.BallastStorer.
	LargeState Name = "store.large-state"
	// QuotaAlarm means that members raise and clear, on request, an alarm that makes the cluster refuse writes; see
	// target.QuotaAlarmer.
	QuotaAlarm Name = "store.quota"
	// ReadOnlyAfterError means that a member whose disk has returned an error refuses writes on purpose, until it is
	// restarted. A restart then follows every injected error.
	ReadOnlyAfterError Name = "store.read-only-after-error"
	// ReplaceMember means that members can be removed and added; see target.MembershipChanger.
	ReplaceMember Name = "member.replace"
	// Clock means that members use their node's clock, if the fleet provides one.
	Clock Name = "clock"
	// TimeOfDay means that members read the wall clock, and not only the monotonic clock.
	TimeOfDay Name = "clock.time-of-day"
	// Failpoints means that the members' program was built with failpoints.
	Failpoints Name = "failpoints"
	// MixVersions means that the run has several versions, which can share a cluster; see target.VersionReporter.
	MixVersions Name = "version.mix"
	// RollVersions means that the run has two versions, and the cluster can change to the second; see target.Upgradable.
	RollVersions Name = "version.roll"
	// AccessControl means that clients change the permissions of users, and try them.
	AccessControl Name = "access"
)

// The capabilities of reading the Raft messages between members. A run has a tap if it has both.
const (
	// LinkTap means that a fleet can read the traffic between members. fault.View.Can has it only if the run has a tap,
	// and so the events fault.VoteGranted, fault.AppendAcknowledged and fault.CommitAdvanced.
	LinkTap Name = "link.tap"
	// RaftMessages means that a target's members use a known wire format; see target.Tappable.
	RaftMessages Name = "raft.messages"
)

// Missing returns the capabilities that are in needs but not in can, sorted.
func Missing(needs, can []Name) []Name {
	missing := lists.Without(needs, can...)
	slices.Sort(missing)
	return slices.Compact(missing)
}

// MissingError is the error for missing capabilities.
type MissingError struct {
	Who, By string // the part that needs them and the part that lacks them: "nemesis loss", "fleet local"
	What    []Name
}

// Error implements error.
func (l MissingError) Error() string {
	names := make([]string, len(l.What))
	for i, c := range l.What {
		names[i] = string(c)
	}
	return fmt.Sprintf("%s needs %s, which %s does not have", l.Who, strings.Join(names, " and "), l.By)
}

// Unwrap returns [ErrUnsupported].
func (l MissingError) Unwrap() error { return ErrUnsupported }

// Check returns a [MissingError] error unless can includes all of needs.
func Check(who string, needs []Name, by string, can []Name) error {
	if missing := Missing(needs, can); len(missing) > 0 {
		return MissingError{Who: who, By: by, What: missing}
	}
	return nil
}

// ErrUnsupported marks the error for a feature that a target or a fleet does not have.
var ErrUnsupported = errors.New("unsupported")
