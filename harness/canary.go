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

// canaryProcesses returns the process of each node's canary, or none if the test has no canaries. The same processes
// make the last calls, when the canaries have ended.
func (r *run) canaryProcesses() (processes []int) {
	if _, ok := r.Workload.(CanaryReader); !ok || !r.Canaries {
		return nil
	}
	for i := range r.Nodes {
		processes = append(processes, r.Clients+i)
	}
	return processes
}

func newCanaries(r *run) (canaries []canary) {
	patience := r.OpTimeout / 2
	if timing := timingOf(r.Target); timing != nil && timing.Election > 0 {
		patience = min(patience, timing.Election*2/3)
	}
	for node, process := range r.canaryProcesses() {
		w := newWorker(r, process, node)
		canaries = append(canaries, canary{worker: w, reads: r.Workload.(CanaryReader), patience: patience})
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
