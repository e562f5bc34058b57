// Package maelstrom runs a program written for Maelstrom as a cluster member.
//
// The program exchanges messages on its standard input and output. In Maelstrom, one process routes them for all nodes.
// Here each node has a bridge that forwards them to the other bridges over TCP, so that links can be cut as in any
// other system. The bridge also converts clients' HTTP requests to messages.
//
// Maelstrom numbers nodes from 0, and sunder from 1. The program of sunder's n1 is therefore called n0 in messages.
package maelstrom

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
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

	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/targets/described/internal/services"
	"github.com/sunder-dev/sunder/targets/internal/peerconn"
)

// Config configures a bridge.
type Config struct {
	Node    string            // n1, n2 and so on
	Peers   map[string]string // the host:port of every node's bridge, including this one
	Client  string            // where to listen for clients
	Command []string          // the program, and its arguments
}

// maxLine bounds one message, and the size of a queue. Some programs send their whole log in one message.
const maxLine = 256 << 20

// A bridge connects one program to the network.
type bridge struct {
	Config
	self     string // the program's name in messages
	log      *slog.Logger
	input    *queue            // messages for the program
	queues   map[string]*queue // messages for other nodes, by their name in messages
	services *queue
	ready    chan struct{} // closed once the program has answered init

	mu      sync.Mutex
	clients int // the serial number of the last client
	waiting map[call]chan body
}

// A call identifies a client's pending request.
type call struct {
	client string
	id     int
}

func newBridge(c Config, out io.Writer) *bridge {
	b := &bridge{
		Config: c, self: programName(c.Node), log: slog.New(slog.NewJSONHandler(out, nil)), input: newQueue(),
		queues: map[string]*queue{}, services: newQueue(), ready: make(chan struct{}),
		clients: int(time.Now().UnixMilli() % clientSerials), waiting: map[call]chan body{},
	}
	for name := range c.Peers {
		if name != c.Node {
			b.queues[programName(name)] = newQueue()
		}
	}
	return b
}

// programName returns the name of a node in messages.
func programName(node string) string { return fmt.Sprintf("n%d", byNumber(node)-1) }

// Serve runs the program until it exits or ctx is done. The program's standard error and the bridge's log go to out.
func Serve(ctx context.Context, c Config, out io.Writer) error {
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
	b := newBridge(c, out)
	ctx, err := node.Watchdog(ctx)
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
			group.Go(func() error { return b.carry(ctx, addr, b.queues[programName(name)]) })
		}
	}
	server := &http.Server{
		Handler: b.api(), ReadHeaderTimeout: 10 * time.Second, ConnContext: b.withSession,
		BaseContext: func(net.Listener) context.Context { return ctx },
	}
	group.Go(func() error { return b.runProgram(ctx, out) })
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
func (b *bridge) runProgram(ctx context.Context, out io.Writer) error {
	// The program shares the bridge's process group, so a fault hits both.
	cmd := exec.CommandContext(ctx, b.Command[0], b.Command[1:]...)
	cmd.Stderr, cmd.WaitDelay = out, time.Second
	input, err := cmd.StdinPipe()
	if err != nil {
		return err
	}
	output, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	defer node.KillWithParent(cmd)()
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
			case text := <-b.input.lines:
				b.input.markTaken(text)
				if _, err := input.Write(text); err != nil {
					return // the program has exited or is being stopped
				}
			}
		}
	})
	err = b.routeAll(output)
	stop()
	if err != nil {
		err = errors.Join(fmt.Errorf("read its output: %w", err), cmd.Process.Kill()) // or it would block on its output
	}
	err = errors.Join(err, cmd.Wait())
	feeder.Wait()
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return fmt.Errorf("the program has ended: %w", cmp.Or(err, errors.New("exit status 0")))
}

// routeAll routes each line of r.
func (b *bridge) routeAll(r io.Reader) error {
	lines := bufio.NewScanner(r)
	lines.Buffer(nil, maxLine)
	for lines.Scan() {
		b.route(slices.Clone(lines.Bytes()))
	}
	return lines.Err()
}

// route delivers a message to the program, another node, a service, or a client of any node. Only clients and services
// look at its body.
func (b *bridge) route(text []byte) {
	m, err := parse(text)
	if err != nil {
		b.log.Error("invalid message", "err", err)
		return
	}
	to := m.Dest
	if owner, isClient := ownerOf(m.Dest); isClient {
		if owner == b.Node {
			b.reply(m.Dest, m.Body)
			return
		}
		to = programName(owner)
	}
	text = append(text, '\n')
	switch peer, known := b.queues[to]; {
	case to == b.self:
		b.input.offer(text)
	case known:
		peer.offer(text)
	case services.Has(to):
		b.services.offer(text)
	default:
		b.refuse(m)
	}
}

// refuse answers a request to a node that does not exist with an error.
func (b *bridge) refuse(m message) {
	b.log.Error("there is no such node", "dest", m.Dest)
	var asked struct {
		MsgID json.RawMessage `json:"msg_id"`
	}
	if json.Unmarshal(m.Body, &asked) != nil || asked.MsgID == nil {
		return // it expects no reply
	}
	text, err := line(m.Dest, b.self, map[string]any{
		"type": "error", "in_reply_to": asked.MsgID, "code": codeNodeNotFound, "text": "there is no " + m.Dest + " here",
	})
	if err == nil {
		b.input.offer(text)
	}
}

// carry sends messages to another node, and drops those that it cannot deliver.
func (b *bridge) carry(ctx context.Context, addr string, queue *queue) error {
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
		case text = <-queue.lines:
			queue.markTaken(text)
		}
		if conn == nil && time.Now().After(retry) {
			fresh, err := peerconn.Dial(ctx, addr, time.Second)
			retry = time.Now().Add(patience)
			if err != nil {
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
			_ = b.routeAll(conn) // the peer connects again
		})
	}
}

// initialize sends Maelstrom's init message, which tells the program its name and its peers.
func (b *bridge) initialize(ctx context.Context) error {
	client := b.newClient()
	nodes := slices.SortedFunc(maps.Keys(b.Peers), func(x, y string) int { return byNumber(x) - byNumber(y) })
	for i, node := range nodes {
		nodes[i] = programName(node)
	}
	reported, err := b.ask(ctx, client, 1, body{Type: "init", NodeID: b.self, NodeIDs: nodes})
	if err == nil && reported.Type != "init_ok" {
		err = fmt.Errorf("the program answered init with %.40q: %s", reported.Type, foreign.Printable(reported.Text, 200))
	}
	if err != nil {
		return err
	}
	b.log.Info("the program is initialized", "node_id", b.self)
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
