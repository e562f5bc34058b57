package history

import (
	"encoding/json"
	"time"
)

// The values of F in events that are not client calls. Each comment names the process and the type of the value.
const (
	FTest     = "test"     // Controller, once and first: the run's [Test]
	FPhase    = "phase"    // Controller: the run enters a [Phase]
	FCapacity = "capacity" // Controller, at most once, early in the load: a [Capacity]
	FMachine  = "machine"  // Controller, once, after the load: the [Machine]
	FStall    = "stall"    // Controller, during the load: a [Stall] that has just ended
	FRecovery = "recovery" // Controller, as the phase "recover" ends, and if a final write fails: a [Recovery]
	FLast     = "last"     // Controller, once for each workload, in the phase "final": the [Last]
	FClaim    = "claim"    // Observer: a [Claim] of the event's node
	FStatus   = "status"   // Observer: a [Status] of the event's node
	FHash     = "hash"     // Observer: a [Hash] of the event's node
	FStep     = "told"     // Observer: a protocol step that the event's node logged, a [Step]
	FLost     = "lost"     // Observer: a client at the event's node lost its lock, a [Lost]
	FGuarded  = "guarded"  // Observer: a write to the resource at the event's node, a [Guarded]
	FAlias    = "alias"    // Observer: the event's node is known to others by an [Alias]
	FAlarm    = "alarm"    // Observer: the event's node logged a serious error, an [Alarm]
	FExit     = "exit"     // Observer: the event's node exited unexpectedly, an [Exit]
	FMembers  = "members"  // Controller: the new [Members] of the cluster
	FVoters   = "voters"   // Observer: the [Members] that vote from now on, according to the event's node
	FFinding  = "finding"  // Controller: a [Finding] during the run
	FHeal     = "heal"     // Nemesis: a fault is healed

	FEarlyExit = "early-exit" // Observer: the launch starts the event's node again after an [Exit] while it joined
)

