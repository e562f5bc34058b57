package agent

import (
	"encoding/binary"
	"net"
	"sync"
)

// arrivals has the arrival times of recent probes.
type arrivals struct {
	mu    sync.Mutex
	at    map[uint64]int64 // by number; see monotonic
	order []uint64
}

// maxArrivals limits the memory for probes, because any host that reaches the node can send some.
const maxArrivals = 4096

// read receives probes until the connection is closed.
func (a *arrivals) read(probes net.PacketConn) {
	var number [8]byte
	for {
		n, _, err := probes.ReadFrom(number[:])
		if err != nil {
			return
		}
		if n == len(number) {
			a.note(binary.BigEndian.Uint64(number[:]), monotonic())
		}
	}
}

// note records the first arrival of each probe.
func (a *arrivals) note(number uint64, at int64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if _, known := a.at[number]; known {
		return
	}
	if a.at == nil {
		a.at = make(map[uint64]int64)
	}
	a.at[number] = at
	if a.order = append(a.order, number); len(a.order) > maxArrivals {
		delete(a.at, a.order[0])
		a.order = a.order[1:]
	}
}

// of returns the arrival times of those probes that have arrived.
func (a *arrivals) of(numbers []uint64) map[uint64]int64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	seen := make(map[uint64]int64)
	for _, n := range numbers {
		if at, ok := a.at[n]; ok {
			seen[n] = at
		}
	}
	return seen
}
