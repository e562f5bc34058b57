package wire

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/target"
)

const (
	// maxHeld limits the bytes of incomplete messages and of early segments, over all connections.
	maxHeld = 32 << 20
	// maxConns limits the connections that are followed. Some never end visibly, because a fault hides their end.
	maxConns = 4096
	// earlyOverhead is what an early segment counts in addition to its data, so that their number is limited too.
	earlyOverhead = 1 << 10
	// linger is how long a connection is kept after its end, for segments that were overtaken.
	linger = 2 * time.Second
	// synLifetime is longer than Linux retries to connect, or waits between two retransmissions.
	synLifetime = 3 * time.Minute
)

// Sink receives what an [Assembler] finds.
type Sink interface {
	Message(m Message)
	// Lost reports that some messages up to now may be missing. It is repeated for each segment that cannot be decoded
	// because of an earlier loss.
	Lost(why string)
}

// Assembler follows the TCP connections to one port of the nodes, and decodes them. It must see each connection from
// its first packet on. Segments may be repeated, overlap, or come out of order.
type Assembler struct {
	nodes    map[netip.Addr]int
	port     uint16
	protocol Protocol
	sink     Sink

	conns map[connID]*conn
	held  int
	swept time.Time
	// ignored has the time of the latest packet of each connection that has ended, or does not carry Raft.
	ignored map[connID]time.Time
	lostAt  time.Time // no packet after it was lost; zero if none was
}

// ProtocolOf returns the protocol of a target.
func ProtocolOf(w target.RaftWire) Protocol {
	if w.Protocol == target.HashicorpRaft {
		return hashicorpDecoder(w.Prefix)
	}
	return etcdDecoder
}

// NewAssembler returns an assembler for nodes with the given addresses. The caller must call [Assembler.Close].
func NewAssembler(nodes []netip.Addr, port uint16, p Protocol, sink Sink) *Assembler {
	a := &Assembler{
		nodes: map[netip.Addr]int{}, port: port, protocol: p, sink: sink,
		conns: map[connID]*conn{}, ignored: map[connID]time.Time{},
	}
	for i, addr := range nodes {
		a.nodes[addr] = i
	}
	return a
}

type connID struct {
	client, server int
	port           uint16 // of the client
}

type conn struct {
	client, server half
	last           time.Time // of its latest packet
}

// half is one direction of a connection.
type half struct {
	decode     func(*stream) error
	stream     *stream   // nil before the first byte
	opened     time.Time // zero before the SYN
	isn, next  uint32    // the sequence numbers of the SYN and of the next byte
	early      []segment // beyond next, in order
	earlyBytes int
	fin, reset bool
}

type segment struct {
	seq  uint32
	data []byte
}

func (h *half) held() int {
	if h.stream == nil {
		return h.earlyBytes
	}
	return h.earlyBytes + h.stream.held
}

// The flags of a TCP header.
const (
	flagFIN = 1 << 0
	flagSYN = 1 << 1
	flagRST = 1 << 2
)

// tcpPacket is the part of a packet that matters here.
type tcpPacket struct {
	from, to netip.AddrPort
	flags    byte
	segment
}

// parsePacket reads an IPv4 packet with a TCP segment. Its length field is ignored, because it is not always set in
// packets that the kernel has yet to split, and virtual interfaces add no padding.
func parsePacket(ip []byte) (p tcpPacket, ok bool) {
	const minHeader, protocolTCP = 20, 6
	if len(ip) < minHeader || ip[0]>>4 != 4 || ip[9] != protocolTCP {
		return p, false
	}
	tcp := ip[min(int(ip[0]&0xf)*4, len(ip)):]
	if len(tcp) < minHeader || int(tcp[12]>>4)*4 > len(tcp) {
		return p, false
	}
	return tcpPacket{
		from:    netip.AddrPortFrom(netip.AddrFrom4([4]byte(ip[12:])), binary.BigEndian.Uint16(tcp)),
		to:      netip.AddrPortFrom(netip.AddrFrom4([4]byte(ip[16:])), binary.BigEndian.Uint16(tcp[2:])),
		flags:   tcp[13],
		segment: segment{binary.BigEndian.Uint32(tcp[4:]), tcp[int(tcp[12]>>4)*4:]},
	}, true
}

// Missed reports that some packets up to now may be missing.
func (a *Assembler) Missed(why string) {
	a.lostAt = time.Now()
	a.sink.Lost(why)
}

// brokenConnection is the loss of a segment that follows a hole, or whose connection's beginning is missing.
const brokenConnection = "a connection cannot be read after the loss"

// stray takes a packet of a connection that is not being followed. After a loss, it may carry Raft.
func (a *Assembler) stray(id connID, at time.Time, p tcpPacket) {
	if _, ok := a.ignored[id]; ok {
		a.ignored[id] = at
	} else if len(p.data) > 0 && !a.lostAt.IsZero() {
		a.sink.Lost(brokenConnection)
	}
}

