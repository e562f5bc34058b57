package node

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sunder-dev/sunder/harness/wait"
	"github.com/sunder-dev/sunder/targets/internal/peerconn"
	"github.com/sunder-dev/sunder/targets/raft/internal/core"
)

const (
	dialTimeout  = 500 * time.Millisecond
	redialPause  = 20 * time.Millisecond
	writeTimeout = time.Second
	pingInterval = 50 * time.Millisecond
	queueFrames  = 4096
	queueBytes   = 32 << 20
)

// A transport delivers frames between nodes at most once. It drops frames that it cannot send promptly, because Raft
// tolerates loss and old messages are useless.
type transport struct {
	self   core.ID
	peers  map[core.ID]*peer               // by slot
	accept func(kind byte, content []byte) // called from many goroutines
	log    *slog.Logger
	wait   sync.WaitGroup

	resends bool // planted bug resend-after-reconnect
}

type frame struct {
	kind    byte
	content []byte
}

type peer struct {
	addr   string
	queue  chan frame
	queued atomic.Int64 // bytes

	forwarded []byte // the last forwarded command, for the bug resendAfterReconnect
}

// dequeued records that a frame has left the queue.
func (p *peer) dequeued(f frame) { p.queued.Add(-int64(len(f.content))) }

func newTransport(self core.ID, addrs map[core.ID]string, accept func(byte, []byte), log *slog.Logger) *transport {
	t := &transport{self: self, peers: map[core.ID]*peer{}, accept: accept, log: log}
	for id, addr := range addrs {
		if id != self.Place() {
			t.peers[id] = &peer{addr: addr, queue: make(chan frame, queueFrames)}
		}
	}
	return t
}

// run serves until ctx is done, and waits for all its goroutines.
func (t *transport) run(ctx context.Context, listener net.Listener) {
	stop := context.AfterFunc(ctx, func() { listener.Close() })
	defer stop()
	for _, p := range t.peers {
		t.wait.Go(func() { t.dialLoop(ctx, p) })
	}
	t.wait.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			t.wait.Go(func() { t.receive(ctx, conn) })
		}
	})
	t.wait.Wait()
}

// send queues a frame for a node, or drops it if the queue has too many frames or bytes.
func (t *transport) send(to core.ID, kind byte, content []byte) {
	p, ok := t.peers[to.Place()]
	if !ok {
		return
	}
	if waiting := p.queued.Add(int64(len(content))); waiting > queueBytes && waiting > int64(len(content)) {
		p.dequeued(frame{kind, content})
		return
	}
	select {
	case p.queue <- frame{kind, content}:
	default:
		p.dequeued(frame{kind, content})
	}
}

func (t *transport) dialLoop(ctx context.Context, p *peer) {
	for ctx.Err() == nil {
		if conn, err := peerconn.Dial(ctx, p.addr, dialTimeout); err == nil {
			p.drain() // these frames were meant for the previous connection
			err := t.transmit(ctx, p, conn)
			conn.Close()
			if ctx.Err() == nil {
				t.log.Debug("connection lost", "peer", p.addr, "err", err)
			}
		}
		wait.Sleep(ctx, redialPause)
	}
}

func (p *peer) drain() {
	for {
		select {
		case f := <-p.queue:
			p.dequeued(f)
		default:
			return
		}
	}
}

// transmit writes frames to one connection until it breaks.
func (t *transport) transmit(ctx context.Context, p *peer, conn net.Conn) error {
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	defer stop()
	broken := make(chan struct{})
	t.wait.Go(func() { // the peer never writes, so the read returns when the connection ends
		defer close(broken)
		_, _ = conn.Read(make([]byte, 1))
	})
	defer func() { conn.Close(); <-broken }()

	w := bufio.NewWriterSize(conn, 64<<10)
	hello := binary.BigEndian.AppendUint64(nil, uint64(t.self))
	if err := writeFrame(w, frameHello, hello); err != nil {
		return err
	}
	if p.forwarded != nil {
		if err := writeFrame(w, frameForward, renewed(p.forwarded)); err != nil {
			return err
		}
	}
	ping := time.NewTicker(pingInterval)
	defer ping.Stop()
	for {
		next := frame{kind: framePing}
		select {
		case <-broken:
			return errors.New("closed by the peer")
		case next = <-p.queue:
			p.dequeued(next)
		case <-ping.C:
		}
		for more := true; more; {
			// Set the deadline per frame, because a backlog may take longer in total.
			if err := conn.SetWriteDeadline(time.Now().Add(writeTimeout)); err != nil {
				return err
			}
			if err := writeFrame(w, next.kind, next.content); err != nil {
				return err
			}
			if t.resends && next.kind == frameForward {
				p.forwarded = next.content
			}
			select {
			case next = <-p.queue:
				p.dequeued(next)
			default:
				more = false
			}
		}
		if err := w.Flush(); err != nil {
			return err
		}
	}
}

// receive delivers the frames of one connection until it breaks.
func (t *transport) receive(ctx context.Context, conn net.Conn) {
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	defer stop()
	defer conn.Close()
	r := bufio.NewReaderSize(conn, 64<<10)
	for {
		kind, content, err := readFrame(r)
		if err != nil {
			return
		}
		if kind == frameMessage || kind == frameForward {
			t.accept(kind, content)
		}
	}
}
