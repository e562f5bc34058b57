package harness

import (
	"context"
	"net/http"
	"os/exec"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/cluster"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/fleet/provider"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
)

// This file has the names of release da992cf9 that have moved or were renamed. They will stay.

// Types of this package.
type (
	// Deprecated: Use [CompanionStarter].
	Accompanied = CompanionStarter
	// Deprecated: Use [Injected].
	Asked = Injected
	// Deprecated: Use [Interactive].
	Hands = Interactive
	// Deprecated: Use [LiveChecker].
	Judge = LiveChecker
)

// ErrIdleHands is [ErrNotRunning].
//
// Deprecated: Use [ErrNotRunning].
var ErrIdleHands = ErrNotRunning

// NewHands calls [NewInteractive].
//
// Deprecated: Use [NewInteractive].
func NewHands() *Interactive { return NewInteractive() }

// Types of package capability.
type (
	// Deprecated: Use [capability.Name].
	Capability = capability.Name
	// Deprecated: Use [capability.MissingError].
	Lacks = capability.MissingError
)

// Constants of package capability.
const (
	// Deprecated: Use [capability.AccessControl].
	AccessControl = capability.AccessControl
	// Deprecated: Use [capability.Await].
	Await = capability.Await
	// Deprecated: Use [capability.CAS].
	CAS = capability.CAS
	// Deprecated: Use [capability.ClientCut].
	ClientCut = capability.ClientCut
	// Deprecated: Use [capability.Clock].
	Clock = capability.Clock
	// Deprecated: Use [capability.Compact].
	Compact = capability.Compact
	// Deprecated: Use [capability.Defragment].
	Defragment = capability.Defragment
	// Deprecated: Use [capability.Failpoints].
	Failpoints = capability.Failpoints
	// Deprecated: Use [capability.KV].
	KV = capability.KV
	// Deprecated: Use [capability.KVTree].
	KVTree = capability.KVTree
	// Deprecated: Use [capability.LargeEntry].
	LargeEntry = capability.LargeEntry
	// Deprecated: Use [capability.Leader].
	Leader = capability.Leader
	// Deprecated: Use [capability.Lease].
	Lease = capability.Lease
	// Deprecated: Use [capability.LinkCorrupt].
	LinkCorrupt = capability.LinkCorrupt
	// Deprecated: Use [capability.LinkCut].
	LinkCut = capability.LinkCut
	// Deprecated: Use [capability.LinkDelay].
	LinkDelay = capability.LinkDelay
	// Deprecated: Use [capability.LinkDuplicate].
	LinkDuplicate = capability.LinkDuplicate
	// Deprecated: Use [capability.LinkHold].
	LinkHold = capability.LinkHold
	// Deprecated: Use [capability.LinkHoldConnection].
	LinkHoldConnection = capability.LinkHoldConnection
	// Deprecated: Use [capability.LinkLoss].
	LinkLoss = capability.LinkLoss
	// Deprecated: Use [capability.LinkRate].
	LinkRate = capability.LinkRate
	// Deprecated: Use [capability.LinkReorder].
	LinkReorder = capability.LinkReorder
	// Deprecated: Use [capability.LinkTap].
	LinkTap = capability.LinkTap
	// Deprecated: Use [capability.Lock].
	Lock = capability.Lock
	// Deprecated: Use [capability.MVCC].
	MVCC = capability.MVCC
	// Deprecated: Use [capability.MixVersions].
	MixVersions = capability.MixVersions
	// Deprecated: Use [capability.MoveLeader].
	MoveLeader = capability.MoveLeader
	// Deprecated: Use [capability.NodeAddress].
	NodeAddress = capability.NodeAddress
	// Deprecated: Use [capability.NodeClock].
	NodeClock = capability.NodeClock
	// Deprecated: Use [capability.NodeDisk].
	NodeDisk = capability.NodeDisk
	// Deprecated: Use [capability.NodeFailpoint].
	NodeFailpoint = capability.NodeFailpoint
	// Deprecated: Use [capability.NodeFileNames].
	NodeFileNames = capability.NodeFileNames
	// Deprecated: Use [capability.NodeImage].
	NodeImage = capability.NodeImage
	// Deprecated: Use [capability.NodeKill].
	NodeKill = capability.NodeKill
	// Deprecated: Use [capability.NodePause].
	NodePause = capability.NodePause
	// Deprecated: Use [capability.NodeProgram].
	NodeProgram = capability.NodeProgram
	// Deprecated: Use [capability.NodeRelaunch].
	NodeRelaunch = capability.NodeRelaunch
	// Deprecated: Use [capability.NodeRot].
	NodeRot = capability.NodeRot
	// Deprecated: Use [capability.NodeUnplug].
	NodeUnplug = capability.NodeUnplug
	// Deprecated: Use [capability.NodeWipe].
	NodeWipe = capability.NodeWipe
	// Deprecated: Use [capability.QuotaAlarm].
	QuotaAlarm = capability.QuotaAlarm
	// Deprecated: Use [capability.RaftMessages].
	RaftMessages = capability.RaftMessages
	// Deprecated: Use [capability.ReplaceMember].
	ReplaceMember = capability.ReplaceMember
	// Deprecated: Use [capability.RollVersions].
	RollVersions = capability.RollVersions
	// Deprecated: Use [capability.SaveSnapshot].
	SaveSnapshot = capability.SaveSnapshot
	// Deprecated: Use [capability.TimeOfDay].
	TimeOfDay = capability.TimeOfDay
	// Deprecated: Use [capability.Txn].
	Txn = capability.Txn
	// Deprecated: Use [capability.TxnRegister].
	TxnRegister = capability.TxnRegister
)

