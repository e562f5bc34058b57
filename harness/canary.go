package harness

import (
	"context"
	"math/rand/v2"
	"time"
)

// CanaryReader is a [Workload] that has reads for canaries; see [Test.Canaries].
type CanaryReader interface {
	// CanaryRead returns a read-only call that reads what other clients are writing.
	CanaryRead(r *rand.Rand, t Turn) Call
}

// canary is a client that stays at one node, only reads, and soon gives up on an answer.
//
// A read can only be seen to be stale if it begins after the write that it misses. By then, the other clients of a node
// that is cut off or paused all wait for earlier calls. They cannot be as impatient, because a write that is given up
// stays in doubt, whereas a read has simply failed.
type canary struct {
	*worker
	reads CanaryReader
	// patience is how long it waits for an answer on average: less than it takes to replace a leader.
	patience time.Duration
}

// newCanaries returns a canary at each node for the first workload that has reads for them, or none if the test has no
// canaries. Their processes make that workload's last calls, when the canaries have ended.
func newCanaries(r *run) (canaries []canary) {
	patience := r.OpTimeout / 2
	if timing := timingOf(r.Target); timing != nil && timing.Election > 0 {
		patience = min(patience, timing.Election*2/3)
	}
	for _, g := range r.groups {
		reads, ok := g.Workload.(CanaryReader)
		if !ok || !r.Canaries {
			continue
		}
		for node := range r.Nodes {
			canaries = append(canaries, canary{worker: newWorker(r, g, g.clients+node, node), reads: reads, patience: patience})
		}
		break
	}
	return canaries
}

// work reads a few times per election timeout, whatever the load, until loading ends.
func (c canary) work(loading, running context.Context) {
	defer c.hangUp()
	for due := time.Now(); sleep(loading, time.Until(due)) && loading.Err() == nil; {
		call := c.reads.CanaryRead(c.rand, c.turn())
		call.Timeout = time.Duration((0.5 + c.rand.Float64()) * float64(c.patience))
		due = time.Now().Add(call.Timeout / 2)
		c.attempt(running, call)
	}
}
