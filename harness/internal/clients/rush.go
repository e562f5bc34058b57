package clients

import (
	"sync/atomic"
	"time"
)

// rushTime is how long a rush lasts. A node that is cut off forwards requests only until it misses its leader.
const rushTime = 500 * time.Millisecond

// A rush sends most clients to one node with a write; see [fault.Move].Rush. The other clients keep reading.
type rush struct{ current atomic.Pointer[rushAt] }

type rushAt struct {
	node  string
	until time.Time
}

// RushTo begins a rush at a node.
func (p *Pool) RushTo(node string) {
	p.rush.current.Store(&rushAt{node, time.Now().Add(rushTime)})
}

// joins returns the rush that a client should now make its one call for, or nil. last is the one that it last joined.
func (r *rush) joins(rank int, last *rushAt) *rushAt {
	if at := r.current.Load(); at != last && rank%3 != 0 && time.Now().Before(at.until) {
		return at
	}
	return nil
}