// ErrUnsupported is [capability.ErrUnsupported].
//
// Deprecated: Use [capability.ErrUnsupported].
var ErrUnsupported = capability.ErrUnsupported

// Fit calls [capability.Check].
//
// Deprecated: Use [capability.Check].
func Fit(who string, needs []capability.Name, by string, can []capability.Name) error {
	return capability.Check(who, needs, by, can)
}

// Missing calls [capability.Missing].
//
// Deprecated: Use [capability.Missing].
func Missing(needs, can []capability.Name) []capability.Name {
	return capability.Missing(needs, can)
}

// Types of package node.
type (
	// Deprecated: Use [node.Accelerator].
	Accelerator = node.Accelerator
	// Deprecated: Use [node.CompanionPlanner].
	Beside = node.CompanionPlanner
	// Deprecated: Use [node.ClockSetter].
	Clocked = node.ClockSetter
	// Deprecated: Use [node.Damage].
	Damage = node.Damage
	// Deprecated: Use [node.DiskError].
	DiskError = node.DiskError
	// Deprecated: Use [node.DiskLoss].
	DiskLoss = node.DiskLoss
	// Deprecated: Use [node.FaultyDisk].
	Disked = node.FaultyDisk
	// Deprecated: Use [node.Drainer].
	Drainer = node.Drainer
	// Deprecated: Use [node.FailpointSetter].
	Failpointed = node.FailpointSetter
	// Deprecated: Use [node.Flap].
	Flap = node.Flap
	// Deprecated: Use [node.Fleet].
	Fleet = node.Fleet
	// Deprecated: Use [node.Impairment].
	Impairment = node.Impairment
	// Deprecated: Use [node.Inspector].
	Inspector = node.Inspector
	// Deprecated: Use [node.Link].
	Link = node.Link
	// Deprecated: Use [node.LocalDisks].
	LocalDisks = node.LocalDisks
	// Deprecated: Use [node.Member].
	Member = node.Member
	// Deprecated: Use [node.Node].
	Node = node.Node
	// Deprecated: Use [node.Spec].
	NodeSpec = node.Spec
	// Deprecated: Use [node.Placement].
	Placement = node.Placement
	// Deprecated: Use [node.Prober].
	Prober = node.Prober
	// Deprecated: Use [node.Process].
	Process = node.Process
	// Deprecated: Use [node.Relauncher].
	Relauncher = node.Relauncher
	// Deprecated: Use [node.Remote].
	Remote = node.Remote
	// Deprecated: Use [node.Corruptible].
	Rotting = node.Corruptible
	// Deprecated: Use [node.Shaper].
	Shaper = node.Shaper
	// Deprecated: Use [node.Sites].
	Sites = node.Sites
	// Deprecated: Use [node.State].
	State = node.State
	// Deprecated: Use [node.VersionProvider].
	Stocked = node.VersionProvider
	// Deprecated: Use [node.Stopper].
	Stopper = node.Stopper
	// Deprecated: Use [node.LatencyMeter].
	Timer = node.LatencyMeter
	// Deprecated: Use [node.Traffic].
	Traffic = node.Traffic
	// Deprecated: Use [node.Unplugger].
	Unplugger = node.Unplugger
	// Deprecated: Use [node.Wiper].
	Wiper = node.Wiper
)