// Test is the settings of a run, with everything that is needed to check its history again.
type Test struct {
	Version int       `json:"version"` // the version of the format, 1
	Started time.Time `json:"started"` // the wall clock at time 0
	// Target, Fleet, Workload, Nemesis and Seed are the run's main settings.
	Target   string   `json:"target"`
	Fleet    string   `json:"fleet"`
	Workload string   `json:"workload"`
	Nemesis  string   `json:"nemesis"`
	Seed     uint64   `json:"seed"`
	Nodes    []string `json:"nodes"` // the names of the members
	// ServerVersion is the version that the members reported after their launch, such as "v3.7.5". Different ones are
	// joined by commas. It is empty if they reported none.
	ServerVersion string `json:"server_version,omitempty"`
	// RaceDetector says that sunder built the servers from a working tree with Go's race detector. For a release, Target
	// says so.
	RaceDetector bool `json:"race_detector,omitempty"`
	// Companions are the nodes that are not members: client processes, the resource that a lock guards, and the
	// nodes of the target's other roles.
	Companions []string `json:"companions,omitempty"`
	// Sites has the nodes of each site, if there are several. SitesApart is the one-way latency between them.
	Sites      [][]string    `json:"sites,omitempty"`
	SitesApart time.Duration `json:"sites_apart_ns,omitempty"`

	Clients  int      `json:"clients"`  // the number of clients
	Checkers []string `json:"checkers"` // the checkers that judge the run
	Command  string   `json:"command"`  // the command line that runs it again
	// Workloads is set if the run has several workloads. Workload then has their names, joined by commas, and Checkers,
	// Operations, Reads and Lasting cover all of them.
	Workloads []Workload `json:"workloads,omitempty"`
	// Promise is the consistency model that the target says it keeps, if it says so. Checkers and ConsistencyModel
	// follow from it.
	Promise string `json:"promise,omitempty"`
	// ConsistencyModel is the model that transactions must satisfy; empty is strict serializability.
	ConsistencyModel string `json:"consistency_model,omitempty"`
	// Canaries are the processes that keep reading while other calls hang, and the first ones of the standing waiters.
	// In Go, see [Notes.ByCanary].
	Canaries []int `json:"canaries,omitempty"`
	// Operations lists the operations of the workload. One that never succeeded counts as untested.
	Operations []string `json:"operations,omitempty"`
	// Reads lists the read-only operations. In Go, see [Notes.ReadOnly].
	Reads []string `json:"reads,omitempty"`
	// Lasting lists the operations that continue until their client ends them. In Go, see [Notes.Lasts].
	Lasting []string `json:"lasting,omitempty"`
	// DirectCalls says that a call succeeds only if the node of its events answers it.
	DirectCalls bool `json:"direct_calls,omitempty"`
	// MajorityServes says that a healthy majority must serve while the other members are down or cut off, and that its
	// members must answer each [Probe].
	MajorityServes bool `json:"majority_serves,omitempty"`
	// MinRate is how many calls per second must succeed, while a quorum is reachable, for the run to be valid.
	MinRate float64 `json:"min_rate,omitempty"`
	// LongFaults says that the nemesis holds some faults for longer than typical timeouts, if the run is long enough.
	LongFaults bool `json:"long_faults,omitempty"`
	// Failovers are the failures of the leader that the nemesis plans. In Go, see [Notes.LeaderFailures].
	Failovers []PlannedFailover `json:"failovers,omitempty"`
	// FollowerCut says that the nemesis also plans to cut off one follower while the others write.
	FollowerCut bool `json:"follower_cut,omitempty"`
	// OmittedWorkloads names the built-in workloads that the target supports, but that the run does not have.
	OmittedWorkloads []string `json:"omitted_workloads,omitempty"`
	// RuledOut lists the kinds of fault that the fleet could not provide. In Go, see [Notes.Omissions].
	RuledOut []RuledOut `json:"ruled_out,omitempty"`
	// FailFast says that the first finding ends the load.
	FailFast bool `json:"fail_fast,omitempty"`
	// RecoverWithin is how soon the cluster must serve once every fault is healed.
	RecoverWithin time.Duration `json:"recover_within_ns,omitempty"`
	// OpTimeout is how long a client waits for an answer, unless its call has a timeout of its own; 0 if unknown.
	OpTimeout time.Duration `json:"op_timeout_ns,omitempty"`
	// Bug names the planted bug, if any, and ReproduceWith is its reproduction command.
	Bug           string `json:"bug,omitempty"`
	ReproduceWith string `json:"hunt,omitempty"`
	// Lesson is what the run demonstrates, if it is a demo, or why it should fail, if it is a control.
	Lesson string `json:"lesson,omitempty"`
	// Unrelated are the checkers whose violations the planted bug cannot cause. They do not count as finding it.
	Unrelated []string `json:"unrelated,omitempty"`
	// Libraries has the server's release of its Raft libraries, and of each that a known bug names, by the path of its
	// module. It is empty for a library that the server lacks, or has forked. A library is missing if the server's
	// program was not at hand.
	Libraries map[string]string `json:"libraries,omitempty"`
	// KnownBugs are the known bugs of the target's version, and the findings that the user has accepted.
	KnownBugs []KnownBug `json:"known_bugs,omitempty"`
	// StepKinds lists the kinds of protocol steps that nodes log; see [Step].
	StepKinds []string `json:"tells,omitempty"`
	// Speed is how many times as fast as real time the members' clocks ran; 0 means 1. The history is in real time.
	Speed int `json:"speed,omitempty"`
	// Timing has the target's timeouts in real time. It is nil if the target does not report them.
	Timing *Timing `json:"timing,omitempty"`
	// Settings are the servers' effective settings, if the user gave a configuration file.
	Settings []Setting `json:"settings,omitempty"`
	// Launches says how the members were started, unless the user gave a configuration file.
	Launches []Launch `json:"launches,omitempty"`
	// API describes the calls and the guarantees in the target's own terms, as far as it reports them.
	API API `json:"api,omitzero"`
	// Traits says which behaviours the servers have that checkers must allow for, such as "changes-voters". In Go, read
	// it with [Test.Has].
	Traits map[Trait]bool `json:"traits,omitempty"`
	// Warnings lists what the target's vendor does not support about this run.
	Warnings []string `json:"warnings,omitempty"`
	// Hazards are the dangerous settings that the servers have.
	Hazards []Hazard `json:"hazards,omitempty"`
	// Unchecked lists what the verdict does not cover.
	Unchecked []string `json:"unchecked,omitempty"`
	// Attached says that the cluster ran before the test, and ExternalFaults that something else injects faults.
	Attached       bool `json:"attached,omitempty"`
	ExternalFaults bool `json:"external_faults,omitempty"`
	// Thresholds are limits that the run must keep, such as "failover.max<3s".
	Thresholds []string `json:"thresholds,omitempty"`
	// Caveat says which guarantee the target, by its documentation, does not give. It may be empty.
	Caveat  string            `json:"caveat,omitempty"`
	Options map[string]string `json:"options,omitempty"` // the run's flags, by name
	// Variant has the options that the user gave and that change the system under test. It is nil if the run did not
	// record them.
	Variant map[string]string `json:"variant,omitzero"`
	// Randomized names the options that were chosen at random from the seed.
	Randomized []string          `json:"drawn,omitempty"`
	Build      map[string]string `json:"build,omitempty"` // the versions of sunder, Go and the kernel
}

