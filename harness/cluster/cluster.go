// Package cluster runs a target on a fleet, without clients or a history. It is meant for tests of a target, a fleet or
// a fault action: call [New], [Cluster.Launch] and [Cluster.Serving], and act through [Cluster.NewInjection].
package cluster

import (
	"context"
	"io"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/internal/control"
	"github.com/sunder-dev/sunder/harness/internal/observe"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
)

// Cluster is a target running on a fleet. It tracks which nodes run and which links are impaired. Faults may overlap: a
// node or link that two faults hit recovers only when both are healed.
type Cluster struct {
	// OnMembers, if set, is called with the members whenever they change.
	OnMembers func(nodes []string)
	// LastWords, if set, returns the last lines of a node's output, for error messages.
	LastWords func(node string) []string
	// OtherVersions and Sites are as in harness.Test. Set them and Companions before [Cluster.Launch]. Companions
	// starts with the nodes of the target's roles.
	OtherVersions []string
	Sites         node.Sites
	Companions    []workload.Companion

	impl *control.Cluster
}

// New returns a cluster that is not launched yet. It calls onExit, from any goroutine, when a node exits
// unexpectedly.
func New(t target.Target, f node.Fleet, nodes []string, onExit func(node string)) *Cluster {
	c := &Cluster{impl: control.NewCluster(t, f, nodes, onExit)}
	c.Companions = c.impl.Companions
	c.impl.OnMembers = func(nodes []string) {
		if c.OnMembers != nil {
			c.OnMembers(nodes)
		}
	}
	c.impl.LastWords = func(node string) []string {
		if c.LastWords == nil {
			return nil
		}
		return c.LastWords(node)
	}
	return c
}

// Launch starts all nodes: first those of the target's roles, and then the others, concurrently unless the target is
// [target.OrderedStarter]. Their output goes to the writers that logs returns.
func (c *Cluster) Launch(ctx context.Context, seed uint64, logs func(node string) io.Writer) error {
	c.impl.OtherVersions, c.impl.Sites, c.impl.Companions = c.OtherVersions, c.Sites, c.Companions
	if err := c.impl.Plan(ctx, seed); err != nil {
		return err
	}
	return c.impl.Launch(ctx, logs)
}

// Serving waits until every member is ready and, if the target has leaders, all agree on one. It fails at once if a
// node has exited unexpectedly. The first call also sets up the cluster of a target that is [target.Initializer].
func (c *Cluster) Serving(ctx context.Context) error { return c.impl.Serving(ctx) }

// Nodes returns the names of all nodes in order, whether they are members now or not. It does not include companions.
func (c *Cluster) Nodes() []string { return c.impl.Nodes() }

// Members returns the names of the current members, in order.
func (c *Cluster) Members() []string { return c.impl.Members() }

// Node returns a launched node or companion.
func (c *Cluster) Node(name string) node.Node { return c.impl.Node(name) }

// Inspect returns an error if the fleet has detected outside interference; see [node.Inspector].
func (c *Cluster) Inspect(ctx context.Context) error { return c.impl.Inspect(ctx) }

// Revive restarts the nodes that have exited unexpectedly, and lets replaced nodes rejoin. If the other members do not
// take a node back before ctx ends, [Cluster.Serving] reports that.
func (c *Cluster) Revive(ctx context.Context) error { return c.impl.Revive(ctx) }

// Close stops all nodes.
func (c *Cluster) Close() error { return c.impl.Close() }

// View asks the nodes for their status, and returns the state of the cluster for a nemesis.
func (c *Cluster) View(ctx context.Context) fault.View { return observe.View(ctx, c.impl) }

// NewInjection returns an injection into the cluster that has done nothing yet.
func (c *Cluster) NewInjection() *fault.Injection { return (*fault.Injection)(c.impl.NewInjection()) }
