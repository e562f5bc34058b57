// Package harness runs one test. It launches a cluster of a target on a fleet, lets clients call the cluster while a
// nemesis injects faults, and records everything as a history.
//
// The package is built around four small interfaces. A [Target] describes one system under test, a [Fleet] one way to
// run processes, a [Workload] what clients do, and a [Nemesis] which fault comes next. Features that only some
// implementations have are in separate small interfaces, such as [Reporter] and [Shaper]; the harness finds them by
// type assertion.
package harness

import (
	"context"
	"errors"

	"github.com/sunder-dev/sunder/harness/history"
)

// Target is a system under test: how to launch a member, talk to it and ask how it fares.
type Target interface {
	// Ports names what a member listens on, for the fleet to give out addresses. The first is
	// where members talk to each other, "client" is where clients connect.
	Ports() []string
	// Spec says how the member placed at p is launched. It is pure.
	Spec(p Placement) NodeSpec
	// Can returns the capabilities of the target's clients and members, such as [KV] and [Leader]. A target may also
	// define capabilities of its own. If a workload or a fault needs a capability that is missing, the test is
	// refused before anything starts.
	Can() []Capability
	// Ready returns nil if a member serves, and otherwise says why it does not.
	Ready(ctx context.Context, n Node) error
	// Dial returns a new client of one member, with connections of its own. The client must
	// not retry: a retried write may happen twice, and that would be our bug.
	Dial(ctx context.Context, n Node) (Client, error)
}

// Reporter is a target whose members tell about themselves: their role, and how far they are.
type Reporter interface {
	// Status asks one member about itself.
	Status(ctx context.Context, n Node) (history.Status, error)
}

// KnowsLeader implements [Target].Ready for targets with leaders: a member is ready if it reports who the leader is.
func KnowsLeader(ctx context.Context, r Reporter, n Node) error {
	s, err := r.Status(ctx, n)
	if err == nil && s.Leader == "" {
		err = errors.New("it knows no leader")
	}
	return err
}

// Direct is a target whose clients call only the member that they were dialled at, and do not follow a leader or answer
// from a cache. A successful call then proves that the member ran and was reachable, so a pause, kill or client cut
// during which one succeeded is not confirmed.
type Direct interface{ DirectCalls() bool }

// Needer is a target that needs something of the fleet that it is on.
type Needer interface{ Needs() []Capability }

// Spared is a target whose members must not be exposed to certain faults, because they do not promise to survive
// them. Spare returns the capabilities that these faults need: a target that stores nothing on its disk returns
// [NodeKill].
type Spared interface{ Spare() []Capability }

// Advised is a target that can explain why it lacks a capability, or why it must be spared a fault; see [Spared].
type Advised interface {
	// Advice returns the explanation for a capability. It is appended to an error message, and is empty if there is
	// nothing to add.
	Advice(c Capability) string
}

// Sized is a target that cannot be launched with every number of nodes.
type Sized interface {
	// Fits says why it cannot with so many; nil if it can. It is pure.
	Fits(nodes int) error
}

// Judged is a target or a workload that says by which checkers its runs are to be judged, beside those that judge
// every run.
type Judged interface{ Checkers() []string }

// Witness is a target whose members say in their logs when they become leader. A claim in a
// node's own words is finer than any polling.
type Witness interface {
	Claim(line []byte) (term uint64, ok bool)
}

// Announcer is a target whose members say in their logs that they serve, at each start anew. One that has not said so
// is not asked whether it is [Target].Ready.
type Announcer interface {
	// Announces reports whether they do.
	Announces() bool
	Serves(line []byte) bool
}

// Teller is a target whose members log further steps of their protocol: that they stand for election, vote, or send a
// snapshot. Package waypoint uses these log lines to detect the situations that a run has reached.
type Teller interface {
	// Tells returns the kinds of steps that members log; see [history.Told]. A situation that can be detected only by
	// another kind is never seen in runs of this target.
	Tells() []string
	Tell(line []byte) (t history.Told, ok bool)
}

// Aliased is a target whose members appear in each other's logs under another name, such as a numeric ID. Each member
// logs its own alias; Alias returns it if the line contains it.
type Aliased interface {
	Alias(line []byte) (alias string, ok bool)
}

// Alarmer is a target whose members log serious internal errors in a format of their own. Messages that are common to
// many programs, such as Go panics, need not be recognized here: see [Alarm]. If what ends with words in parentheses,
// as in "panic (log ahead of state)", these are the variant of the finding, in place of the words of the line.
type Alarmer interface {
	Alarm(line []byte) (what string, ok bool)
}

// Caveater is a target that promises less than the checkers test for. Caveat says what it does not promise, so that
// documented behaviour is not mistaken for a bug.
type Caveater interface{ Caveat() string }

// Timed is a target that knows how its members are set to find out that their leader is gone.
type Timed interface{ Timing() history.Timing }

// Trimmed is a target whose members forget what is old in their logs: one that lacks more of it than they keep is sent
// a snapshot.
type Trimmed interface {
	// LogKept returns how many entries they keep at the most.
	LogKept() uint64
}

// Hasher is a target whose members can hash what they store, so that members whose states have
// diverged are found out.
type Hasher interface {
	// Hash returns the hash of a member's state as of a revision, if the member can still tell,
	// and otherwise, or if the revision is 0, as of now.
	Hash(ctx context.Context, n Node, revision uint64) (history.Hash, error)
}

// PastHasher is a [Hasher] whose members can cheaply return the hash of their state at a past revision. Their states
// can therefore be compared while clients write.
type PastHasher interface {
	Hasher
	// HashesPast reports whether that is so.
	HashesPast() bool
}

// Operated is a target whose members do what operators ask of them while they serve: [MoveLeader], [Defragment],
// [SaveSnapshot], [Compact], as far as [Target].Can says so.
type Operated interface {
	// Operate asks one member. An error that wraps [ErrNotApplied] says that nothing came of it.
	Operate(ctx context.Context, n Node, what Capability) error
}

// Client is a connection to one member. What more it can do is the business of workloads, which
// ask for it by type assertion.
type Client interface {
	Close() error
}

// Member is one member of the cluster as another one sees it.
type Member struct {
	Name string
	Addr map[string]string // by port name
	// Incarnation is how many members before it had the same name.
	Incarnation int
}

// Placement is what a target needs to know to launch a member.
type Placement struct {
	Node string
	// Members are all members, in order, with the addresses at which this node reaches them.
	// Its own entry has the addresses to listen on.
	Members []Member
	// Companions are the nodes beside the cluster, likewise.
	Companions []Member
	DataDir    string // survives restarts of the node
	// Program is the target's program where the fleet has it; empty if it is where the target says.
	Program string
	// Version is that of the member; empty is the one that the target was made for.
	Version string
	// Joins says that the others are a cluster already, which knows that this one is about to join.
	Joins bool
	// Incarnation is that of the node itself: how often it was started as a new member, with an empty disk.
	Incarnation int
	Seed        uint64
}

// NodeSpec says how a node is launched.
type NodeSpec struct {
	Name string
	// Self says that the program is sunder itself. Command then contains only the arguments.
	Self    bool
	Command []string // program and arguments
	Env     []string
	DataDir string
	// Files are written below DataDir before each start, by their paths there: what a program reads its settings from.
	Files map[string]string
}
