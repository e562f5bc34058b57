package remote

import (
	"context"
	"io"
	"net/netip"
	"slices"
	"sync"

	"github.com/sunder-dev/sunder/harness"
)

// A node is a host, and the process that its agent runs.
type node struct {
	fleet *fleet
	name  string
	host
	facts
	agent, firewall *connection

	mu     sync.Mutex
	spec   harness.NodeSpec
	starts int // the number of the current process
	exited chan struct{}
}

// connect starts the node's agents.
func (n *node) connect(ctx context.Context) (err error) {
	role := n.role()
	if n.agent, err = n.dial(ctx, role); err != nil || !n.fleet.cuts {
		return err
	}
	role.Firewall = true
	for _, other := range n.fleet.nodes {
		if other != n {
			role.Peers = append(role.Peers, other.Address)
		}
	}
	n.firewall, err = n.dial(ctx, role)
	return err
}

// role returns the role of the agent that runs the node.
func (n *node) role() Role { return Role{Address: n.Address, Port: n.fleet.file.Port} }

func (n *node) Name() string { return n.name }

func (n *node) Addr(port string) string {
	return netip.AddrPortFrom(n.Address, n.fleet.file.Port+uint16(slices.Index(n.fleet.ports, port))).String()
}

// LaunchAs implements [harness.Relauncher].
func (n *node) LaunchAs(s harness.NodeSpec) {
	if s.Self {
		s.Command = append([]string{n.fleet.programs[agentProgram]}, s.Command...)
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.spec = s
}

func (n *node) Exited() <-chan struct{} {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.exited
}

// running reports whether the current process is not known to have ended. The caller holds mu.
func (n *node) running() bool {
	select {
	case <-n.exited:
		return false
	default:
		return n.exited != nil
	}
}

// ended notes the end of the process with a number, or of the current one for 0.
func (n *node) ended(number int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.running() && (number == 0 || number == n.starts) {
		close(n.exited)
	}
}

func (n *node) Start(ctx context.Context) error {
	n.mu.Lock()
	if !n.running() {
		n.starts, n.exited = n.starts+1, make(chan struct{})
	}
	request := Launch{n.spec, n.starts}
	n.mu.Unlock()
	return n.agent.call(ctx, "Start", request, nil)
}

func (n *node) Kill(ctx context.Context) error { return n.end(ctx, verbKill) }

// Stop implements [harness.Stopper].
func (n *node) Stop(ctx context.Context) error { return n.end(ctx, verbStop) }

func (n *node) end(ctx context.Context, verb string) error {
	if err := n.agent.call(ctx, "Act", verb, nil); err != nil {
		return err
	}
	select { // follow closes it after the last output
	case <-n.Exited():
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (n *node) Pause(ctx context.Context) error  { return n.agent.call(ctx, "Act", verbPause, nil) }
func (n *node) Resume(ctx context.Context) error { return n.agent.call(ctx, "Act", verbResume, nil) }

// Wipe implements [harness.Wiper].
func (n *node) Wipe(ctx context.Context) (bytes int64, err error) {
	var r Reply
	err = n.agent.call(ctx, "Act", verbWipe, &r)
	return r.Wiped, err
}

// follow copies the node's output and notes its exits, until the connection ends. That is not reported as an exit,
// which would be blamed on the target.
func (n *node) follow(log io.Writer) {
	for {
		var r Reply
		if n.agent.call(n.fleet.ctx, "Follow", true, &r) != nil {
			return
		}
		_, _ = log.Write(r.Output) // the run reports a log that cannot be written
		if r.Exited > 0 {
			n.ended(r.Exited)
		}
	}
}
