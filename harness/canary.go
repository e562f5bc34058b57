package harness

import (
	"context"
	"time"
)

// canary is a client that stays at one node, only reads, and has a short timeout.
//
// A read can be shown to be stale only if it begins after the write that it misses. By then, the other clients of a
// node that is cut off or paused are all waiting for earlier calls. They cannot have short timeouts, because a write
// that times out is indeterminate, whereas a read has simply failed.
type canary struct {
	*worker
	reads CanaryReader
	// meanTimeout is less than it takes to replace a leader.
	meanTimeout time.Duration
}

// newCanaries returns a canary at each node for the first workload that is a [CanaryReader], if the test has canaries.
func newCanaries(env *clientEnv) (canaries []canary) {
	t := env.test
	timeout := t.OpTimeout / 2
	if timing := timingOf(t.Target); timing != nil && timing.Election > 0 {
		timeout = min(timeout, timing.Election*2/3)
	}
	for _, g := range env.groups {
		if reads, ok := g.Workload.(CanaryReader); ok && t.Canaries {
			for node := range t.Nodes {
				canaries = append(canaries, canary{newWorker(env, g, g.clients+node, node), reads, timeout})
			}
			break
		}
	}
	return canaries
}

// work reads a few times per election timeout, whatever the load, until loading ends.
func (c canary) work(loading, running context.Context) {
	defer c.disconnect()
	for due := time.Now(); sleep(loading, time.Until(due)) && loading.Err() == nil; {
		call := c.reads.CanaryRead(c.rand, c.turn())
		call.Timeout = time.Duration((0.5 + c.rand.Float64()) * float64(c.meanTimeout))
		due = time.Now().Add(call.Timeout / 2)
		c.attempt(running, call)
	}
}
