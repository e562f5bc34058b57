package clients

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"github.com/sunder-dev/sunder/harness/internal/features"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/wait"
	"github.com/sunder-dev/sunder/harness/workload"
)

// canary is a client that stays at one node, changes nothing, and has a short timeout.
//
// A read can be shown to be stale only if it begins after the write that it misses. By then, the other clients of a
// node that is cut off or paused are all waiting for earlier calls. They cannot have short timeouts, because a write
// that times out is indeterminate, whereas a read has simply failed.
type canary struct {
	*worker
	reads workload.CanaryReader
	// meanTimeout is less than it takes to replace a leader.
	meanTimeout time.Duration
}

// A noOpWriter is a workload that has writes which certainly change nothing, such as a comparison that must fail.
type noOpWriter interface {
	// NoOpWrite returns such a call, marked as read-only, whose answer shows what other clients are writing.
	NoOpWrite(r *rand.Rand, t workload.Turn) workload.Call
}

// newCanaries returns a canary at each node for the first workload that is a [workload.CanaryReader], if the test has
// canaries.
func newCanaries(pool *Pool) (canaries []canary) {
	timeout := pool.OpTimeout / 2
	if timing := features.Timing(pool.Cluster.Target); timing != nil && timing.Election > 0 {
		timeout = min(timeout, timing.Election*2/3)
	}
	for _, g := range pool.groups {
		if reads, ok := g.Workload.(workload.CanaryReader); ok && pool.Canaries {
			for node := range pool.nodeCount() {
				canaries = append(canaries, canary{newWorker(pool, g, g.clients+node, node), reads, timeout})
			}
			break
		}
	}
	return canaries
}

// work reads a few times per election timeout, whatever the load, until loading ends.
func (c canary) work(loading, running context.Context) {
	defer c.disconnect()
	for due := time.Now(); wait.Sleep(loading, time.Until(due)) && loading.Err() == nil; {
		call := c.next()
		call.Timeout = time.Duration((0.5 + c.rand.Float64()) * float64(c.meanTimeout))
		due = time.Now().Add(call.Timeout / 2)
		c.attempt(running, call)
	}
}

// next returns the canary's next call.
//
// A write that changes nothing is a read too, but takes another way through a server, which may skip the log. A node
// that has not answered a read may be a deposed leader or about to be a new one, so it gets such writes half of the
// time. Other nodes get none, and neither does a cluster whose clients are paused, because its log must rest.
func (c canary) next() workload.Call {
	writer, ok := c.reads.(noOpWriter)
	gate := &c.pool.Cluster.Calls
	paused := gate.Closed() || gate.Only() != ""
	if ok && !paused && c.unanswered() && c.rand.IntN(2) == 0 {
		return writer.NoOpWrite(c.rand, c.turn())
	}
	return c.reads.CanaryRead(c.rand, c.turn())
}

// unanswered reports whether the last call got neither a result nor a refusal.
func (c canary) unanswered() bool {
	return c.last != nil && c.last.Err != nil && !errors.As(c.last.Err, new(target.Refusal))
}
