package observe

import (
	"context"
	"math"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/control"
	"github.com/sunder-dev/sunder/harness/internal/machine"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/wait"
)

// cpuWaitInterval is well below any useful recovery timeout.
const cpuWaitInterval = 2 * time.Second

// RecordCPUWaits records how long each member on this machine waits for a processor, until ctx ends. A checker can
// then tell a member that is stuck from one that is starved.
func (o *Observer) RecordCPUWaits(ctx context.Context, c *control.Cluster) {
	processes := map[string]machine.Process{}
	for _, name := range c.Nodes() {
		if p, ok := c.Node(name).(node.Process); ok {
			processes[name] = p
		}
	}
	if len(processes) == 0 {
		return
	}
	sample := machine.SampleCPUWaits(processes)
	for wait.Sleep(ctx, cpuWaitInterval) {
		shares, over := sample()
		for _, name := range c.Nodes() {
			if share, ok := shares[name]; ok {
				w := history.CPUWait{Over: over, Share: math.Round(100*share) / 100, Active: o.activeWithin(name, over)}
				o.record.Observed(name, history.FCPUWait, Encode(w))
			}
		}
	}
}

// activeWithin reports whether a node has lately answered a request for its status, or written to its log.
func (o *Observer) activeWithin(node string, d time.Duration) (active bool) {
	o.update(node, func(n *observedNode) { active = time.Since(n.lastSeen) < d || time.Since(n.lastLogged) < d })
	return active
}
