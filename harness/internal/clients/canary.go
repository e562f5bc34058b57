package clients

import (
	"context"
	"time"

	"github.com/sunder-dev/sunder/harness/internal/features"
	"github.com/sunder-dev/sunder/harness/wait"
	"github.com/sunder-dev/sunder/harness/workload"
)

// canary is a client that stays at one node, only reads, and has a short timeout.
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
		call := c.reads.CanaryRead(c.rand, c.turn())
		call.Timeout = time.Duration((0.5 + c.rand.Float64()) * float64(c.meanTimeout))
		due = time.Now().Add(call.Timeout / 2)
		c.attempt(running, call)
	}
}
