package local

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sunder-dev/sunder/harness/node"
)

// proxy carries the connections that one node dials to another. Each direction is subject to its own link.
//
// A cut link discards bytes silently, and does not pass on a close or a reset, like a cut cable. A connection that lost
// bytes is useless afterwards, so the heal closes it, and the nodes dial again. A connection that lost nothing
// survives.
type proxy struct {
	link     node.Link
	target   string
	links    *links
	listener net.Listener
	dialer   net.Dialer
	wait     sync.WaitGroup

	quit  chan struct{} // closed with the proxy
	mu    sync.Mutex
	conns map[*pipe]struct{}
	over  bool
}

// pipe is one connection through a proxy.
type pipe struct {
	down, up net.Conn           // to the dialler and to the target; up is nil while not dialled
	lost     map[node.Link]bool // the links that discarded some of its bytes, or its close
	ended    bool               // one direction was closed
}

func newProxy(ctx context.Context, l node.Link, target string, links *links) (*proxy, error) {
	var listen net.ListenConfig
	listener, err := listen.Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	p := &proxy{
		link: l, target: target, links: links, listener: listener, conns: map[*pipe]struct{}{}, quit: make(chan struct{}),
	}
	p.dialer.Timeout = time.Second
	p.wait.Go(p.accept)
	return p, nil
}

func (p *proxy) addr() string { return p.listener.Addr().String() }

func (p *proxy) back() node.Link { return node.Link{From: p.link.To, To: p.link.From} }

func (p *proxy) accept() {
	for {
		down, err := p.listener.Accept()
		if err != nil {
			return
		}
		c := &pipe{down: down, lost: map[node.Link]bool{}}
		p.mu.Lock()
		if p.over {
			p.mu.Unlock()
			down.Close()
			return
		}
		p.conns[c] = struct{}{}
		p.mu.Unlock()
		p.wait.Go(func() { p.carry(c, p.dial) })
	}
}

func (p *proxy) dial() (net.Conn, error) { return p.dialer.Dial("tcp", p.target) }

// carry connects a new connection to the target and moves bytes both ways until it ends.
func (p *proxy) carry(c *pipe, dial func() (net.Conn, error)) {
	defer p.end(c)
	if p.lose(c, p.link) {
		// The handshake would have been lost. Discard the dialler's bytes until the link is healed.
		p.pump(c, c.down, nil, p.link)
		return
	}
	up, err := dial()
	if err != nil {
		return // the node is down, and the dialler sees its connection end
	}
	p.mu.Lock()
	c.up = up
	over := p.over
	p.mu.Unlock()
	if over {
		return
	}
	var wait sync.WaitGroup
	wait.Go(func() { p.pump(c, c.up, c.down, p.back()) })
	p.pump(c, c.down, c.up, p.link)
	wait.Wait()
}

// lose notes that a cut link discarded a part of a connection, so that the heal closes it. It reports false if the link
// is not cut.
func (p *proxy) lose(c *pipe, l node.Link) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.links.cut(l) { // checked under mu, which heal takes after the link has changed
		return false
	}
	c.lost[l] = true
	return true
}

// pump copies one direction of a connection until it ends.
func (p *proxy) pump(c *pipe, from, to net.Conn, l node.Link) {
	gap := false
	deliver := func(b []byte) {
		switch {
		case !p.links.pass(l, len(b)):
			gap = true
			if !p.lose(c, l) {
				c.close() // the link was healed just now
			}
		case gap: // the link was healed, but [proxy.heal] has not run yet: the bytes after a gap must not arrive
			c.close()
		case to != nil:
			back := node.Link{From: l.To, To: l.From}
			if _, err := to.Write(b); err != nil && !p.lose(c, back) { // the receiver is gone, and no cut hides that
				c.close()
			}
		}
	}
	line := &delayLine{deliver: deliver, links: p.links, link: l, quit: p.quit}
	buffer := make([]byte, 64<<10)
	for {
		n, err := from.Read(buffer)
		if n > 0 {
			line.send(buffer[:n])
		}
		if err != nil {
			line.drain() // deliver the remaining bytes before the close
			p.pumped(c, to, l, err)
			return
		}
	}
}

