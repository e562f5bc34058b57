package packets

import (
	"container/heap"
	"math/rand/v2"
	"time"

	"github.com/sunder-dev/sunder/harness/node"
)

// linkQueue decides when the packets of one link are released, and whether they are dropped, corrupted or duplicated.
// It takes the time as an argument, and its random numbers are the same in every run.
type linkQueue struct {
	state   node.Impairment
	chance  *rand.Rand
	held    packetHeap // the packets that wait for their due time
	parked  parking    // the packets that wait for the end of a hold
	choice  choice     // of the connection to hold
	victim  victim     // the connection to reset
	arrived uint64
	newest  uint64       // the highest order among the released packets
	free    time.Time    // when a rate-limited link has sent its backlog
	last    time.Time    // when the last packet that is not reordered is released
	did     node.Traffic // the counters
}

// packet is a held packet.
type packet struct {
	due   time.Time
	order uint64
	id    uint32
	size  int
	whole []byte // from the IP header on, if the impairment needs the content
	// These apply when it is released.
	corrupt, twice bool
	reset          bool
	connection     connection
	wasParked      bool
}

func newLinkQueue(number uint16) *linkQueue {
	return &linkQueue{chance: rand.New(rand.NewPCG(0, uint64(number)))}
}

// maxHeld limits the packets that a link holds. Further ones are dropped.
const maxHeld = 100_000

// become changes the link's impairment. Packets that are held already wait no longer than new ones.
func (l *linkQueue) become(i node.Impairment, now time.Time) {
	if i.HoldConnection != l.state.HoldConnection {
		l.choice = choice{}
	}
	if i.ResetConnection != l.state.ResetConnection {
		l.victim = victim{}
	}
	l.unpark()
	defer l.park()
	sooner := l.state.Delay + l.state.Jitter - i.Delay - i.Jitter
	l.state = i
	if i.Rate > 0 { // the backlog stays, but a smaller delay applies to it
		for n := range l.held {
			l.held[n].due = l.held[n].due.Add(-max(sooner, 0))
		}
		l.last = l.last.Add(-max(sooner, 0))
		return
	}
	l.free = time.Time{}
	latest := now.Add(i.Delay + i.Jitter)
	for n := range l.held {
		if p := &l.held[n]; p.due.After(latest) {
			p.due = latest
		}
	}
	heap.Init(&l.held)
	if l.last.After(latest) {
		l.last = latest
	}
}

// arrive accepts a packet of the given size in bytes, and reports whether it is held. Otherwise it is dropped.
// start is the beginning of the packet, from the IP header on. It must be all of it to change or duplicate it.
func (l *linkQueue) arrive(now time.Time, id uint32, size int, start []byte) (held bool) {
	if l.state.Drop { // it was queued just before the cut
		l.did.Dropped += uint64(size)
		return false
	}
	of, data := connectionOf(start, size)
	if l.state.HoldConnection > 0 && l.choice.observe(now, of, data, l.state.HoldConnection) {
		l.park()
	}
	if l.holds(of) && !l.parked.fits(size) {
		l.did.Dropped += uint64(size)
		return false
	}
	due := now
	if l.state.Rate > 0 {
		through := now
		if l.free.After(now) {
			through = l.free
			l.did.Queued++
		}
		through = through.Add(time.Duration(float64(size) / float64(l.state.Rate) * float64(time.Second)))
		if through.Sub(now) > node.MaxQueueDelay {
			l.did.Dropped += uint64(size)
			return false
		}
		l.free, due = through, through
	}
	if len(l.held) >= maxHeld {
		l.did.Dropped += uint64(size)
		return false
	}
	due = due.Add(l.state.Delay)
	if l.state.Jitter > 0 {
		due = due.Add(time.Duration(l.chance.Float64() * float64(l.state.Jitter)))
	}
	if due.Before(l.last) {
		due = l.last
	}
	if l.hits(l.state.Reorder) {
		due = due.Add(node.ReorderDelay)
	} else {
		l.last = due
	}
	l.arrived++
	p := packet{due: due, order: l.arrived, id: id, size: size, connection: of}
	if start != nil && (l.state.Corrupt > 0 || l.state.Duplicate > 0) {
		p.whole, p.corrupt, p.twice = start, l.hits(l.state.Corrupt), l.hits(l.state.Duplicate)
	}
	if l.state.ResetConnection > 0 && len(start) == size {
		if l.victim.observe(now, of, data, l.state.ResetConnection) {
			l.did.Resets++
		}
		// The receiver ignores a reset that arrives out of order, so the segments that follow become resets too.
		if data > 0 && of == l.victim.chosen {
			p.whole = start
			p.reset = true
		}
	}
	switch {
	case l.state.Hold:
		l.did.Held += uint64(size)
		l.parked.add(p)
	case l.holds(of):
		l.did.Stalled++
		l.parked.add(p)
	default:
		heap.Push(&l.held, p)
	}
	return true
}

func (l *linkQueue) hits(share float64) bool { return share > 0 && l.chance.Float64() < share }

// due removes and returns the packets that are due, in order, and the time until the next one is.
func (l *linkQueue) due(now time.Time) (packets []packet, next time.Duration) {
	for len(l.held) > 0 && !l.held[0].due.After(now) {
		p := heap.Pop(&l.held).(packet)
		if p.order < l.newest && !p.wasParked {
			l.did.Overtaken++
		}
		l.newest = max(l.newest, p.order)
		packets = append(packets, p)
	}
	if len(l.held) > 0 {
		return packets, l.held[0].due.Sub(now)
	}
	return packets, time.Hour
}

// lose drops all held packets, and returns their IDs.
func (l *linkQueue) lose() (ids []uint32) {
	l.unpark()
	for _, p := range l.held {
		l.did.Dropped += uint64(p.size)
		ids = append(ids, p.id)
	}
	l.held, l.last, l.free = nil, time.Time{}, time.Time{}
	return ids
}

// flip inverts a random bit after a packet's IP header. It reports false if nothing follows the header.
func (l *linkQueue) flip(whole []byte) bool {
	if len(whole) == 0 {
		return false
	}
	header := int(whole[0]&0xf) * 4
	if header >= len(whole) {
		return false
	}
	whole[header+l.chance.IntN(len(whole)-header)] ^= 1 << l.chance.IntN(8)
	return true
}

// packetHeap orders packets by their due time.
type packetHeap []packet

// Len implements [heap.Interface].
func (h packetHeap) Len() int { return len(h) }

// Less implements [heap.Interface]. Packets with the same due time keep their order.
func (h packetHeap) Less(i, j int) bool {
	if !h[i].due.Equal(h[j].due) {
		return h[i].due.Before(h[j].due)
	}
	return h[i].order < h[j].order
}

// Swap implements [heap.Interface].
func (h packetHeap) Swap(i, j int) { h[i], h[j] = h[j], h[i] }

// Push implements [heap.Interface].
func (h *packetHeap) Push(p any) { *h = append(*h, p.(packet)) }

// Pop implements [heap.Interface].
func (h *packetHeap) Pop() any {
	old := *h
	p := old[len(old)-1]
	*h = old[:len(old)-1]
	return p
}
