package history

import (
	"encoding/json"
	"time"
)

// The values of events that are not clients' operations. Their F names which one it is.
const (
	FTest     = "test"     // Controller, once and first: a [Test]
	FPhase    = "phase"    // Controller: the run enters a [Phase]
	FMachine  = "machine"  // Controller, once, after the load: a [Machine]
	FRecovery = "recovery" // Controller, once, at the end of [PhaseRecover]: a [Recovery]
	FLast     = "last"     // Controller, once for each workload, in [PhaseFinal]: the [Last] calls
	FClaim    = "claim"    // Observer: a [Claim] of the event's node
	FStatus   = "status"   // Observer: a [Status] of the event's node
	FHash     = "hash"     // Observer: a [Hash] of the event's node
	FTold     = "told"     // Observer: what the event's node tells in its log, a [Told]
	FLost     = "lost"     // Observer: a client at the event's node holds something no more, a [Lost]
	FGuarded  = "guarded"  // Observer: what the resource at the event's node did with a write, a [Guarded]
	FAlias    = "alias"    // Observer: the event's node is known to others by an [Alias]
	FAlarm    = "alarm"    // Observer: the event's node logs that something is badly wrong with it, an [Alarm]
	FExit     = "exit"     // Observer: the event's node ended by itself, an [Exit]; Err says how
	FMembers  = "members"  // Controller: who is a member of the cluster from now on
	FFinding  = "finding"  // Controller: a violation was found while the run is under way, a [Finding]
	FHeal     = "heal"     // Nemesis: a fault is undone
)

// Test describes the run that a history is of: enough to check it again with nothing else.
type Test struct {
	Version  int       `json:"version"` // of the format: 1
	Started  time.Time `json:"started"` // wall clock at time 0
	Target   string    `json:"target"`
	Fleet    string    `json:"fleet"`
	Workload string    `json:"workload"`
	Nemesis  string    `json:"nemesis"`
	Seed     uint64    `json:"seed"`
	Nodes    []string  `json:"nodes"`
	// Companions are the nodes beside the cluster: clients in processes of their own, the resource that a lock guards.
	Companions []string `json:"companions,omitempty"`
	// Sites are the nodes that are near each other, if there are several, and SitesApart how long what goes from one to
	// another takes, one way.
	Sites      [][]string    `json:"sites,omitempty"`
	SitesApart time.Duration `json:"sites_apart_ns,omitempty"`

	Clients  int      `json:"clients"`
	Checkers []string `json:"checkers"`
	Command  string   `json:"command"` // the command line that runs it again
	// Workloads are those of a run that has several side by side, and is empty otherwise. Workload is then their names,
	// joined by commas, and Checkers, Operations, Reads and Lasting are those of all.
	Workloads []Workload `json:"workloads,omitempty"`
	// ConsistencyModel is the model that transactions must satisfy; empty is strict serializability.
	ConsistencyModel string `json:"consistency_model,omitempty"`
	// Canaries are the processes that only read during the load, whatever becomes of other calls; see [Notes.ByCanary].
	Canaries []int `json:"canaries,omitempty"`
	// Operations are those that clients are to call; each must have succeeded, or it was not tested.
	Operations []string `json:"operations,omitempty"`
	// Reads are those of them that change nothing; see [Notes.ReadOnly].
	Reads []string `json:"reads,omitempty"`
	// Lasting are those of them that go on until their client ends them: how long they took says nothing.
	Lasting []string `json:"lasting,omitempty"`
	// DirectCalls says that a call succeeds only if the node of its events answers it.
	DirectCalls bool `json:"direct_calls,omitempty"`
	// MinRate is how many calls a second must succeed, while a quorum can be reached, for a pass to mean something.
	MinRate float64 `json:"min_rate,omitempty"`
	// FailFast says that the first finding was to end the load.
	FailFast bool `json:"fail_fast,omitempty"`
	// RecoverWithin is how soon the cluster must serve once every fault is healed.
	RecoverWithin time.Duration `json:"recover_within_ns,omitempty"`
	// Bug names what was planted, which the run is to find, and Hunt is the command of a run that is made to find it.
	Bug  string `json:"bug,omitempty"`
	Hunt string `json:"hunt,omitempty"`
	// Lesson is what the run demonstrates, if it is a demo.
	Lesson string `json:"lesson,omitempty"`
	// Unrelated are the checkers whose violations the planted bug cannot cause. They do not count as finding it.
	Unrelated []string `json:"unrelated,omitempty"`
	// KnownBugs are the known bugs of the target's version, and the findings that the user has accepted.
	KnownBugs []KnownBug `json:"known_bugs,omitempty"`
	// Tells are what nodes tell in their logs beside claims; see [Told].
	Tells []string `json:"tells,omitempty"`
	// Timing is how the target's members are set, if it tells.
	Timing *Timing `json:"timing,omitempty"`
	// Caveat is what the target's documentation says that the run must expect; empty if nothing.
	Caveat  string            `json:"caveat,omitempty"`
	Options map[string]string `json:"options,omitempty"`
	// Drawn are the options that nobody chose, and that the seed decided.
	Drawn []string          `json:"drawn,omitempty"`
	Build map[string]string `json:"build,omitempty"` // versions of sunder, Go, the kernel
}

