package nodehost

import (
	"encoding/binary"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"

	"github.com/sunder-dev/sunder/harness/node"
)

// Probes sends numbered datagrams to the peers of a node, and remembers when theirs arrived. Its times are those of
// [node.Monotonic].
type Probes struct {
	conn  *net.UDPConn
	port  uint16
	peers []netip.Addr

	mu    sync.Mutex
	at    map[uint64]int64 // by number
	order []uint64
}

// maxArrivals limits the memory for probes, because any host that reaches the node can send some.
const maxArrivals = 4096

// ListenProbes receives probes at an address. That also keeps the kernel from answering them with "port unreachable".
// The peers listen on the same port.
func ListenProbes(own netip.AddrPort, peers []netip.Addr) (*Probes, error) {
	conn, err := net.ListenUDP("udp", net.UDPAddrFromAddrPort(own))
	if err != nil {
		return nil, err
	}
	p := &Probes{conn: conn, port: conn.LocalAddr().(*net.UDPAddr).AddrPort().Port(), peers: peers}
	go p.read()
	return p, nil
}

// Close stops listening.
func (p *Probes) Close() error { return p.conn.Close() }

// copies is how many times each probe is sent, because a link may lose some. The first to arrive counts.
const copies = 4

// Send sends a probe with a number to each given peer, and returns the times of sending. It refuses other addresses.
func (p *Probes) Send(numbers map[netip.Addr]uint64) (sent map[netip.Addr]int64, err error) {
	for to := range numbers {
		if !slices.Contains(p.peers, to) {
			return nil, fmt.Errorf("%s is not a peer", to)
		}
	}
	sent = make(map[netip.Addr]int64, len(numbers))
	for to, number := range numbers {
		sent[to] = node.Monotonic()
		for range copies { // a probe that cannot be sent counts as lost
			_, _ = p.conn.WriteToUDPAddrPort(binary.BigEndian.AppendUint64(nil, number), netip.AddrPortFrom(to, p.port))
		}
	}
	return sent, nil
}

// read receives probes until the connection is closed.
func (p *Probes) read() {
	var number [8]byte
	for {
		n, _, err := p.conn.ReadFrom(number[:])
		if err != nil {
			return
		}
		if n == len(number) {
			p.note(binary.BigEndian.Uint64(number[:]), node.Monotonic())
		}
	}
}

// note records the first arrival of each probe.
func (p *Probes) note(number uint64, at int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if _, known := p.at[number]; known {
		return
	}
	if p.at == nil {
		p.at = make(map[uint64]int64)
	}
	p.at[number] = at
	p.order = append(p.order, number)
	if len(p.order) > maxArrivals {
		delete(p.at, p.order[0])
		p.order = p.order[1:]
	}
}

// Arrived returns the arrival times of those probes that have arrived.
func (p *Probes) Arrived(numbers []uint64) map[uint64]int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	seen := make(map[uint64]int64)
	for _, n := range numbers {
		if at, ok := p.at[n]; ok {
			seen[n] = at
		}
	}
	return seen
}
