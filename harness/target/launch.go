package target

import (
	"context"
	"fmt"
	"time"

	"github.com/sunder-dev/sunder/harness/node"
)

// OrderedStarter is a target whose members join a running cluster. If StartsInOrder is true, a member is launched once
// those before it serve, and have a leader if the target has [capability.Leader]. A member other than the first
// that exits during the launch may have asked too early. Unless it has logged a crash, it gets five more tries.
type OrderedStarter interface{ StartsInOrder() bool }

// Defaults are the settings that suit a target, for runs that do not give them. A field that is 0 has no effect.
type Defaults struct {
	Nodes                         int
	LaunchTimeout, RecoverTimeout time.Duration
}

// DefaultsProvider is a target that has [Defaults] for Go tests. The command line takes them from its [Entry].
type DefaultsProvider interface{ Defaults() Defaults }

// PlacementReceiver is a target that needs the addresses of all members outside of [Target].Spec.
type PlacementReceiver interface {
	// Placed receives the placement of each member, before the first one is launched.
	Placed(members []node.Placement)
}

// Initializer is a target whose cluster must be set up before clients call it, for example with a schema.
type Initializer interface {
	// SetUp is called once, when all members are ready, and before they must have a leader. It tries until ctx ends.
	SetUp(ctx context.Context, members []node.Node) error
}

// RoleProvider is a target whose members depend on nodes of other kinds, such as a coordination service.
type RoleProvider interface{ Roles() []NodeRole }

// NodeRole is a kind of node that is not a member. Clients do not call such nodes, but faults can hit them. They are
// companions of the cluster, have the ports of [Target].Ports, and are ready before the first member is launched.
type NodeRole struct {
	// Name consists of lower-case letters, digits and underscores, and begins with a letter.
	Name  string
	Nodes int
	// Spec and Ready are as in [Target]. The role's nodes are in [node.Placement].Companions.
	Spec  func(p node.Placement) node.Spec
	Ready func(ctx context.Context, n node.Node) error
}

// NodeNames returns the names of the role's nodes, such as etcd-1 and etcd-2.
func (r NodeRole) NodeNames() []string {
	names := make([]string, r.Nodes)
	for i := range names {
		names[i] = fmt.Sprintf("%s-%d", r.Name, i+1)
	}
	return names
}

// StatusQuoter is a target that may misread its members' statuses, because a user has described them. StatusAnswers
// returns a line for the last status of each member, to follow the error of a launch.
type StatusQuoter interface {
	StatusAnswers(members []string) string
}

// MistakeReporter is a target that can find a mistake in its own description while the run goes on. The harness ends
// the run with the first error that Mistakes delivers.
type MistakeReporter interface {
	Mistakes() <-chan error
}
