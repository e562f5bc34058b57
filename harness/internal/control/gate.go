package control

import (
	"sync/atomic"
	"time"
)

// A Gate lets faults pause the calls of the load. The zero value is open.
type Gate struct {
	closed atomic.Int32           // the number of faults that keep it closed
	inside atomic.Int32           // the calls in flight
	only   atomic.Pointer[string] // see Only
}

// callsTimeout limits the wait for calls in flight, which another fault may block.
const callsTimeout = 300 * time.Millisecond

// Enter reports whether a call may begin. If so, the caller calls Leave when the call has ended.
func (g *Gate) Enter() bool {
	g.inside.Add(1) // first, so that a fault which closes the gate now waits for this call
	if g.closed.Load() > 0 {
		g.Leave()
		return false
	}
	return true
}

// Only returns the one operation that clients may call, or "" if they may call all.
func (g *Gate) Only() string {
	if f := g.only.Load(); f != nil {
		return *f
	}
	return ""
}

// Leave ends a call.
func (g *Gate) Leave() { g.inside.Add(-1) }

// Closed reports whether a fault has paused the calls.
func (g *Gate) Closed() bool { return g.closed.Load() > 0 }
