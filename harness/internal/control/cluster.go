package control

import (
	"context"
	"fmt"
	"slices"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
)

// Cluster is a target running on a fleet. Set its exported fields before the launch.
type Cluster struct {
	// These are as in cluster.Cluster, but the functions must not be nil.
	OnMembers     func(nodes []string)
	LastWords     func(node string) []string
	OtherVersions []string
	Sites         node.Sites
	Companions    []workload.Companion
	// OnEarlyExit is called in place of onExit for a member that the launch starts again.
	OnEarlyExit func(node string)

	nodeSet
	onExit   func(node string)
	setUp    bool // see [target.Initializer]
	served   bool // at least once
	reconfig reconfigurer
	links    *linkTable
	monitor  linkMonitor
	delays   delayGauge
	Holders  holderSet
	Calls    Gate
}

// NewCluster returns a cluster that is not launched yet. It calls onExit, from any goroutine, when a node exits
// unexpectedly.
func NewCluster(t target.Target, f node.Fleet, nodes []string, onExit func(node string)) *Cluster {
	c := &Cluster{onExit: onExit, links: newLinkTable(f), Holders: holderSet{nodes: map[int]string{}}}
	c.OnEarlyExit = func(string) {}
	members := newMemberList(nodes, func(members []string) { c.OnMembers(members) })
	c.nodeSet = nodeSet{Target: t, Fleet: f, names: nodes, members: members, byName: map[string]*supervisor{}}
	for _, name := range nodes {
		c.byName[name] = newSupervisor(name, onExit)
	}
	c.Companions = RoleCompanions(t)
	c.OfRoles = CompanionNames(c.Companions)
	c.reconfig.nodes = &c.nodeSet
	c.monitor = linkMonitor{links: c.links, nodes: &c.nodeSet}
	c.delays.timer, _ = f.(node.LatencyMeter)
	c.delays.blocked, c.delays.impairment = c.monitor.blocked, c.links.combined
	return c
}

// Inspect returns an error if the fleet has detected outside interference; see [node.Inspector].
func (c *Cluster) Inspect(ctx context.Context) error {
	i, ok := c.Fleet.(node.Inspector)
	if !ok {
		return nil
	}
	if err := i.Inspect(ctx); err != nil {
		return fmt.Errorf("another program has interfered with the cluster: %w", err)
	}
	return nil
}

// Reachable reports whether clients and the controller can reach a node.
func (c *Cluster) Reachable(name string) bool {
	return !slices.ContainsFunc(node.Link{From: history.Clients, To: name}.Both(), c.links.isCut)
}

// CompanionsUp returns the companions that faults can hit, and that should be able to serve.
func (c *Cluster) CompanionsUp() []string {
	return c.where(ExposedNames(c.Target, c.Companions), nodeState.up)
}

// HoldersUp returns the nodes whose clients hold a lock, and that should be able to serve.
func (c *Cluster) HoldersUp() []string { return c.where(c.Holders.sorted(), nodeState.up) }

// Close stops all nodes.
func (c *Cluster) Close() error {
	for _, s := range c.byName {
		s.state.expectExit(true)
	}
	return c.Fleet.Close()
}
