package harness

import (
	"fmt"
	"slices"
	"strings"
)

// Capability names something that a fleet or a target can do, and that a fault, a workload or a target may need.
// Sunder compares these names to find out what can be combined in a run.
type Capability string

// What fleets can do.
const (
	// NodeAddress: all members see a node at the same address. Without it each sees the others at addresses of its own.
	NodeAddress Capability = "node.address"
	// NodeProgram: the fleet brings the target's program itself, such as by an image.
	NodeProgram Capability = "node.program"
	NodeKill    Capability = "node.kill"
	NodePause   Capability = "node.pause"
	NodeUnplug  Capability = "node.unplug" // its network goes, clients' way to it included
	NodeWipe    Capability = "node.wipe"   // what is on its disk goes, while it is down
	NodeRot     Capability = "node.rot"    // its files can be damaged, while it is down, by [Rotting]
	// NodeDisk: its disk can fail as disks do, by [Disked].
	NodeDisk Capability = "node.disk"
	// NodeFileNames: its disk can forget names of files, too, by [Disked.LoseNames].
	NodeFileNames Capability = "node.names"
	// NodeClock: each node has a clock that can be changed separately; see [Clocked]. This has an effect only if the
	// target's members use that clock, which the target declares with [Clock].
	NodeClock Capability = "node.clock"
	// NodeFailpoint: a node's process can be stopped at certain places in its code; see [Failpointed]. The program
	// must have been built with such places, which the target declares with [Failpoints].
	NodeFailpoint Capability = "node.failpoint"
	// NodeRelaunch: a node that ended is started with another program, or other arguments.
	NodeRelaunch Capability = "node.relaunch"
	LinkCut      Capability = "link.cut"
	LinkLoss     Capability = "link.loss"
	LinkDelay    Capability = "link.delay"
	LinkRate     Capability = "link.rate"
	// LinkReorder, LinkDuplicate and LinkCorrupt need a fleet that handles single packets, and not a stream of bytes.
	LinkReorder   Capability = "link.reorder"
	LinkDuplicate Capability = "link.duplicate"
	LinkCorrupt   Capability = "link.corrupt"
	ClientCut     Capability = "client.cut" // clients can be cut off from nodes that reach each other
)

// What targets can do.
const (
	// KV: clients read and write keys; CAS: they set a key if it holds a value that they name.
	KV  Capability = "kv"
	CAS Capability = "kv.cas"
	// MVCC: clients do whatever a store can that counts revisions: transactions, ranges, the past, watches (package mvcc).
	MVCC Capability = "kv.mvcc"
	// Txn: clients run transactions over several keys that append to lists and read them. TxnRegister: the same with
	// transactions that write registers and read them. A store can do both if its clients can read several keys at
	// one moment, and can write several keys at once on the condition that these have not changed since.
	Txn         Capability = "kv.txn"
	TxnRegister Capability = "kv.txn.register"
	// Await: clients wait for a key to change, and are told by the store.
	Await Capability = "kv.await"
	// KVTree: clients use a hierarchical store with transactions and sessions, as Consul's (package kvtree).
	KVTree Capability = "kv.tree"
	// Lock: clients take locks; targets that can do [CAS] need not say it.
	Lock Capability = "lock"
	// Lease: clients set keys under leases, which they keep alive, revoke, or let run out.
	Lease Capability = "lease"
	// Leader: members say who leads, so that faults can be aimed at it.
	Leader Capability = "leader"
	// What operators can ask of members, by [Operated].
	MoveLeader   Capability = "leader.move"
	Defragment   Capability = "store.defragment"
	SaveSnapshot Capability = "store.snapshot"
	Compact      Capability = "store.compact"
	// QuotaAlarm: members raise and clear, on request, an alarm that makes the cluster refuse writes. The target has
	// the method SetQuotaAlarm(ctx context.Context, n Node, id uint64, raised bool) error.
	QuotaAlarm Capability = "store.quota"
	// Members can be removed and added, by [Membered].
	ReplaceMember Capability = "member.replace"
	// Clock: members go by the clock that their node has, where it has one.
	Clock Capability = "clock"
	// TimeOfDay: members look at the time of day, too, and not only at how much time passes.
	TimeOfDay Capability = "clock.time-of-day"
	// Failpoints: members can be stopped at places in their code.
	Failpoints Capability = "failpoints"
	// MixVersions: members can run different versions of the target at the same time, and the run has more than one
	// version; see [VersionTeller].
	MixVersions Capability = "version.mix"
)

// ClientsCan returns what clients of a target can do: what it says, and what follows from that.
func ClientsCan(t Target) []Capability {
	can := slices.Clone(t.Can())
	if slices.Contains(can, CAS) && !slices.Contains(can, Lock) {
		can = append(can, Lock) // by a lease under a key
	}
	return can
}

// Missing returns what is needed and cannot be done, sorted.
func Missing(needs, can []Capability) []Capability {
	missing := slices.DeleteFunc(slices.Clone(needs), func(c Capability) bool { return slices.Contains(can, c) })
	slices.Sort(missing)
	return slices.Compact(missing)
}

// CanOn returns the capabilities that are available if a target runs on a fleet with the given capabilities: those of
// the fleet and of the target, without those that the target must be spared; see [Spared].
func CanOn(fleet []Capability, t Target) []Capability {
	spare := sparedOf(t)
	all := slices.Concat(fleet, t.Can())
	return slices.DeleteFunc(all, func(c Capability) bool { return slices.Contains(spare, c) })
}

func sparedOf(t Target) []Capability {
	if s, ok := t.(Spared); ok {
		return s.Spare()
	}
	return nil
}

// FitSpared returns an error if something that is needed is what a target is to be spared.
func FitSpared(who string, needs []Capability, name string, t Target) error {
	for _, c := range sparedOf(t) {
		if slices.Contains(needs, c) {
			return fmt.Errorf("%s needs %s, which %s is not meant to survive", who, c, name)
		}
	}
	return nil
}

// Lacks is the error that something which is asked for cannot be done.
type Lacks struct {
	Who, By string // "nemesis loss", "fleet local"
	What    []Capability
}

// Error says who needs what of whom.
func (l Lacks) Error() string {
	return fmt.Sprintf("%s needs %s, which %s does not have", l.Who, l.words(), l.By)
}

// Unwrap returns [ErrUnsupported].
func (l Lacks) Unwrap() error { return ErrUnsupported }

func (l Lacks) words() string {
	words := make([]string, len(l.What))
	for i, c := range l.What {
		words[i] = string(c)
	}
	return strings.Join(words, " and ")
}

// Fit returns a [Lacks] if something that is needed cannot be done.
func Fit(who string, needs []Capability, by string, can []Capability) error {
	if missing := Missing(needs, can); len(missing) > 0 {
		return Lacks{Who: who, By: by, What: missing}
	}
	return nil
}
