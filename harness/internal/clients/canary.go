package clients

import (
	"context"
	"errors"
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
	var sampled uint64 // the last term in which its node has answered a whole sample as leader
	for due := time.Now(); wait.Sleep(loading, time.Until(due)) && loading.Err() == nil; {
		call := c.next()
		call.Timeout = time.Duration((0.5 + c.rand.Float64()) * float64(c.meanTimeout))
		due = time.Now().Add(call.Timeout / 2)
		wasAway := c.unanswered()
		c.attempt(running, call)

		leader, term := c.pool.Leader()
		isNewLeader := leader == c.node && term != sampled
		if !c.unanswered() && (wasAway || isNewLeader) && c.readSample(loading, running) && isNewLeader {
			sampled = term
		}
	}
}

// sampleTime limits a sample, because the canary's other reads must wait for it.
const sampleTime = time.Second

// readSample reads old keys at a node that has begun to answer or to lead, and reports whether it kept answering. The
// node may have restored a snapshot. For a target file, whose members' states are not compared, only reads can show a
// mistake in that, and the load soon overwrites the keys that it reads.
func (c canary) readSample(loading, running context.Context) (answered bool) {
	s, ok := c.reads.(workload.Sampler)
	if !ok || !target.Adapts(c.pool.Cluster.Target) {
		return false
	}
	calls := s.SampleReads(int(c.group.calls.Load()))
	began := time.Now()
	for _, i := range c.rand.Perm(len(calls)) {
		if loading.Err() != nil || time.Since(began) > sampleTime {
			break
		}
		calls[i].Timeout = c.meanTimeout
		if c.attempt(running, calls[i]).Err != nil {
			return false
		}
	}
	return true
}

// next returns the canary's next call.
//
// A write that changes nothing is a read too, but takes another way through a server, which may skip the log. A node
// that has not answered a read may be a deposed leader or about to be a new one, so it gets such writes half of the
// time. Other nodes get none, and neither does a cluster whose clients are paused, because its log must rest.
func (c canary) next() workload.Call {
	writer, ok := c.reads.(workload.NoOpWriter)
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
