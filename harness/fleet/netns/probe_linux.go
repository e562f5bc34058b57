package netns

import (
	"context"
	"encoding/binary"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/node"
)

// probePort is the UDP port for probes.
const probePort = 7077

// probes sends datagrams over links, to confirm cuts and measure delays.
type probes struct {
	mu      sync.Mutex
	last    uint64
	waiting map[uint64]func(arrived time.Time) // by number
}

// listen opens a place's socket for probes, and reads it in the background until it is closed.
func (s *probes) listen(p *place) (err error) {
	err = p.thread.Do(func() error {
		p.probe, err = net.ListenUDP("udp4", net.UDPAddrFromAddrPort(netip.AddrPortFrom(p.addr, probePort)))
		return err
	})
	if err != nil {
		return err
	}
	go func() {
		var number [8]byte
		for {
			n, _, err := p.probe.ReadFromUDPAddrPort(number[:])
			if err != nil {
				return
			}
			if n == len(number) {
				s.arrived(binary.BigEndian.Uint64(number[:]), time.Now())
			}
		}
	}()
	return nil
}

func (s *probes) arrived(number uint64, at time.Time) {
	s.mu.Lock()
	tell := s.waiting[number]
	delete(s.waiting, number)
	s.mu.Unlock()
	if tell != nil {
		tell(at)
	}
}

// copies is how many times each probe is sent, because a link may lose some. The first to arrive counts.
const copies = 4

// send sends a probe, and calls tell, if it is not nil, when it arrives. A probe that cannot be sent counts as lost.
func (s *probes) send(from, to *place, tell func(arrived time.Time)) (number uint64) {
	s.mu.Lock()
	s.last++
	number = s.last
	if tell != nil {
		s.waiting[number] = tell
	}
	s.mu.Unlock()
	packet := binary.BigEndian.AppendUint64(nil, number)
	for range copies {
		_, _ = from.probe.WriteToUDPAddrPort(packet, netip.AddrPortFrom(to.addr, probePort))
	}
	return number
}

// forget stops waiting for probes.
func (s *probes) forget(numbers []uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, n := range numbers {
		delete(s.waiting, n)
	}
}

// Patience implements [node.Prober]. Nodes cannot bypass the packet rules, so a probe is enough.
func (f *Fleet) Patience() time.Duration { return 0 }

// Probe implements [node.Prober]. It sends from the sender's namespace, even if that node is down.
func (f *Fleet) Probe(_ context.Context, links []node.Link) error {
	for _, l := range links {
		f.probes.send(f.places[l.From], f.places[l.To], nil)
	}
	return nil
}

// patience is how long a probe may take beyond its link's delay.
const patience = 200 * time.Millisecond

// Delays implements [node.LatencyMeter]. Both ends of a link are in this process, so they share a clock.
func (f *Fleet) Delays(ctx context.Context, links []node.Link) (map[node.Link]time.Duration, error) {
	wait := patience
	f.mu.Lock()
	for _, l := range links {
		wait = max(wait, patience+f.links[l].Delay+f.links[l].Jitter)
	}
	f.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	var mu sync.Mutex
	durations := make(map[node.Link]time.Duration, len(links))
	var numbers []uint64
	for _, l := range links {
		sent := time.Now()
		number := f.probes.send(f.places[l.From], f.places[l.To], func(arrived time.Time) {
			mu.Lock()
			defer mu.Unlock()
			if durations == nil { // Delays has already returned
				return
			}
			durations[l] = arrived.Sub(sent)
			if len(durations) == len(links) {
				cancel()
			}
		})
		numbers = append(numbers, number)
	}
	<-ctx.Done()
	f.probes.forget(numbers)
	mu.Lock()
	defer mu.Unlock()
	seen := durations
	durations = nil
	return seen, nil
}