// probe sends a byte through the proxy in the direction of l, by the same path as the nodes' traffic. If arrived is
// nil, it returns once the byte is sent. Otherwise it waits, and calls arrived with the latency unless the byte is
// lost.
func (p *proxy) probe(ctx context.Context, l node.Link, arrived func(time.Duration)) error {
	ours, in := net.Pipe()
	out, sink := net.Pipe()
	c := &pipe{down: in, lost: map[node.Link]bool{}}
	carry := func() { p.carry(c, func() (net.Conn, error) { return out, nil }) }
	if l == p.back() {
		c.down, c.up = out, in
		carry = func() { defer p.end(c); p.pump(c, in, out, l) }
	}
	p.mu.Lock()
	if p.over {
		p.mu.Unlock()
		return errors.New("the proxy is closed")
	}
	p.conns[c] = struct{}{}
	p.mu.Unlock()
	p.wait.Go(carry)
	defer func() { ours.Close(); sink.Close() }()
	link, _ := p.links.now(l)
	patience := 2*(link.Delay+link.Jitter) + probeSlack
	deadline := time.Now().Add(patience)
	if d, ok := ctx.Deadline(); ok && d.Before(deadline) {
		deadline = d
	}
	_ = ours.SetDeadline(deadline) // pipes have deadlines
	_ = sink.SetDeadline(deadline)
	sent := time.Now()
	// On a rate-limited link, send ten milliseconds' worth, so that the queueing shows.
	switch _, err := ours.Write(make([]byte, max(1, link.Rate/100))); {
	case errors.Is(err, os.ErrDeadlineExceeded):
		return nil // the machine is too busy; count it as lost
	case errors.Is(err, io.ErrClosedPipe):
		return nil // a heal has closed the connection; count it as lost
	case err != nil:
		return fmt.Errorf("%v: %w", l, err)
	}
	if arrived == nil {
		return nil
	}
	if _, err := sink.Read(make([]byte, 1)); err == nil {
		arrived(time.Since(sent))
	}
	return ctx.Err()
}

// probeSlack is how long a probe may take beyond its link's delay before it counts as lost.
const probeSlack = 200 * time.Millisecond

// delayLine delivers the pieces of a stream in order, each with the delay of the link. If the link is healed, the
// pieces in flight are delivered at once.
type delayLine struct {
	deliver  func([]byte)
	links    *links
	link     node.Link
	quit     <-chan struct{} // closed when the proxy is
	pieces   chan piece      // nil until the first piece is delayed
	inFlight atomic.Int64
	wait     sync.WaitGroup
}

type piece struct {
	sent, through time.Time // through is when a rate-limited link has sent it
	jitter        float64   // its share of the link's jitter
	data          []byte
}

// send delivers a piece: at once if its link is healthy and no earlier piece is in flight.
func (w *delayLine) send(b []byte) {
	link, _ := w.links.now(w.link)
	if link.Delay == 0 && link.Jitter == 0 && link.Rate == 0 && w.inFlight.Load() == 0 {
		w.deliver(b)
		return
	}
	if w.pieces == nil {
		w.pieces = make(chan piece, 1024) // beyond that, the sender blocks as on a full pipe
		w.wait.Go(func() {
			for p := range w.pieces {
				if w.due(p) {
					w.deliver(p.data)
				}
				w.inFlight.Add(-1)
			}
		})
	}
	w.inFlight.Add(1)
	w.pieces <- piece{sent: time.Now(), through: w.links.queue(w.link, len(b)), jitter: w.links.random(),
		data: bytes.Clone(b)}
}

// due waits until a piece is due, and reports false if the proxy was closed first.
func (w *delayLine) due(p piece) bool {
	for {
		link, changed := w.links.now(w.link)
		at := p.sent
		if link.Rate > 0 {
			at = p.through
		}
		left := time.Until(at.Add(link.Delay + time.Duration(p.jitter*float64(link.Jitter))))
		if left <= 0 {
			return true
		}
		timer := time.NewTimer(left)
		select {
		case <-timer.C:
		case <-changed:
		case <-w.quit:
			timer.Stop()
			return false
		}
		timer.Stop()
	}
}

// drain waits until all pieces are delivered. send must not be called afterwards.
func (w *delayLine) drain() {
	if w.pieces != nil {
		close(w.pieces)
		w.wait.Wait()
	}
}

// pumped passes on the end of one direction, now or when the link is healed. It supports half-closed connections: both
// sides are closed only when both directions have ended, or one has failed.
func (p *proxy) pumped(c *pipe, to net.Conn, l node.Link, err error) {
	if p.lose(c, l) {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	half, ok := to.(interface{ CloseWrite() error })
	if ok && errors.Is(err, io.EOF) && !c.ended && half.CloseWrite() == nil {
		c.ended = true
		return
	}
	c.close()
}

func (c *pipe) close() {
	c.down.Close()
	if c.up != nil {
		c.up.Close()
	}
}

// heal closes the connections that lost bytes or a close on link l.
func (p *proxy) heal(l node.Link) {
	if l != p.link && l != p.back() {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for c := range p.conns {
		if c.lost[l] {
			c.close()
		}
	}
}

func (p *proxy) end(c *pipe) {
	p.mu.Lock()
	defer p.mu.Unlock()
	c.close()
	delete(p.conns, c)
}

// close stops the proxy and closes all its connections.
func (p *proxy) close() {
	p.listener.Close()
	p.mu.Lock()
	if !p.over {
		close(p.quit)
	}
	p.over = true
	for c := range p.conns {
		c.close()
	}
	p.mu.Unlock()
	p.wait.Wait()
}