// Timing says how the members of a target detect that their leader is gone. The leader sends them a message every
// Heartbeat. A member stands for election if it has not heard from the leader for some time, which is at least
// Election.
type Timing struct {
	Heartbeat time.Duration `json:"heartbeat_ns"`
	Election  time.Duration `json:"election_ns"`
}

// Phase is a part of a run. Each lasts until the next one is noted.
type Phase string

// The phases, in their order.
const (
	PhaseLaunch  Phase = "launch"  // nodes start; nothing is expected of the cluster
	PhaseLoad    Phase = "load"    // clients call and the nemesis acts
	PhaseHeal    Phase = "heal"    // every fault is undone
	PhaseRecover Phase = "recover" // the cluster is given time to serve again
	PhaseFinal   Phase = "final"   // it serves: last reads at every node
	PhaseEnd     Phase = "end"     // the last call has ended
)

// Claim says that a node leads a term.
type Claim struct {
	Term uint64 `json:"term"`
	// Source is "log" (the node's own words) or "status" (its answer to a poll).
	Source string `json:"source"`
}

// Status is what a node answers about itself.
type Status struct {
	Role   string `json:"role"` // leader, follower, candidate, ...
	Term   uint64 `json:"term"`
	Leader string `json:"leader,omitempty"`
	// Vague says that the target cannot tell role and term of one and the same moment: a
	// leader's answer is no claim to the term.
	Vague   bool   `json:"vague,omitempty"`
	Commit  uint64 `json:"commit,omitempty"`
	Applied uint64 `json:"applied,omitempty"`
	// Hash of the applied state, if the target has one. Two nodes that applied the same
	// index must have the same hash.
	Hash string `json:"hash,omitempty"`
}

// Hash is what a node says of its state at a revision of the store. Two nodes must have the same
// hash at the same revision.
type Hash struct {
	Revision uint64 `json:"revision"`
	// Since is how far the state's past was forgotten, if that is part of what is hashed: such
	// hashes are compared only if it is the same.
	Since int64  `json:"since,omitempty"`
	Sum   string `json:"sum"`
	// Part names what is hashed, if not the keys: "sessions". Revision is then an index of the log.
	Part string `json:"part,omitempty"`
}

// FaultEvent is the value of the nemesis' events. The id pairs the events of one fault.
type FaultEvent struct {
	ID int `json:"id"`
	// Lane names the part of the nemesis that the fault belongs to, Fault is what is about to be done, and Takes is
	// the effect that this has on the cluster. Only the invoke event that begins the fault has these three fields.
	Lane     string          `json:"lane,omitempty"`
	Fault    json.RawMessage `json:"fault,omitempty"`
	Takes    *Takes          `json:"takes,omitempty"`
	Evidence json.RawMessage `json:"evidence,omitempty"` // ok, info: what was seen of it
	// Randomized says that the fault's family was chosen at random and not by the user. Only the invoke event has it.
	Randomized bool `json:"randomized,omitempty"`
	// Nothing says of an info that the fault did nothing at all: it may be left out of the count.
	Nothing bool `json:"nothing,omitempty"`
	// Lesser says what the fault came to, if that is less than its name promises; empty if it is not.
	Lesser string `json:"lesser,omitempty"`
}

