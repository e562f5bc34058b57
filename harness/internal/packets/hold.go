package packets

import (
	"container/heap"
	"slices"
)

// The limits of what one link keeps back during a hold. The kernel has the packets in memory. A TCP sender stops at its
// window, so the limits are reached only in long holds or by other protocols.
const (
	maxParked      = 4096
	maxParkedBytes = 8 << 20
)

// parking has the packets that wait for the end of a hold.
type parking struct {
	packets []packet
	bytes   int
}

// fits reports whether there is room for a packet.
func (p *parking) fits(size int) bool {
	return len(p.packets) < maxParked && p.bytes+size <= maxParkedBytes
}

func (p *parking) add(held packet) {
	held.wasParked = true
	p.packets, p.bytes = append(p.packets, held), p.bytes+held.size
}

// holds reports whether the packets of a connection are kept back. The zero connection stands for other protocols.
func (l *linkQueue) holds(c connection) bool {
	return l.state.Hold || c != connection{} && c == l.choice.chosen
}

// park keeps back the packets in flight to which a hold applies. They have been accepted already, so they always fit.
func (l *linkQueue) park() {
	l.held = slices.DeleteFunc(l.held, func(p packet) bool {
		if !l.holds(p.connection) {
			return false
		}
		l.parked.add(p)
		return true
	})
	heap.Init(&l.held)
}

// unpark lets all parked packets wait for their due times again, which restores their order.
func (l *linkQueue) unpark() {
	l.held = append(l.held, l.parked.packets...)
	l.parked = parking{}
	heap.Init(&l.held)
}
