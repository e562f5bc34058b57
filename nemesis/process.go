package nemesis

import (
	"context"
	"math/rand/v2"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/nemesis/internal/scheduler"
	"github.com/sunder-dev/sunder/nemesis/internal/selector"
	"github.com/sunder-dev/sunder/nemesis/internal/trap"
)

var kill = nodeFamily("kill", Family{
	About:     "kill nodes with SIGKILL and restart them",
	Selectors: anyNodesOrHolder,
	Weight:    2,
	Deeds:     fault.ActionKinds{"kill": holdAction("end processes", capability.NodeKill, killed)},
	hints:     scheduler.Hints{HolderWeight: 1},
}, nil)

// killed is the state of a node without a process.
var killed = trap.Killed

var restart = nodeFamily("restart", Family{
	About:     "stop nodes gracefully with SIGTERM and restart them",
	Selectors: anyNodes,
	Explicit:  true,
	Deeds: fault.ActionKinds{"stop-gracefully": nodeAction(fault.ActionKind{
		About:       "ask processes to end, and kill them after 10 s",
		Maintenance: true,
		Needs:       []capability.Name{capability.NodeKill, capability.NodeStop},
	}, func(nodes []string, _ noSettings) (history.Impact, error) {
		return history.Impact{Down: nodes, Stopped: nodes}, nil
	}, func(ctx context.Context, in *fault.Injection, nodes []string, _ noSettings) error {
		return in.Stop(ctx, nodes...)
	})},
}, nil)

var pause = newFamily(Family{
	About:     "freeze nodes and resume them",
	Selectors: anyNodesOrHolder,
	Weight:    2,
	Deeds: fault.ActionKinds{"pause": holdAction("stop processes", capability.NodePause, node.State{
		Name: "paused", OfProcess: true,
		Enter: func(ctx context.Context, n node.Node) error { return n.Pause(ctx) },
		Leave: func(ctx context.Context, n node.Node) error { return n.Resume(ctx) },
	})},
	hints: scheduler.Hints{HolderWeight: 2},
}, func(r *rand.Rand, v fault.View, _, sel string) *fault.Fault {
	sel = selector.Choose(r, v, sel, anyNodesOrHolder)
	nodes := selector.Nodes(r, v, sel)
	if len(selector.Up(v, nodes)) < len(nodes) {
		return nil // a node that is down cannot be paused
	}
	return nodeFault("pause", "", sel, nodes, "pause", nil)
})
