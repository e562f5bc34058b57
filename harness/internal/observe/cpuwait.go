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
func RecordCPUWaits(ctx context.Context, record Recorder, c *control.Cluster) {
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
				record.Observed(name, history.FCPUWait, Encode(history.CPUWait{Over: over, Share: math.Round(100*share) / 100}))
			}
		}
	}
}
