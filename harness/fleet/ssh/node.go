package ssh

import (
	"context"
	"io"
	"net/netip"
	"slices"

	"github.com/sunder-dev/sunder/harness/internal/nodeagent"
	"github.com/sunder-dev/sunder/harness/internal/nodehost"
	"github.com/sunder-dev/sunder/harness/node"
)

// A hostNode is the host of a node, and its agents.
type hostNode struct {
	fleet   *fleet
	name    string
	host    string // its destination for ssh, which no message has: errors reach the files of a run
	address netip.Addr
	port    uint16 // the first
	facts
	agent, firewall *connection
}

// connect starts the node's agents.
func (n *hostNode) connect(ctx context.Context) (err error) {
	role := n.role()
	n.agent, err = n.dial(ctx, role)
	if err != nil || !n.fleet.cuts() {
		return err
	}
	role.Firewall = true
	for _, other := range n.fleet.nodes {
		if other != n {
			role.Peers = append(role.Peers, other.address)
		}
	}
	n.firewall, err = n.dial(ctx, role)
	return err
}

// role returns the role of the agent that runs the node.
func (n *hostNode) role() role { return role{Address: n.address, Port: n.port} }

func (n *hostNode) addr(port string) string {
	return netip.AddrPortFrom(n.address, n.port+uint16(slices.Index(n.fleet.ports, port))).String()
}

// newNode returns the node that the host's agent runs.
func (n *hostNode) newNode(s node.Spec, log io.Writer) *nodeagent.Node {
	r := n.role()
	return nodeagent.NewNode(s, nodeagent.NodeConfig{
		Host: nodehost.Config{
			DataDir: r.dataDir(), Scratch: r.scratchDir() + "/node", Can: n.fleet.Can(),
			Failpoints: r.failpoints(),
		},
		Addr: n.addr, Log: log, Locate: n.locate, Lose: n.fleet.lose,
	})
}

// locate implements [nodeagent.NodeConfig].Locate.
func (n *hostNode) locate(_ context.Context, s node.Spec) (*nodeagent.Conn, node.Spec, error) {
	if s.Self {
		s.Command = append([]string{n.fleet.programs[agentProgram]}, s.Command...)
	}
	return n.agent.conn, s, nil
}

// traffic returns the counters of the links from all peers.
func (n *hostNode) traffic(ctx context.Context) (map[netip.Addr]node.Traffic, error) {
	return nodeagent.Call[map[netip.Addr]node.Traffic](ctx, n.firewall.conn, "Agent.Traffic", nodeagent.None{})
}