// Constants of package node.
const (
	// Deprecated: Use [node.BitFlipped].
	BitFlipped = node.BitFlipped
	// Deprecated: Use [node.DiskFull].
	DiskFull = node.DiskFull
	// Deprecated: Use [node.ReorderDelay].
	HeldBack = node.ReorderDelay
	// Deprecated: Use [node.MaxQueueDelay].
	MostQueued = node.MaxQueueDelay
	// Deprecated: Use [node.NonRootID].
	NonRootID = node.NonRootID
	// Deprecated: Use [node.PageZeroed].
	PageZeroed = node.PageZeroed
	// Deprecated: Use [node.ReadsFail].
	ReadsFail = node.ReadsFail
	// Deprecated: Use [node.SyncFails].
	SyncFails = node.SyncFails
	// Deprecated: Use [node.Truncated].
	Truncated = node.Truncated
	// Deprecated: Use [node.WatchdogEnv].
	WatchdogEnv = node.WatchdogEnv
	// Deprecated: Use [node.WritesFail].
	WritesFail = node.WritesFail
)

// ErrDidNothing is [node.ErrNoEffect].
//
// Deprecated: Use [node.ErrNoEffect].
var ErrDidNothing = node.ErrNoEffect

// DieTogether calls [node.KillWithParent].
//
// Deprecated: Use [node.KillWithParent].
func DieTogether(cmd *exec.Cmd) (release func()) { return node.KillWithParent(cmd) }

// Monotonic calls [node.Monotonic].
//
// Deprecated: Use [node.Monotonic].
func Monotonic() int64 { return node.Monotonic() }

// NodeNames calls [node.Names].
//
// Deprecated: Use [node.Names].
func NodeNames(n int) []string { return node.Names(n) }

// Watchdog calls [node.Watchdog].
//
// Deprecated: Use [node.Watchdog].
func Watchdog(ctx context.Context) (context.Context, error) { return node.Watchdog(ctx) }

// Types of package provider.
type (
	// Deprecated: Use [provider.SandboxJoiner].
	Doored = provider.SandboxJoiner
	// Deprecated: Use [provider.Sandboxed].
	Enclosed = provider.Sandboxed
	// Deprecated: Use [provider.Examination].
	Examination = provider.Examination
	// Deprecated: Use [provider.Prerequisite].
	Finding = provider.Prerequisite
	// Deprecated: Use [provider.Config].
	FleetConfig = provider.Config
	// Deprecated: Use [provider.Entry].
	FleetEntry = provider.Entry
	// Deprecated: Use [provider.Options].
	FleetOptions = provider.Options
)

