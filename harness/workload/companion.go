package workload

import (
	"context"

	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
)

// Companion is a node that runs beside the cluster without being a member. It is either a client in its own process,
// which can be paused, killed and cut off like a member, or a service that clients use in addition to the cluster.
type Companion struct {
	Name string
	// Dial returns a client that calls the cluster through the companion, in place of [target.Target].Dial. It is nil if
	// the companion is not a client.
	Dial func(ctx context.Context, n node.Node) (target.Client, error)
	// Spec and Ready are as in [target.Target].
	Spec  func(p node.Placement) node.Spec
	Ready func(ctx context.Context, n node.Node) error
}
