// Package maelstrom runs a program written for Maelstrom as a cluster member. It is not meant for users, who describe
// such a program in a file of package described, and remains exported only for compatibility.
//
// The program exchanges messages on its standard input and output. In Maelstrom, one process routes them for all nodes.
// Here each node has a bridge that forwards them to the other bridges over TCP, so that links can be cut as in any
// other system. The bridge also converts clients' HTTP requests to messages.
package maelstrom

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/foreign"
)

// Config configures a bridge.
type Config struct {
	Node    string            // n1, n2 and so on
	Peers   map[string]string // the host:port of every node's bridge, including this one
	Client  string            // where to listen for clients
	Command []string          // the program, and its arguments
}

// maxLine bounds one message.
const maxLine = 1 << 20

// A bridge connects one program to the network.
type bridge struct {
	Config
	log    *slog.Logger
	input  chan []byte            // messages for the program
	queues map[string]chan []byte // messages for other nodes, by node
	ready  chan struct{}          // closed once the program has answered init

	mu      sync.Mutex
	clients int // the number of client names issued
	born    int64
	waiting map[call]chan body
}

// A call identifies a client's pending request.
type call struct {
	client string
	id     int
}

// queued is the length of each queue. Further messages are dropped, as a network might drop them.
const queued = 1024

// Serve runs the program until it exits or ctx is done. The program's standard error and the bridge's log go to say.
func Serve(ctx context.Context, c Config, say io.Writer) error {
	if len(c.Command) == 0 {
		return errors.New("there is no program to run")
	}
	if _, err := number(c.Node); err != nil {
		return err
	}
	own, ok := c.Peers[c.Node]
	if !ok {
		return fmt.Errorf("%s is not among the nodes %v", c.Node, slices.Sorted(maps.Keys(c.Peers)))
	}
	b := &bridge{
		Config: c, log: slog.New(slog.NewJSONHandler(say, nil)), input: make(chan []byte, queued),
		queues: map[string]chan []byte{}, ready: make(chan struct{}), born: time.Now().UnixMilli(),
		waiting: map[call]chan body{},
	}
	ctx, err := harness.Watchdog(ctx)
	if err != nil {
		return err
	}
	peers, err := (&net.ListenConfig{}).Listen(ctx, "tcp", own)
	if err != nil {
		return err
	}
	defer peers.Close()
	clients, err := (&net.ListenConfig{}).Listen(ctx, "tcp", c.Client)
	if err != nil {
		return err
	}
	defer clients.Close()
	group, ctx := errgroup.WithContext(ctx)
	for name, addr := range c.Peers {
		if name != c.Node {
			queue := make(chan []byte, queued)
			b.queues[name] = queue
			group.Go(func() error { return b.carry(ctx, addr, queue) })
		}
	}
	server := &http.Server{Handler: b.api(), ReadHeaderTimeout: 10 * time.Second, ConnContext: b.withSession}
	group.Go(func() error { return b.runProgram(ctx, say) })
	group.Go(func() error { return b.accept(ctx, peers) })
	group.Go(func() error { return b.initialize(ctx) })
	group.Go(func() error { return server.Serve(clients) })
	group.Go(func() error {
		<-ctx.Done()
		return errors.Join(peers.Close(), server.Close(), context.Cause(ctx))
	})
	return group.Wait()
}

// number returns 3 for n3.
func number(node string) (int, error) {
	n, err := strconv.Atoi(strings.TrimPrefix(node, "n"))
	if err != nil || n < 1 || n >= maxNodes {
		return 0, fmt.Errorf("invalid node name %q: use n1, n2 and so on", node)
	}
	return n, nil
}

// runProgram runs the program, feeds its input and routes its output.
func (b *bridge) runProgram(ctx context.Context, say io.Writer) error {
	// The program shares the bridge's process group, so a fault hits both.
	cmd := exec.CommandContext(ctx, b.Command[0], b.Command[1:]...)
	cmd.Stderr, cmd.WaitDelay = say, time.Second
	input, err := cmd.StdinPipe()
	if err != nil {
		return err
	}
	output, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	defer harness.DieTogether(cmd)()
	if err := cmd.Start(); err != nil {
		return err
	}
	feeding, stop := context.WithCancel(ctx)
	var feeder sync.WaitGroup
	feeder.Go(func() {
		for {
			select {
			case <-feeding.Done():
				return
			case text := <-b.input:
				if _, err := input.Write(text); err != nil {
					return // the program has exited or is being stopped
				}
			}
		}
	})
	lines := bufio.NewScanner(output)
	lines.Buffer(nil, maxLine)
	for lines.Scan() {
		b.route(slices.Clone(lines.Bytes()))
	}
	stop()
	if err = lines.Err(); err != nil {
		err = errors.Join(fmt.Errorf("read its output: %w", err), cmd.Process.Kill()) // or it would block on its output
	}
	err = errors.Join(err, cmd.Wait())
	feeder.Wait()
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return fmt.Errorf("the program has ended: %w", cmp.Or(err, errors.New("exit status 0")))
}

