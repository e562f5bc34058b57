package member

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"net"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/wait"
	"github.com/sunder-dev/sunder/targets/internal/peerconn"
)

// An envelope is one line on a connection between members. Messages flow only from the member that dialled.
type envelope struct {
	From string          `json:"from"`
	Body json.RawMessage `json:"body"`
}

// maxLine limits the size of a message.
const maxLine = 16 << 20

// greeting is sent once on each accepted connection. Without it, a proxy could accept a connection for a member that is
// not up yet, and lose the messages sent on it.
const greeting = '\n'

// accept receives messages from other members until the listener is closed.
func (m *running) accept(l net.Listener) {
	var wait sync.WaitGroup
	defer wait.Wait()
	for {
		c, err := l.Accept()
		if err != nil {
			return
		}
		wait.Go(func() {
			defer context.AfterFunc(m.ctx, func() { c.Close() })()
			defer c.Close()
			if _, err := c.Write([]byte{greeting}); err != nil {
				return
			}
			lines := bufio.NewScanner(c)
			lines.Buffer(nil, maxLine)
			for lines.Scan() {
				var e envelope
				if json.Unmarshal(lines.Bytes(), &e) != nil {
					return // the sender will reconnect
				}
				if !m.notify(m.ctx, func() Effects { return m.core.Receive(e.From, e.Body) }) {
					return
				}
			}
		})
	}
}

// An outbox sends messages to other members. It drops those that it cannot send, because protocols retransmit.
type outbox struct {
	ctx    context.Context
	self   string
	queues map[string]chan json.RawMessage
	peers  map[string]string
}

// outboxRoom is the length of the queue for each member.
const outboxRoom = 4096

func newOutbox(ctx context.Context, c config) *outbox {
	o := &outbox{ctx: ctx, self: c.ID, queues: map[string]chan json.RawMessage{}, peers: c.Peers}
	for name := range c.Peers {
		if name != c.ID {
			o.queues[name] = make(chan json.RawMessage, outboxRoom)
		}
	}
	return o
}

func (o *outbox) send(m Message) {
	select {
	case o.queues[m.To] <- m.Body:
	default: // the member is unknown or its queue is full
	}
}

// run sends until ctx ends.
func (o *outbox) run() {
	var wait sync.WaitGroup
	for name, queue := range o.queues {
		wait.Go(func() { o.carry(o.peers[name], queue) })
	}
	wait.Wait()
}

// Timeouts of the transport. A message for an unreachable member is dropped after keptFor.
const (
	dialTimeout  = 200 * time.Millisecond
	keptFor      = time.Second
	writeTimeout = time.Second
	dialAgain    = 50 * time.Millisecond
)

// dial connects to a member and waits for its greeting.
func (o *outbox) dial(addr string) (net.Conn, error) {
	conn, err := peerconn.Dial(o.ctx, addr, dialTimeout)
	if err != nil {
		return nil, err
	}
	_ = conn.SetReadDeadline(time.Now().Add(dialTimeout)) // TCP connections support deadlines
	if _, err := conn.Read(make([]byte, 1)); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return conn, nil
}

// carry sends the queued messages to one member, reconnecting as needed.
func (o *outbox) carry(addr string, queue chan json.RawMessage) {
	var conn net.Conn
	defer func() {
		if conn != nil {
			conn.Close()
		}
	}()
	for {
		var body json.RawMessage
		select {
		case <-o.ctx.Done():
			return
		case body = <-queue:
		}
		for since := time.Now(); conn == nil && time.Since(since) < keptFor; {
			var err error
			if conn, err = o.dial(addr); err == nil {
				break
			}
			conn = nil
			if !wait.Sleep(o.ctx, dialAgain) {
				return
			}
		}
		if conn == nil {
			continue // drop the message
		}
		line, err := json.Marshal(envelope{From: o.self, Body: body})
		if err == nil {
			_ = conn.SetWriteDeadline(time.Now().Add(writeTimeout)) // TCP connections support deadlines
			_, err = conn.Write(append(line, '\n'))
		}
		if err != nil {
			conn.Close()
			conn = nil
		}
	}
}