// Types of package target.
type (
	// Deprecated: Use [target.Accelerable].
	Accelerable = target.Accelerable
	// Deprecated: Use [target.Access].
	Access = target.Access
	// Deprecated: Use [target.Adaptive].
	Adaptive = target.Adaptive
	// Deprecated: Use [target.Adviser].
	Advised = target.Adviser
	// Deprecated: Use [target.AlarmParser].
	Alarmer = target.AlarmParser
	// Deprecated: Use [target.AliasParser].
	Aliased = target.AliasParser
	// Deprecated: Use [target.ReadinessParser].
	Announcer = target.ReadinessParser
	// Deprecated: Use [target.Attachable].
	Attachable = target.Attachable
	// Deprecated: Use [target.Bug].
	Bug = target.Bug
	// Deprecated: Use [target.CaveatReporter].
	Caveater = target.CaveatReporter
	// Deprecated: Use [target.Client].
	Client = target.Client
	// Deprecated: Use [target.SettingsReporter].
	Configured = target.SettingsReporter
	// Deprecated: Use [target.DirectCaller].
	Direct = target.DirectCaller
	// Deprecated: Use [target.Elector].
	Elector = target.Elector
	// Deprecated: Use [target.Hasher].
	Hasher = target.Hasher
	// Deprecated: Use [target.Identity].
	Identity = target.Identity
	// Deprecated: Use [target.Initializer].
	Initialized = target.Initializer
	// Deprecated: Use [target.CheckerSelector].
	Judged = target.CheckerSelector
	// Deprecated: Use [target.LeaderMover].
	LeaderMover = target.LeaderMover
	// Deprecated: Use [target.LeaderServed].
	LeaderServed = target.LeaderServed
	// Deprecated: Use [target.Locker].
	Locker = target.Locker
	// Deprecated: Use [target.LockProvider].
	Locking = target.LockProvider
	// Deprecated: Use [target.MembershipChanger].
	Membered = target.MembershipChanger
	// Deprecated: Use [target.FleetRequirer].
	Needer = target.FleetRequirer
	// Deprecated: Use [target.NodeRole].
	NodeRole = target.NodeRole
	// Deprecated: Use [target.Operator].
	Operated = target.Operator
	// Deprecated: Use [target.OrderedStarter].
	Ordered = target.OrderedStarter
	// Deprecated: Use [target.PartHasher].
	PartHasher = target.PartHasher
	// Deprecated: Use [target.UncheckedReporter].
	Partial = target.UncheckedReporter
	// Deprecated: Use [target.PastHasher].
	PastHasher = target.PastHasher
	// Deprecated: Use [target.PlacementReceiver].
	Planned = target.PlacementReceiver
	// Deprecated: Use [target.ConsistencyReporter].
	Promising = target.ConsistencyReporter
	// Deprecated: Use [target.RaftProtocol].
	RaftProtocol = target.RaftProtocol
	// Deprecated: Use [target.RaftWire].
	RaftWire = target.RaftWire
	// Deprecated: Use [target.Refusal].
	Refusal = target.Refusal
	// Deprecated: Use [target.StatusReporter].
	Reporter = target.StatusReporter
	// Deprecated: Use [target.Restorable].
	Restorable = target.Restorable
	// Deprecated: Use [target.Subcommand].
	Role = target.Subcommand
	// Deprecated: Use [target.Serve].
	Serve = target.Serve
	// Deprecated: Use [target.SizeChecker].
	Sized = target.SizeChecker
	// Deprecated: Use [target.FaultExcluder].
	Spared = target.FaultExcluder
	// Deprecated: Use [target.StorageReader].
	Storer = target.StorageReader
	// Deprecated: Use [target.Tappable].
	Tappable = target.Tappable
	// Deprecated: Use [target.Target].
	Target = target.Target
	// Deprecated: Use [target.Config].
	TargetConfig = target.Config
	// Deprecated: Use [target.Entry].
	TargetEntry = target.Entry
	// Deprecated: Use [target.StepParser].
	Teller = target.StepParser
	// Deprecated: Use [target.Tenure].
	Tenure = target.Tenure
	// Deprecated: Use [target.TimingReporter].
	Timed = target.TimingReporter
	// Deprecated: Use [target.UpstreamBugLister].
	Tracked = target.UpstreamBugLister
	// Deprecated: Use [target.LogCompactor].
	Trimmed = target.LogCompactor
	// Deprecated: Use [target.Upgradable].
	Upgradable = target.Upgradable
	// Deprecated: Use [target.UpstreamBug].
	UpstreamBug = target.UpstreamBug
	// Deprecated: Use [target.VersionReporter].
	VersionTeller = target.VersionReporter
	// Deprecated: Use [target.Warner].
	Warner = target.Warner
	// Deprecated: Use [target.RoleProvider].
	WithRoles = target.RoleProvider
	// Deprecated: Use [target.ClaimParser].
	Witness = target.ClaimParser
)

// Constants of package target.
const (
	// Deprecated: Use [target.BugsEdition].
	BugsEdition = target.BugsEdition
	// Deprecated: Use [target.EtcdRaft].
	EtcdRaft = target.EtcdRaft
	// Deprecated: Use [target.Eventual].
	Eventual = target.Eventual
	// Deprecated: Use [target.HashicorpRaft].
	HashicorpRaft = target.HashicorpRaft
	// Deprecated: Use [target.Linearizable].
	Linearizable = target.Linearizable
	// Deprecated: Use [target.LongFault].
	LongFault = target.LongFault
	// Deprecated: Use [target.Sequential].
	Sequential = target.Sequential
	// Deprecated: Use [target.StalledGoroutines].
	StalledGoroutines = target.StalledGoroutines
)