// route delivers a message to the program, another node, or a client of any node.
func (b *bridge) route(text []byte) {
	m, head, err := parse(text)
	if err != nil {
		b.log.Error("invalid message", "err", err)
		return
	}
	to := m.Dest
	if owner, isClient := ownerOf(m.Dest); isClient {
		if owner == b.Node {
			b.reply(call{m.Dest, head.InReplyTo}, m.Body)
			return
		}
		to = owner
	}
	text = append(text, '\n')
	queue, known := b.queues[to]
	switch {
	case to == b.Node:
		queue = b.input
	case !known:
		b.refuse(m, head)
		return
	}
	select {
	case queue <- text:
	default: // the queue is full: drop the message
	}
}

// refuse rejects a call to one of Maelstrom's built-in services, such as lin-kv, which sunder does not provide.
func (b *bridge) refuse(m message, asked head) {
	b.log.Error("there is no such node", "dest", m.Dest)
	text, err := line(m.Dest, b.Node, body{
		Type: "error", InReplyTo: asked.MsgID, Code: codeNotSupported, Text: "there is no " + m.Dest + " here",
	})
	if err == nil && asked.MsgID != 0 {
		select {
		case b.input <- text:
		default: // the queue is full: drop the message
		}
	}
}

// carry sends messages to another node, and drops those that it cannot deliver.
func (b *bridge) carry(ctx context.Context, addr string, queue <-chan []byte) error {
	const patience = 100 * time.Millisecond // between two attempts to connect
	var conn net.Conn
	defer func() {
		if conn != nil {
			conn.Close()
		}
	}()
	var gone <-chan struct{} // closed when the connection ends
	unblock := func() bool { return true }
	defer func() { unblock() }()
	retry := time.Now()
	for {
		var text []byte
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-gone:
			conn.Close()
			conn, gone = nil, nil
			continue
		case text = <-queue:
		}
		if conn == nil && time.Now().After(retry) {
			dialer := net.Dialer{Timeout: time.Second}
			fresh, err := dialer.DialContext(ctx, "tcp", addr)
			if retry = time.Now().Add(patience); err != nil {
				continue
			}
			conn, gone = fresh, watch(fresh)
			unblock()
			unblock = context.AfterFunc(ctx, func() { fresh.Close() }) // a write can block on a cut link
		}
		if conn == nil {
			continue
		}
		if _, err := conn.Write(text); err != nil {
			conn.Close()
			conn, gone = nil, nil
		}
	}
}

// watch returns a channel that is closed when the peer closes conn. The peer never writes to it.
func watch(conn net.Conn) <-chan struct{} {
	gone := make(chan struct{})
	go func() {
		defer close(gone)
		_, _ = io.Copy(io.Discard, conn)
	}()
	return gone
}

// accept receives messages from other nodes.
func (b *bridge) accept(ctx context.Context, l net.Listener) error {
	var open sync.WaitGroup
	defer open.Wait()
	for {
		conn, err := l.Accept()
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if err != nil {
			return err
		}
		open.Go(func() {
			defer conn.Close()
			stop := context.AfterFunc(ctx, func() { conn.Close() })
			defer stop()
			lines := bufio.NewScanner(conn)
			lines.Buffer(nil, maxLine)
			for lines.Scan() {
				b.route(slices.Clone(lines.Bytes()))
			}
		})
	}
}

// initialize sends Maelstrom's init message, which tells the program its name and its peers.
func (b *bridge) initialize(ctx context.Context) error {
	client := b.newClient()
	nodes := slices.SortedFunc(maps.Keys(b.Peers), func(x, y string) int { return byNumber(x) - byNumber(y) })
	said, err := b.ask(ctx, client, 1, body{Type: "init", NodeID: b.Node, NodeIDs: nodes})
	if err == nil && said.Type != "init_ok" {
		err = fmt.Errorf("the program answered init with %.40q: %s", said.Type, foreign.Printable(said.Text, 200))
	}
	if err != nil {
		return err
	}
	b.log.Info("the program is initialized")
	close(b.ready)
	return nil
}

func byNumber(node string) int {
	n, err := number(node)
	if err != nil {
		return maxNodes // that node's own bridge rejects the invalid name
	}
	return n
}