// Real converts a duration on the members' clocks to real time. The test may be nil.
func (t *Test) Real(d time.Duration) time.Duration {
	if t == nil || t.Speed <= 1 {
		return d
	}
	return d / time.Duration(t.Speed)
}

// Capacity is the result of measuring a cluster before the first fault, in calls per second.
type Capacity struct {
	Throughput float64 `json:"throughput"` // the highest rate of answers
	Limit      float64 `json:"limit"`      // the limit of the load that follows from it
}

// Timing says how the members of a target detect that their leader is gone.
type Timing struct {
	Heartbeat time.Duration `json:"heartbeat_ns"` // the time between two heartbeats of the leader
	Election  time.Duration `json:"election_ns"`  // the least time without one before a member stands for election
}

// Phase is a part of a run: "launch", "load", "heal", "recover", "final" or "end", in this order. Each lasts until the
// next one is noted.
type Phase string

// The phases, in their order.
const (
	PhaseLaunch  Phase = "launch"  // nodes start
	PhaseLoad    Phase = "load"    // clients call, and faults are injected
	PhaseHeal    Phase = "heal"    // all faults are healed
	PhaseRecover Phase = "recover" // the run waits for the cluster to serve
	PhaseFinal   Phase = "final"   // the final reads at every node
	PhaseEnd     Phase = "end"     // the last call has ended
)

// Claim says that a node leads a term.
type Claim struct {
	Term uint64 `json:"term"` // the term, from 1
	// Source is "log" if the node logged it, or "status" if it answered a poll.
	Source string `json:"source"`
}

// Status is a node's report about itself.
type Status struct {
	Role   string `json:"role"`             // such as "leader", "follower" or "candidate"
	Term   uint64 `json:"term"`             // the node's term
	Leader string `json:"leader,omitempty"` // the leader that it knows, if any
	// Vague says that Role and Term may be from different moments, so that they are not a [Claim].
	Vague   bool   `json:"vague,omitempty"`
	Commit  uint64 `json:"commit,omitempty"`  // its commit index
	Applied uint64 `json:"applied,omitempty"` // the index of the last entry that it applied
	// Hash is the hash of the applied state, if the target has one. Two nodes that applied the same index must have the
	// same hash.
	Hash string `json:"hash,omitempty"`
}

// Hash is the hash of a node's state at a revision of the store. All nodes must have the same hash at the same
// revision.
type Hash struct {
	Revision uint64 `json:"revision"` // the revision that was hashed
	// Since is the compaction revision, if the hash covers past revisions. Hashes are compared only if it is equal.
	Since int64  `json:"since,omitempty"`
	Sum   string `json:"sum"` // the hash
	// Part names what is hashed, if not the keys: "sessions". Revision is then an index of the log.
	Part string `json:"part,omitempty"`
}