// Errors of package target.
var (
	// Deprecated: Use [target.ErrPermanent].
	ErrHopeless = target.ErrPermanent
	// Deprecated: Use [target.ErrNotApplied].
	ErrNotApplied = target.ErrNotApplied
)

// Adapts calls [target.Adapts].
//
// Deprecated: Use [target.Adapts].
func Adapts(t target.Target) bool { return target.Adapts(t) }

// Alarm calls [target.ParseAlarm].
//
// Deprecated: Use [target.ParseAlarm].
func Alarm(line []byte) (what string, ok bool) { return target.ParseAlarm(line) }

// CanOn calls [target.CapabilitiesOn].
//
// Deprecated: Use [target.CapabilitiesOn].
func CanOn(fleet []capability.Name, t target.Target) []capability.Name {
	return target.CapabilitiesOn(fleet, t)
}

// ClientsCan calls [target.Capabilities].
//
// Deprecated: Use [target.Capabilities].
func ClientsCan(t target.Target) []capability.Name { return target.Capabilities(t) }

// DoHTTP calls [target.DoHTTP].
//
// Deprecated: Use [target.DoHTTP].
func DoHTTP(c *http.Client, r *http.Request) (*http.Response, error) { return target.DoHTTP(c, r) }

// FitSpared calls [target.CheckExcluded].
//
// Deprecated: Use [target.CheckExcluded].
func FitSpared(who string, needs []capability.Name, name string, t target.Target) error {
	return target.CheckExcluded(who, needs, name, t)
}

// KnowsLeader calls [target.KnowsLeader].
//
// Deprecated: Use [target.KnowsLeader].
func KnowsLeader(ctx context.Context, r target.StatusReporter, n node.Node) error {
	return target.KnowsLeader(ctx, r, n)
}

// SwitchOn calls [target.SwitchOn].
//
// Deprecated: Use [target.SwitchOn].
func SwitchOn(bugs []target.Bug, names []string) (env []string, err error) {
	return target.SwitchOn(bugs, names)
}

// Types of package workload.
type (
	// Deprecated: Use [workload.Answer].
	Answer = workload.Answer
	// Deprecated: Use [workload.Avoider].
	Avoider = workload.Avoider
	// Deprecated: Use [workload.Call].
	Call = workload.Call
	// Deprecated: Use [workload.CanaryReader].
	CanaryReader = workload.CanaryReader
	// Deprecated: Use [workload.Companion].
	Companion = workload.Companion
	// Deprecated: Use [workload.Routing].
	Crowd = workload.Routing
	// Deprecated: Use [workload.Enumerable].
	Enumerable = workload.Enumerable
	// Deprecated: Use [workload.Finalizer].
	Finalizer = workload.Finalizer
	// Deprecated: Use [workload.HolderReporter].
	Holding = workload.HolderReporter
	// Deprecated: Use [workload.Transactional].
	Isolating = workload.Transactional
	// Deprecated: Use [workload.Load].
	Load = workload.Load
	// Deprecated: Use [workload.Named].
	NamedWorkload = workload.Named
	// Deprecated: Use [workload.Operation].
	Operation = workload.Operation
	// Deprecated: Use [workload.OperationLister].
	Operator = workload.OperationLister
	// Deprecated: Use [workload.Outcome].
	Outcome = workload.Outcome
	// Deprecated: Use [workload.MinRateReporter].
	Paced = workload.MinRateReporter
	// Deprecated: Use [workload.Relaxable].
	Relaxable = workload.Relaxable
	// Deprecated: Use [workload.Settler].
	Settling = workload.Settler
	// Deprecated: Use [workload.VariableLoad].
	Tide = workload.VariableLoad
	// Deprecated: Use [workload.Turn].
	Turn = workload.Turn
	// Deprecated: Use [workload.Workload].
	Workload = workload.Workload
	// Deprecated: Use [workload.Entry].
	WorkloadEntry = workload.Entry
)

