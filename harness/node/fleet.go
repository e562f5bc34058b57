package node

import (
	"context"
	"io"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/history"
)

// Fleet runs the nodes of one cluster, for example as local processes or in containers.
type Fleet interface {
	// Can returns the fleet's capabilities. The fleet refuses requests that need others.
	Can() []capability.Name
	// Plan assigns every node an address for each port. It is called once, before Placement and Launch.
	Plan(ctx context.Context, nodes, ports []string) error
	// Placement returns the plan as one node sees it.
	Placement(node string) Placement
	// Launch starts a node and copies its output to log, not necessarily in whole lines.
	Launch(ctx context.Context, s Spec, log io.Writer) (Node, error)
	// Close stops all nodes and releases all resources.
	Close() error
}

// Placement has everything that a target needs to launch a member.
type Placement struct {
	Node string
	// Members are all members, in order, with the addresses at which this node reaches them. Its own entry has the
	// addresses to listen on.
	Members []Member
	// Companions are the same for the nodes that are not members; see workload.Companion.
	Companions []Member
	DataDir    string // survives restarts of the node
	// Program is the path at which the fleet provides the target's program. If it is empty, the target chooses.
	Program string
	// Version is the member's version. If it is empty, that is the version that the target was created for.
	Version string
	// Joins says that the node joins an existing cluster, which has already added it.
	Joins bool
	// Restarts says that the node has been started before. If that changes its spec, it must be a [Relauncher].
	Restarts bool
	// Incarnation is how often the node was replaced by a new member with an empty disk.
	Incarnation int
	Seed        uint64
}

// Member is a member of the cluster as another node sees it.
type Member struct {
	Name string
	Addr map[string]string // by port name
	// Incarnation is how many earlier members had the same name.
	Incarnation int
}

// Shaper is a fleet that can impair the links between nodes.
type Shaper interface {
	// Shape sets the impairments of the given links together, and returns when all are in effect. It leaves other
	// links unchanged.
	Shape(ctx context.Context, links map[Link]Impairment) error
	// Traffic returns the counters of links since [Fleet].Plan.
	Traffic(ctx context.Context, links []Link) (map[Link]Traffic, error)
}

// Prober is a fleet that can send probes over a link, so that a cut can be confirmed even if the nodes are silent.
type Prober interface {
	Probe(ctx context.Context, links []Link) error
	// Patience is how long to wait for the nodes' own traffic before probing. Where nodes could bypass the links, the
	// loss of their own traffic is better evidence than the loss of a probe.
	Patience() time.Duration
}

// LatencyMeter is a fleet that can measure the latency of a link with a probe.
type LatencyMeter interface {
	// Delays returns the one-way latency of each link. A link that lost the probe is left out.
	Delays(ctx context.Context, links []Link) (map[Link]time.Duration, error)
}

// Inspector is a fleet that can detect outside interference, such as another program that stopped, paused or
// disconnected a container. The results of such a run say nothing about the target.
type Inspector interface {
	// Inspect returns an error that describes the interference, if there was any.
	Inspect(ctx context.Context) error
}

// Remote is a fleet that can lose control of its nodes. The run then ends at once.
type Remote interface {
	// Lost is closed when that has happened. [Inspector].Inspect then says why.
	Lost() <-chan struct{}
}

// CompanionPlanner is a fleet that must know which nodes are companions before [Fleet].Plan is called. The links from
// companions to members lead to the client port, not to the peer port.
type CompanionPlanner interface {
	PlanBeside(companions []string)
}

// VersionProvider is a fleet that provides several versions of the target's program.
type VersionProvider interface {
	// ProgramOf returns the path of one version's program.
	ProgramOf(version string) string
}

// LocalDisks is a fleet whose nodes keep their data in directories that the controller can read, or can copy it there;
// see [DiskCopier].
type LocalDisks interface {
	// DataDir returns the path of a node's data directory on this machine.
	DataDir(node string) string
}

// Accelerator is a fleet with [capability.NodeClock] that can run the clocks of all nodes fast.
type Accelerator interface {
	// SetSpeed is called before [Fleet].Plan. Clocks show the real time at origin, and run speed times as fast from
	// then on. Clock faults multiply that rate. The durations of a failpoint's trap remain real time.
	SetSpeed(speed int, origin time.Time)
}

// LimitedFleet is a fleet that knows why it cannot provide some of the faults that it was asked for.
type LimitedFleet interface {
	RuledOut() []history.RuledOut
}

// DataKeeper is a fleet whose nodes' data is outside the run directory, and would be lost when it is closed.
type DataKeeper interface {
	KeepData(dir string)
}

// GapRecorder is the log that the harness gives to a fleet. It notes in the history that output was not read.
type GapRecorder interface {
	Missed(why string, expected bool)
}
