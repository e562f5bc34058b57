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

// This file has the names of release da992cf9 that have moved or were renamed. They will stay, but new code uses the
// names on the right.

// Types of this package.
type (
	Accompanied = CompanionStarter
	Asked       = Injected
	Hands       = Interactive
	Judge       = LiveChecker
)

// ErrIdleHands is [ErrNotRunning].
var ErrIdleHands = ErrNotRunning

// NewHands calls [NewInteractive].
func NewHands() *Interactive { return NewInteractive() }

// Types of package capability.
type (
	Capability = capability.Name
	Lacks      = capability.MissingError
)

// Constants of package capability.
const (
	AccessControl      = capability.AccessControl
	Await              = capability.Await
	CAS                = capability.CAS
	ClientCut          = capability.ClientCut
	Clock              = capability.Clock
	Compact            = capability.Compact
	Defragment         = capability.Defragment
	Failpoints         = capability.Failpoints
	KV                 = capability.KV
	KVTree             = capability.KVTree
	LargeEntry         = capability.LargeEntry
	Leader             = capability.Leader
	Lease              = capability.Lease
	LinkCorrupt        = capability.LinkCorrupt
	LinkCut            = capability.LinkCut
	LinkDelay          = capability.LinkDelay
	LinkDuplicate      = capability.LinkDuplicate
	LinkHold           = capability.LinkHold
	LinkHoldConnection = capability.LinkHoldConnection
	LinkLoss           = capability.LinkLoss
	LinkRate           = capability.LinkRate
	LinkReorder        = capability.LinkReorder
	LinkTap            = capability.LinkTap
	Lock               = capability.Lock
	MVCC               = capability.MVCC
	MixVersions        = capability.MixVersions
	MoveLeader         = capability.MoveLeader
	NodeAddress        = capability.NodeAddress
	NodeClock          = capability.NodeClock
	NodeDisk           = capability.NodeDisk
	NodeFailpoint      = capability.NodeFailpoint
	NodeFileNames      = capability.NodeFileNames
	NodeImage          = capability.NodeImage
	NodeKill           = capability.NodeKill
	NodePause          = capability.NodePause
	NodeProgram        = capability.NodeProgram
	NodeRelaunch       = capability.NodeRelaunch
	NodeRot            = capability.NodeRot
	NodeUnplug         = capability.NodeUnplug
	NodeWipe           = capability.NodeWipe
	QuotaAlarm         = capability.QuotaAlarm
	RaftMessages       = capability.RaftMessages
	ReplaceMember      = capability.ReplaceMember
	RollVersions       = capability.RollVersions
	SaveSnapshot       = capability.SaveSnapshot
	TimeOfDay          = capability.TimeOfDay
	Txn                = capability.Txn
	TxnRegister        = capability.TxnRegister
)

// ErrUnsupported is [capability.ErrUnsupported].
var ErrUnsupported = capability.ErrUnsupported

// Fit calls [capability.Check].
func Fit(who string, needs []capability.Name, by string, can []capability.Name) error {
	return capability.Check(who, needs, by, can)
}

// Missing calls [capability.Missing].
func Missing(needs, can []capability.Name) []capability.Name {
	return capability.Missing(needs, can)
}

// Types of package node.
type (
	Accelerator = node.Accelerator
	Beside      = node.CompanionPlanner
	Clocked     = node.ClockSetter
	Damage      = node.Damage
	DiskError   = node.DiskError
	DiskLoss    = node.DiskLoss
	Disked      = node.FaultyDisk
	Drainer     = node.Drainer
	Failpointed = node.FailpointSetter
	Flap        = node.Flap
	Fleet       = node.Fleet
	Impairment  = node.Impairment
	Inspector   = node.Inspector
	Link        = node.Link
	LocalDisks  = node.LocalDisks
	Member      = node.Member
	Node        = node.Node
	NodeSpec    = node.Spec
	Placement   = node.Placement
	Prober      = node.Prober
	Process     = node.Process
	Relauncher  = node.Relauncher
	Remote      = node.Remote
	Rotting     = node.Corruptible
	Shaper      = node.Shaper
	Sites       = node.Sites
	State       = node.State
	Stocked     = node.VersionProvider
	Stopper     = node.Stopper
	Timer       = node.LatencyMeter
	Traffic     = node.Traffic
	Unplugger   = node.Unplugger
	Wiper       = node.Wiper
)