// Packet takes an IPv4 packet that was sent at the given time. It keeps no reference to it.
func (a *Assembler) Packet(at time.Time, ip []byte) {
	p, ok := parsePacket(ip)
	from, fromNode := a.nodes[p.from.Addr()]
	to, toNode := a.nodes[p.to.Addr()]
	byClient := p.to.Port() == a.port
	if !ok || !fromNode || !toNode || !byClient && p.from.Port() != a.port {
		return
	}
	if at.Sub(a.swept).Abs() > linger {
		a.sweep(at)
	}
	id := connID{to, from, p.to.Port()}
	if byClient {
		id = connID{from, to, p.from.Port()}
	}
	c := a.conns[id]
	if byClient && p.flags&flagSYN != 0 && (c == nil || c.client.isn != p.seq) {
		c = a.open(id)
	}
	if c == nil {
		a.stray(id, at, p)
		return
	}
	h := &c.server
	if byClient {
		h = &c.client
	}
	c.last, h.reset, h.fin = at, p.flags&flagRST != 0, h.fin || p.flags&flagFIN != 0
	if byClient && p.flags&flagSYN != 0 && c.refused() { // the refusal was lost, and this attempt may succeed
		c.server.reset = false
	}
	if p.flags&flagSYN != 0 && h.stream == nil && (h.opened.IsZero() || h.isn != p.seq) {
		h.opened, h.isn, h.next = at, p.seq, p.seq+1
	}
	if len(p.data) == 0 || p.flags&(flagSYN|flagRST) != 0 {
		return
	}

	// Without a loss, a missing segment has yet to be sent, and the receiver waits for it too.
	mayHaveHole := !c.client.opened.After(a.lostAt)
	if mayHaveHole && (h.opened.IsZero() || h.ahead(p.segment) > 0) {
		a.drop(id)
		a.sink.Lost(brokenConnection)
		return
	}
	if h.opened.IsZero() {
		return
	}
	if h.stream == nil {
		h.stream = newStream(h.decode, func(m Message) {
			m.From, m.To, m.Sent, m.Opened = from, to, c.last, h.opened
			a.sink.Message(m)
		})
	}
	h.stream.now = at
	a.held -= h.held()
	err := h.take(p.segment)
	a.held += h.held()
	if err == nil && a.held > maxHeld {
		err = errors.New("too much of it is incomplete")
	}
	if err == nil {
		return
	}

	a.drop(id)
	switch {
	case !errors.Is(err, errNotRaft):
		a.Missed(fmt.Sprintf("a connection could not be read: %v", err))
	case mayHaveHole && !byClient: // the request that tells the protocol may be lost
		a.sink.Lost(brokenConnection)
	default:
		a.ignored[id] = at
	}
}

// ahead returns the number of bytes that are missing before a segment. It is negative for one that repeats bytes.
func (h *half) ahead(s segment) int { return int(int32(s.seq - h.next)) }

// take feeds a segment to the decoder, with the early ones that follow it, or keeps it until its turn.
func (h *half) take(s segment) error {
	if h.ahead(s) > 0 {
		i, found := slices.BinarySearchFunc(h.early, s, func(a, b segment) int { return h.ahead(a) - h.ahead(b) })
		if !found || len(h.early[i].data) < len(s.data) {
			h.early = slices.Insert(h.early, i, segment{s.seq, bytes.Clone(s.data)})
			h.earlyBytes += len(s.data) + earlyOverhead
		}
		return nil
	}
	for {
		if seen := -h.ahead(s); seen < len(s.data) {
			h.next += uint32(len(s.data) - seen)
			if err := h.stream.feed(s.data[seen:]); err != nil {
				return err
			}
		}
		if len(h.early) == 0 || h.ahead(h.early[0]) > 0 {
			return nil
		}
		s, h.early[0], h.early = h.early[0], segment{}, h.early[1:]
		h.earlyBytes -= len(s.data) + earlyOverhead
	}
}

// open begins to follow a connection, in place of an earlier one between the same ports.
func (a *Assembler) open(id connID) *conn {
	a.drop(id)
	delete(a.ignored, id)
	if len(a.conns) >= maxConns {
		a.evict()
	}
	c := &conn{}
	c.client.decode, c.server.decode = a.protocol()
	a.conns[id] = c
	return c
}

// evict drops a refused connection, or else the one that has been idle longest. Peers may dial a killed node thousands
// of times within [linger], and a refused connection has no segments that could still arrive.
func (a *Assembler) evict() {
	var oldest *conn
	var oldestID connID
	for id, c := range a.conns {
		if c.refused() {
			a.drop(id)
			return
		}
		if oldest == nil || c.last.Before(oldest.last) {
			oldest, oldestID = c, id
		}
	}
	a.drop(oldestID)
	if !oldest.ended() {
		a.Missed(fmt.Sprintf("more than %d connections were open", maxConns))
	}
}

func (c *conn) refused() bool { return c.server.reset && c.server.opened.IsZero() }

func (c *conn) ended() bool { return c.client.reset || c.server.reset || c.client.fin && c.server.fin }

// sweep drops the connections that have ended, or were never accepted.
func (a *Assembler) sweep(now time.Time) {
	a.swept = now
	for id, c := range a.conns {
		if idle := now.Sub(c.last); c.ended() && idle > linger || c.server.opened.IsZero() && idle > synLifetime {
			a.drop(id)
			if c.ended() { // a peer that has not heard of the end keeps retransmitting
				a.ignored[id] = now
			}
		}
	}
	maps.DeleteFunc(a.ignored, func(_ connID, last time.Time) bool { return now.Sub(last) > synLifetime })
}

func (a *Assembler) drop(id connID) {
	c := a.conns[id]
	if c == nil {
		return
	}
	delete(a.conns, id)
	for _, h := range []*half{&c.client, &c.server} {
		a.held -= h.held()
		if h.stream != nil {
			h.stream.stop()
		}
	}
}

// Close ends all decoders.
func (a *Assembler) Close() {
	for id := range a.conns {
		a.drop(id)
	}
}