// FaultEvent is the value of an event of the nemesis, process -1. An "invoke" starts the injection. An "ok" follows if
// its effect was observed, and otherwise an "info". A call of "heal" ends the fault.
type FaultEvent struct {
	ID int `json:"id"` // the same in all events of one fault
	// Stream names the fault stream, Fault describes the fault as in a schedule, and DeclaredImpact is its impact. Only
	// the event that starts the injection has these three fields.
	Stream         string          `json:"lane,omitempty"`
	Fault          json.RawMessage `json:"fault,omitempty"`
	DeclaredImpact *Impact         `json:"takes,omitempty"`
	Evidence       json.RawMessage `json:"evidence,omitempty"` // the observed effect, in the outcome of the injection
	// Randomized says that the fault's family was chosen at random and not by the user. Only the invoke event has it.
	Randomized bool `json:"randomized,omitempty"`
	// Step is the fault's number among the steps of a reproducer, from 1. Only the invoke event has it.
	Step int `json:"step,omitempty"`
	// Orderly says whether the fault is a graceful transfer or maintenance, as opposed to a failure. Only the invoke
	// event has it. In Go, see [Fault.Maintenance].
	Orderly *bool `json:"orderly,omitempty"`
	// Nothing says that an unconfirmed fault certainly had no effect, so that it need not be counted.
	Nothing bool `json:"nothing,omitempty"`
	// Lesser names the simpler fault that this one degraded to, if it did.
	Lesser string `json:"lesser,omitempty"`
	// Acknowledged says that the fault is a request, whose effect was not observed during the injection.
	Acknowledged bool `json:"acknowledged,omitempty"`
	// Early is how long before its heal the fault ended by itself. Only the event that starts the heal has it.
	Early time.Duration `json:"early_ns,omitempty"`
	// Pinned has further settings with which a replay repeats what the fault did, by the index of the action and then by
	// name. Only the outcome of the injection has it.
	Pinned map[int]map[string]json.RawMessage `json:"pinned,omitempty"`
}

// Exit is the unexpected exit of a node.
type Exit struct {
	// Log has the last lines of the node's output.
	Log []string `json:"log,omitempty"`
}

// Recovery says whether the healed cluster served again: every member answered, and all agreed on the leader.
type Recovery struct {
	Served bool `json:"served"` // true if it did
	// Why says what was still wrong at the end, if it did not serve.
	Why string `json:"why,omitempty"`
	// Advancing says that a new member had no vote, but was still catching up when the wait for that ended.
	Advancing bool `json:"advancing,omitempty"`
	// CPUWait is the fraction of the time since the last heal that a node's threads spent waiting for a processor. It
	// is the maximum over all nodes, capped at 1, or nil if it was not measured.
	CPUWait *float64 `json:"cpu_wait,omitempty"`
}

// Last is the plan of the final calls, which are made at every member.
type Last struct {
	Calls []LastCall `json:"calls"` // the planned calls
	// By lists the client companions that make the calls instead, if there are any.
	By []string `json:"by,omitempty"`
	// AnyMember says that one member's answer to each call is enough, because only the leader serves.
	AnyMember bool `json:"any_member,omitempty"`
	// Nothing says that the workload leaves no data to read at the end.
	Nothing bool `json:"nothing,omitempty"`
	// Workload names the workload that makes the calls, in a run that has several.
	Workload string `json:"workload,omitempty"`
}

// LastCall is a planned final call.
type LastCall struct {
	F   string `json:"f"`   // the operation
	Key string `json:"key"` // its key
}

// Step is a protocol step that a node logged. Coverage goals and explanations use it. It proves no violation.
type Step struct {
	// What is "pre-candidate", "candidate", "vote", "follower", "sends-snapshot", "installed-snapshot",
	// "saved-snapshot", "started", "refused-pre-vote", "expiry-failed" or "barrier-failed". It is "bug-triggered" if a
	// planted bug has changed a decision of the node.
	What string `json:"what"`
	Term uint64 `json:"term,omitempty"` // the term, if the log line has it
	// For is the node that a vote or a snapshot is for; empty if the log line does not say. The receiver of a snapshot
	// may be named by its [Alias].
	For string `json:"for,omitempty"`
	// CandidateID is the Raft ID of the candidate in a candidacy or a vote, if the log line has it.
	CandidateID string `json:"candidate_id,omitempty"`
	// LastIndex and LastTerm identify the last entry of the node's log when it voted or became a candidate. They are 0
	// if the log line does not say.
	LastIndex uint64 `json:"last_index,omitempty"`
	LastTerm  uint64 `json:"last_term,omitempty"`
	// SnapshotIndex is the index of a snapshot that the node has installed or saved; 0 if the log line does not say.
	SnapshotIndex uint64 `json:"snapshot_index,omitempty"`
	// Bug names the planted bug of "bug-triggered".
	Bug string `json:"bug,omitempty"`
}