// Constants of package workload.
const (
	// Deprecated: Use [workload.AtLeader].
	AtLeader = workload.AtLeader
	// Deprecated: Use [workload.AtOne].
	AtOne = workload.AtOne
	// Deprecated: Use [workload.Spread].
	Spread = workload.Spread
)

// Types of package fault.
type (
	// Deprecated: Use [fault.Action].
	Deed = fault.Action
	// Deprecated: Use [fault.ActionKind].
	DeedKind = fault.ActionKind
	// Deprecated: Use [fault.ActionKinds].
	Deeds = fault.ActionKinds
	// Deprecated: Use [fault.Director].
	Director = fault.Director
	// Deprecated: Use [fault.Event].
	Event = fault.Event
	// Deprecated: Use [fault.Fault].
	Fault = fault.Fault
	// Deprecated: Use [fault.Injection].
	Injection = fault.Injection
	// Deprecated: Use [fault.Stream].
	Lane = fault.Stream
	// Deprecated: Use [fault.Layout].
	Layout = fault.Layout
	// Deprecated: Use [fault.Move].
	Move = fault.Move
	// Deprecated: Use [fault.Nemesis].
	Nemesis = fault.Nemesis
	// Deprecated: Use [fault.Schedule].
	Schedule = fault.Schedule
	// Deprecated: Use [fault.Scheduled].
	Scheduled = fault.Scheduled
	// Deprecated: Use [fault.Active].
	Standing = fault.Active
	// Deprecated: Use [fault.Duration].
	Time = fault.Duration
	// Deprecated: Use [fault.Trigger].
	Trigger = fault.Trigger
	// Deprecated: Use [fault.View].
	View = fault.View
)

// Constants of package fault.
const (
	// Deprecated: Use [fault.AppendAcknowledged].
	AppendAcknowledged = fault.AppendAcknowledged
	// Deprecated: Use [fault.CommitAdvanced].
	CommitAdvanced = fault.CommitAdvanced
	// Deprecated: Use [fault.InEffect].
	FaultInForce = fault.InEffect
	// Deprecated: Use [fault.FollowerBehind].
	FollowerBehind = fault.FollowerBehind
	// Deprecated: Use [fault.LeaderElected].
	LeaderElected = fault.LeaderElected
	// Deprecated: Use [fault.Logged].
	Logged = fault.Logged
	// Deprecated: Use [fault.RoleChanged].
	RoleChanged = fault.RoleChanged
	// Deprecated: Use [fault.ScheduleVersion].
	ScheduleVersion = fault.ScheduleVersion
	// Deprecated: Use [fault.VoteGranted].
	VoteGranted = fault.VoteGranted
	// Deprecated: Use [fault.WriteAcknowledged].
	WriteAcknowledged = fault.WriteAcknowledged
)

// Errors of package fault.
var (
	// Deprecated: Use [fault.ErrAlreadyDown].
	ErrDownAlready = fault.ErrAlreadyDown
	// Deprecated: Use [fault.ErrNoConnection].
	ErrNoConnection = fault.ErrNoConnection
)

// CanAct calls [fault.CanAct].
//
// Deprecated: Use [fault.CanAct].
func CanAct(n fault.Nemesis, l fault.Layout) bool { return fault.CanAct(n, l) }

// ParseTrigger calls [fault.ParseTrigger].
//
// Deprecated: Use [fault.ParseTrigger].
func ParseTrigger(text string) (t fault.Trigger, err error) { return fault.ParseTrigger(text) }

// ScheduleOf calls [fault.ScheduleOf].
//
// Deprecated: Use [fault.ScheduleOf].
func ScheduleOf(h *history.History) (*fault.Schedule, error) { return fault.ScheduleOf(h) }

// Settings calls [fault.Settings].
//
// Deprecated: Use [fault.Settings].
func Settings[T any](d fault.Action) (settings T, err error) { return fault.Settings[T](d) }

// Cluster is [cluster.Cluster].
//
// Deprecated: Use [cluster.Cluster].
type Cluster = cluster.Cluster

// NewCluster calls [cluster.New].
//
// Deprecated: Use [cluster.New].
func NewCluster(t target.Target, f node.Fleet, nodes []string, onExit func(node string)) *cluster.Cluster {
	return cluster.New(t, f, nodes, onExit)
}
