package nodeagent

import (
	"context"
	"errors"
	"io"
	"net/rpc"
	"slices"
	"sync"

	"github.com/sunder-dev/sunder/harness/internal/nodehost"
	"github.com/sunder-dev/sunder/harness/node"
)

// NodeConfig connects a [Node] to its fleet.
type NodeConfig struct {
	Host nodehost.Config
	Addr func(port string) string
	Log  io.Writer
	// Locate returns the agent that runs a specification, and the specification for that agent. All agents of a node
	// must share its network and its files.
	Locate func(context.Context, node.Spec) (*Conn, node.Spec, error)
	// Lose ends the run, after an error that a method cannot return.
	Lose func(error)
}

// Node is a node that an agent runs.
type Node struct {
	config    NodeConfig
	name      string
	following sync.WaitGroup

	mu       sync.Mutex
	conn     *Conn // of the agent that has the node open
	followed []*Conn
	spec     node.Spec
	prepared bool // a start has succeeded
	current  remoteProcess

	// moving is held during a move, when no agent has the node, so that the heal of a lasting fault waits for its end.
	moving   sync.Mutex
	released bool // conn has released the node, and no other agent could open it
	// lasting has the faults that outlive a process, by method. Each function applies its fault at a new agent.
	lasting map[string]func(context.Context, *Conn) error
}

// remoteProcess is the last process that was started.
type remoteProcess struct {
	number, pid int
	program     string
	exited      chan struct{}
}

func (p remoteProcess) running() bool {
	select {
	case <-p.exited:
		return false
	default:
		return p.exited != nil
	}
}

var _ interface {
	node.Node
	node.DiskCopier
	node.ProgramReporter
	nodehost.Features
	node.LiveDumper
	node.RemoteClock
} = (*Node)(nil)

// NewNode returns a node that is not started yet.
func NewNode(s node.Spec, c NodeConfig) *Node {
	return &Node{
		config: c, name: s.Name, spec: s,
		lasting: map[string]func(context.Context, *Conn) error{},
	}
}

// Name implements [node.Node].
func (n *Node) Name() string { return n.name }

// Addr implements [node.Node].
func (n *Node) Addr(port string) string { return n.config.Addr(port) }

func (n *Node) agent() *Conn {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.conn
}

func (n *Node) process() remoteProcess {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.current
}

// Exited implements [node.Node].
func (n *Node) Exited() <-chan struct{} { return n.process().exited }

// Runs implements [node.ProgramReporter].
func (n *Node) Runs(program string) bool {
	p := n.process()
	return p.running() && p.program == program
}

// RemotePid returns the ID of the running process as its agent sees it, or 0.
func (n *Node) RemotePid() int {
	if p := n.process(); p.running() {
		return p.pid
	}
	return 0
}

// LaunchAs implements [node.Relauncher].
func (n *Node) LaunchAs(s node.Spec) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.spec = s
}

// Start implements [node.Node].
func (n *Node) Start(ctx context.Context) error {
	n.mu.Lock()
	wanted, p, prepared := n.spec, n.current, n.prepared
	n.mu.Unlock()
	if p.running() {
		return nil
	}
	if len(wanted.Command) == 0 {
		return errors.New("the node has no command")
	}
	if err := ctx.Err(); err != nil { // the request would still be sent
		return err
	}
	conn, spec, err := n.config.Locate(ctx, wanted)
	if err == nil {
		err = n.moveTo(ctx, conn, spec)
	}
	if err != nil {
		return err
	}
	if prepared {
		spec.Prepare = nil // a new agent would repeat it
	}
	p = remoteProcess{number: p.number + 1, program: wanted.Command[0], exited: make(chan struct{})}
	n.mu.Lock()
	n.current = p
	n.mu.Unlock()
	id, stop := conn.share(ctx)
	defer stop()
	pid, err := Call[int](ctx, conn, "Node.Start", StartRequest{id, spec, p.number})
	if _, answered := errors.AsType[rpc.ServerError](err); answered {
		_ = n.awaitExit(ctx) // the output before it explains the error
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.current.pid, n.prepared = pid, prepared || err == nil
	return err
}

// moveTo opens the node at an agent, unless it is there. The old agent's disk forgets what was not synced, so a move
// makes all writes durable.
func (n *Node) moveTo(ctx context.Context, conn *Conn, spec node.Spec) error {
	n.moving.Lock()
	defer n.moving.Unlock()
	old := n.agent()
	if conn == old && !n.released {
		return nil
	}
	// A move that is cut short would leave the node with no agent, or with two.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), callTimeout)
	defer cancel()
	if old != nil {
		if err := Do(ctx, old, "Node.Release", None{}); err != nil {
			return err
		}
	}
	if err := Do(ctx, conn, "Node.Open", OpenRequest{n.config.Host, spec}); err != nil {
		n.released = true
		return err
	}
	n.mu.Lock()
	n.conn, n.released = conn, false
	if !slices.Contains(n.followed, conn) {
		n.followed = append(n.followed, conn)
		n.following.Go(func() { n.follow(conn) })
	}
	n.mu.Unlock()
	for _, apply := range n.lasting {
		if err := apply(ctx, conn); err != nil {
			return err
		}
	}
	return nil
}

// follow copies the node's output and notes its exits, until the connection ends. That is not reported as an exit,
// which would be blamed on the target.
func (n *Node) follow(conn *Conn) {
	for {
		e, err := Call[Event](context.Background(), conn, "Node.Follow", None{})
		if err != nil {
			return
		}
		_, _ = n.config.Log.Write(e.Output) // the run reports a log that cannot be written
		n.noteExit(e.Exited)
	}
}

func (n *Node) noteExit(number int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.current.running() && n.current.number == number {
		close(n.current.exited)
	}
}

// Disconnected must be called once the connections to the node's agents have ended, and the node with them.
func (n *Node) Disconnected() {
	n.following.Wait()
	n.noteExit(n.process().number)
}

// ask calls a method whose argument is a context.
func ask[Result any](ctx context.Context, n *Node, method string) (Result, error) {
	conn := n.agent()
	id, stop := conn.share(ctx)
	defer stop()
	return Call[Result](ctx, conn, method, id)
}

// Kill implements [node.Node].
func (n *Node) Kill(ctx context.Context) error { return n.end(ctx, "Node.Kill") }

// Stop implements [node.Stopper].
func (n *Node) Stop(ctx context.Context) error { return n.end(ctx, "Node.Stop") }

func (n *Node) end(ctx context.Context, method string) error {
	if !n.process().running() {
		return nil
	}
	if _, err := ask[None](ctx, n, method); err != nil {
		return err
	}
	return n.awaitExit(ctx)
}

// awaitExit waits for the exit of the process, which is reported after its last output.
func (n *Node) awaitExit(ctx context.Context) error {
	select {
	case <-n.Exited():
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Pause implements [node.Node].
func (n *Node) Pause(ctx context.Context) error {
	_, err := ask[None](ctx, n, "Node.Pause")
	return err
}

// Resume implements [node.Node].
func (n *Node) Resume(ctx context.Context) error {
	_, err := ask[None](ctx, n, "Node.Resume")
	return err
}