// StepBugTriggered is the value of [Step].What with which a node reports that a planted bug has changed one of its
// decisions, for the first time since it started. It is not a step of the protocol, and only scores use it.
const StepBugTriggered = "bug-triggered"

// StepSavedSnapshot is the value of [Step].What with which a node reports that it has stored a snapshot of its own
// state. That is not a step of the protocol either; it helps to tell known bugs apart.
const StepSavedSnapshot = "saved-snapshot"

// These values of [Step].What are failures that help to tell known bugs of Consul's sessions apart.
const (
	StepExpiryFailed  = "expiry-failed"  // it could not end a session whose timer had fired, and will try again
	StepBarrierFailed = "barrier-failed" // it could not commit the entry after which a leader takes up its duties
)

// StepRefusedPreVote is the value of [Step].What with which a node reports that it refuses a pre-vote, because it has a
// leader.
const StepRefusedPreVote = "refused-pre-vote"

// StepPreCandidate is the value of [Step].What with which a node reports that it asks whether it could win an election.
// That changes no term, but shows that the node runs.
const StepPreCandidate = "pre-candidate"

// StepStarted is the value of [Step].What with which a node reports that it has started a Raft group.
const StepStarted = "started"

// The protocol steps that are values of [Step].What.
const (
	StepCandidate         = "candidate"          // it stands for election in a term
	StepVote              = "vote"               // it votes for another node in a term
	StepSendsSnapshot     = "sends-snapshot"     // it sends a snapshot to a follower
	StepFollower          = "follower"           // it becomes a follower in a term
	StepInstalledSnapshot = "installed-snapshot" // it has replaced its state by a snapshot
)

// AllSteps returns all protocol steps that are values of [Step].What.
func AllSteps() []string {
	return []string{StepCandidate, StepVote, StepFollower, StepSendsSnapshot, StepInstalledSnapshot}
}

// Alias is the name under which a node appears in logs, such as its Raft ID.
type Alias struct {
	Alias string `json:"alias"` // that name
}

// Alarm is a log line in which a node reports a serious error.
type Alarm struct {
	// What is the kind of error: "panic", "data race", "corruption".
	What string `json:"what"`
	Line string `json:"line"` // the log line
}

// Finding is a violation that was found while the run was under way. The final check decides the verdict.
type Finding struct {
	Checker string `json:"checker"` // the checker that found it
	Why     string `json:"why"`     // its explanation
	// At is when its evidence was complete, or the largest 64-bit integer if it rests on no event. In Go, that is
	// [Never].
	At time.Duration `json:"at_ns"`
}

// Members lists the members of the cluster from this event on.
type Members struct {
	Nodes []string `json:"nodes"` // their names
}

// Machine describes the load on the machine while clients called.
type Machine struct {
	// LateP99 and LateMax say how late timers of the controller fired: the 99th percentile and the maximum.
	LateP99 time.Duration `json:"late_p99_ns"`
	LateMax time.Duration `json:"late_max_ns"`
	// These are shares of the machine's CPU time. Idle was unused, Ours went to the controller and the nodes, and
	// Others went to other programs or a hypervisor. All are 0 if the shares are unknown.
	Idle   float64 `json:"idle,omitempty"`
	Ours   float64 `json:"ours,omitempty"`
	Others float64 `json:"others,omitempty"`
	// MemoryLimit is the limit that ended the load early, or 0. In Go, see [Notes.Shortened].
	MemoryLimit uint64 `json:"memory_limit_bytes,omitempty"`
}

// Stall is a period in which the controller did not run.
type Stall struct {
	// Elapsed is how late a timer fired. Delays of under half a second are not recorded.
	Elapsed time.Duration `json:"took_ns"`
}

// Awaited is the argument of the operation await, which blocks until its key changes.
type Awaited struct {
	// Version is the key's version when it was last read.
	Version uint64 `json:"version"`
	// Patience is how long the client waits, in milliseconds.
	Patience int64 `json:"patience_ms"`
}

// Woken is the result of await: whether the store reported a change before the client gave up.
type Woken struct {
	Woken bool `json:"woken"`
	// Value and Version are set if the store returned them with its answer. Value is the JSON text that a read would
	// have recorded.
	Value   string `json:"value,omitempty"`
	Version uint64 `json:"version,omitempty"`
	// Local says that the called member waited for a change of its own state, which may be stale.
	Local bool `json:"local,omitempty"`
}