// Exit is the end of a node that nobody asked for.
type Exit struct {
	// Log are the last lines that the node wrote.
	Log []string `json:"log,omitempty"`
}

// Recovery says whether the healed cluster served again: every member answered, and they agreed on who leads.
type Recovery struct {
	Served bool `json:"served"`
	// Why says what was still wrong at the end, if it did not serve.
	Why string `json:"why,omitempty"`
	// CPUWait is the share of the time since the last heal that threads of a node spent waiting for a processor, for
	// the node that waited longest, and at most 1. It is nil if it was not measured.
	CPUWait *float64 `json:"cpu_wait,omitempty"`
}

// Last are the calls that are to be made at every member at the end.
type Last struct {
	Calls []LastCall `json:"calls"`
	// By are the companions that make them instead, if there are any that clients call.
	By []string `json:"by,omitempty"`
	// Nothing says that clients leave nothing that could be read at the end.
	Nothing bool `json:"nothing,omitempty"`
	// Workload names the workload that makes the calls, in a run that has several.
	Workload string `json:"workload,omitempty"`
}

// LastCall is a call that is to be made at the end.
type LastCall struct {
	F   string `json:"f"`
	Key string `json:"key"`
}

// Told is what a node tells in its log, beside claims: situations are known by it, and no verdict rests on it.
type Told struct {
	What string `json:"what"`
	Term uint64 `json:"term,omitempty"`
	// For is the node that a vote is for; empty if the log line does not say.
	For string `json:"for,omitempty"`
	// LastIndex and LastTerm identify the last entry of the node's log when it voted or became a candidate. They are 0
	// if the log line does not say.
	LastIndex uint64 `json:"last_index,omitempty"`
	LastTerm  uint64 `json:"last_term,omitempty"`
}

// What nodes tell.
const (
	ToldCandidate         = "candidate"          // it stands for election in a term
	ToldVote              = "vote"               // it votes for another node in a term
	ToldSendsSnapshot     = "sends-snapshot"     // it sends a snapshot to a follower
	ToldFollower          = "follower"           // it follows in a term, or nobody yet
	ToldInstalledSnapshot = "installed-snapshot" // it has replaced its state by a snapshot
)

// AllTold returns all that nodes can tell.
func AllTold() []string {
	return []string{ToldCandidate, ToldVote, ToldFollower, ToldSendsSnapshot, ToldInstalledSnapshot}
}

// Alias is a name by which a node is known in logs, such as the number that its Raft gives it.
type Alias struct {
	Alias string `json:"alias"`
}

// Alarm is a line of a node's log that says that something is badly wrong with the node.
type Alarm struct {
	// What it says: "panic", "data race", "corruption".
	What string `json:"what"`
	Line string `json:"line"`
}

// Finding is a violation that was found while the run was under way.
type Finding struct {
	Checker string `json:"checker"`
	Why     string `json:"why"`
	// At is when its evidence was complete; [Never] if it rests on no event.
	At time.Duration `json:"at_ns"`
}

// Members are the nodes that are members of the cluster from now on.
type Members struct {
	Nodes []string `json:"nodes"`
}

// Machine is how much of the machine the run had, while clients called.
type Machine struct {
	// LateP99 and LateMax say how late timers of the controller fired: the 99th percentile and the maximum.
	LateP99 time.Duration `json:"late_p99_ns"`
	LateMax time.Duration `json:"late_max_ns"`
	// Idle, Ours and Others are the shares of the processors' time that nobody used, that the controller and the nodes
	// used, and that was used by anybody else, or taken by a hypervisor. They are all 0 where that is not known.
	Idle   float64 `json:"idle,omitempty"`
	Ours   float64 `json:"ours,omitempty"`
	Others float64 `json:"others,omitempty"`
}

// Awaited is what a client waits for, as the value of the operation await: a change of its key.
type Awaited struct {
	// Version is that of the key when it was last read.
	Version uint64 `json:"version"`
	// Patience is after how long the client gives up, in milliseconds.
	Patience int64 `json:"patience_ms"`
}

// Woken is the answer to await: whether the store told of a change before the client gave up.
type Woken struct {
	Woken bool `json:"woken"`
	// Value and Version are what the store returned with its answer, if it does. Value is the JSON text that a read
	// would have recorded.
	Value   string `json:"value,omitempty"`
	Version uint64 `json:"version,omitempty"`
}