// Constants of package node.
const (
	BitFlipped  = node.BitFlipped
	DiskFull    = node.DiskFull
	HeldBack    = node.ReorderDelay
	MostQueued  = node.MaxQueueDelay
	NonRootID   = node.NonRootID
	PageZeroed  = node.PageZeroed
	ReadsFail   = node.ReadsFail
	SyncFails   = node.SyncFails
	Truncated   = node.Truncated
	WatchdogEnv = node.WatchdogEnv
	WritesFail  = node.WritesFail
)

// ErrDidNothing is [node.ErrNoEffect].
var ErrDidNothing = node.ErrNoEffect

// DieTogether calls [node.KillWithParent].
func DieTogether(cmd *exec.Cmd) (release func()) { return node.KillWithParent(cmd) }

// Monotonic calls [node.Monotonic].
func Monotonic() int64 { return node.Monotonic() }

// NodeNames calls [node.Names].
func NodeNames(n int) []string { return node.Names(n) }

// Watchdog calls [node.Watchdog].
func Watchdog(ctx context.Context) (context.Context, error) { return node.Watchdog(ctx) }

// Types of package provider.
type (
	Doored       = provider.SandboxJoiner
	Enclosed     = provider.Sandboxed
	Examination  = provider.Examination
	Finding      = provider.Prerequisite
	FleetConfig  = provider.Config
	FleetEntry   = provider.Entry
	FleetOptions = provider.Options
)

// Types of package target.
type (
	Accelerable   = target.Accelerable
	Access        = target.Access
	Adaptive      = target.Adaptive
	Advised       = target.Adviser
	Alarmer       = target.AlarmParser
	Aliased       = target.AliasParser
	Announcer     = target.ReadinessParser
	Attachable    = target.Attachable
	Bug           = target.Bug
	Caveater      = target.CaveatReporter
	Client        = target.Client
	Configured    = target.SettingsReporter
	Direct        = target.DirectCaller
	Elector       = target.Elector
	Hasher        = target.Hasher
	Identity      = target.Identity
	Initialized   = target.Initializer
	Judged        = target.CheckerSelector
	LeaderMover   = target.LeaderMover
	LeaderServed  = target.LeaderServed
	Locker        = target.Locker
	Locking       = target.LockProvider
	Membered      = target.MembershipChanger
	Needer        = target.FleetRequirer
	NodeRole      = target.NodeRole
	Operated      = target.Operator
	Ordered       = target.OrderedStarter
	PartHasher    = target.PartHasher
	Partial       = target.UncheckedReporter
	PastHasher    = target.PastHasher
	Planned       = target.PlacementReceiver
	Promising     = target.ConsistencyReporter
	RaftProtocol  = target.RaftProtocol
	RaftWire      = target.RaftWire
	Refusal       = target.Refusal
	Reporter      = target.StatusReporter
	Restorable    = target.Restorable
	Role          = target.Subcommand
	Serve         = target.Serve
	Sized         = target.SizeChecker
	Spared        = target.FaultExcluder
	Storer        = target.StorageReader
	Tappable      = target.Tappable
	Target        = target.Target
	TargetConfig  = target.Config
	TargetEntry   = target.Entry
	Teller        = target.StepParser
	Tenure        = target.Tenure
	Timed         = target.TimingReporter
	Tracked       = target.UpstreamBugLister
	Trimmed       = target.LogCompactor
	Upgradable    = target.Upgradable
	UpstreamBug   = target.UpstreamBug
	VersionTeller = target.VersionReporter
	Warner        = target.Warner
	WithRoles     = target.RoleProvider
	Witness       = target.ClaimParser
)

// Constants of package target.
const (
	BugsEdition       = target.BugsEdition
	EtcdRaft          = target.EtcdRaft
	Eventual          = target.Eventual
	HashicorpRaft     = target.HashicorpRaft
	Linearizable      = target.Linearizable
	LongFault         = target.LongFault
	Sequential        = target.Sequential
	StalledGoroutines = target.StalledGoroutines
)

// Errors of package target.
var (
	ErrHopeless   = target.ErrPermanent
	ErrNotApplied = target.ErrNotApplied
)

// Adapts calls [target.Adapts].
func Adapts(t target.Target) bool { return target.Adapts(t) }

// Alarm calls [target.ParseAlarm].
func Alarm(line []byte) (what string, ok bool) { return target.ParseAlarm(line) }

// CanOn calls [target.CapabilitiesOn].
func CanOn(fleet []capability.Name, t target.Target) []capability.Name {
	return target.CapabilitiesOn(fleet, t)
}

// ClientsCan calls [target.Capabilities].
func ClientsCan(t target.Target) []capability.Name { return target.Capabilities(t) }

// DoHTTP calls [target.DoHTTP].
func DoHTTP(c *http.Client, r *http.Request) (*http.Response, error) { return target.DoHTTP(c, r) }

// FitSpared calls [target.CheckExcluded].
func FitSpared(who string, needs []capability.Name, name string, t target.Target) error {
	return target.CheckExcluded(who, needs, name, t)
}

// KnowsLeader calls [target.KnowsLeader].
func KnowsLeader(ctx context.Context, r target.StatusReporter, n node.Node) error {
	return target.KnowsLeader(ctx, r, n)
}

// SwitchOn calls [target.SwitchOn].
func SwitchOn(bugs []target.Bug, names []string) (env []string, err error) {
	return target.SwitchOn(bugs, names)
}

// Types of package workload.
type (
	Answer        = workload.Answer
	Avoider       = workload.Avoider
	Call          = workload.Call
	CanaryReader  = workload.CanaryReader
	Companion     = workload.Companion
	Crowd         = workload.Routing
	Enumerable    = workload.Enumerable
	Finalizer     = workload.Finalizer
	Holding       = workload.HolderReporter
	Isolating     = workload.Transactional
	Load          = workload.Load
	NamedWorkload = workload.Named
	Operation     = workload.Operation
	Operator      = workload.OperationLister
	Outcome       = workload.Outcome
	Paced         = workload.MinRateReporter
	Relaxable     = workload.Relaxable
	Settling      = workload.Settler
	Tide          = workload.VariableLoad
	Turn          = workload.Turn
	Workload      = workload.Workload
	WorkloadEntry = workload.Entry
)

// Constants of package workload.
const (
	AtLeader = workload.AtLeader
	AtOne    = workload.AtOne
	Spread   = workload.Spread
)

// Types of package fault.
type (
	Deed      = fault.Action
	DeedKind  = fault.ActionKind
	Deeds     = fault.ActionKinds
	Director  = fault.Director
	Event     = fault.Event
	Fault     = fault.Fault
	Injection = fault.Injection
	Lane      = fault.Stream
	Layout    = fault.Layout
	Move      = fault.Move
	Nemesis   = fault.Nemesis
	Schedule  = fault.Schedule
	Scheduled = fault.Scheduled
	Standing  = fault.Active
	Time      = fault.Duration
	Trigger   = fault.Trigger
	View      = fault.View
)

// Constants of package fault.
const (
	AppendAcknowledged = fault.AppendAcknowledged
	CommitAdvanced     = fault.CommitAdvanced
	FaultInForce       = fault.InEffect
	FollowerBehind     = fault.FollowerBehind
	LeaderElected      = fault.LeaderElected
	Logged             = fault.Logged
	RoleChanged        = fault.RoleChanged
	ScheduleVersion    = fault.ScheduleVersion
	VoteGranted        = fault.VoteGranted
	WriteAcknowledged  = fault.WriteAcknowledged
)

// Errors of package fault.
var (
	ErrDownAlready  = fault.ErrAlreadyDown
	ErrNoConnection = fault.ErrNoConnection
)

// CanAct calls [fault.CanAct].
func CanAct(n fault.Nemesis, l fault.Layout) bool { return fault.CanAct(n, l) }

// ParseTrigger calls [fault.ParseTrigger].
func ParseTrigger(text string) (t fault.Trigger, err error) { return fault.ParseTrigger(text) }

// ScheduleOf calls [fault.ScheduleOf].
func ScheduleOf(h *history.History) (*fault.Schedule, error) { return fault.ScheduleOf(h) }

// Settings calls [fault.Settings].
func Settings[T any](d fault.Action) (settings T, err error) { return fault.Settings[T](d) }

// Cluster is [cluster.Cluster].
type Cluster = cluster.Cluster

// NewCluster calls [cluster.New].
func NewCluster(t target.Target, f node.Fleet, nodes []string, onExit func(node string)) *cluster.Cluster {
	return cluster.New(t, f, nodes, onExit)
}
