package nemesis

import (
	"context"
	"math/rand/v2"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/nemesis/internal/scheduler"
	"github.com/sunder-dev/sunder/nemesis/internal/selector"
)

var kill = nodeFamily("kill", Family{
	About:  "kill nodes with SIGKILL and restart them",
	Aims:   anyNodesOrHolder,
	Weight: 2,
	Deeds:  harness.Deeds{"kill": holdAction("end processes", harness.NodeKill, killed)},
	hints:  scheduler.Hints{HolderWeight: 1},
}, nil)

// killed is the state of a node without a process.
var killed = harness.State{
	Name: "killed", Ends: true,
	Enter: func(ctx context.Context, n harness.Node) error { return n.Kill(ctx) },
	Leave: func(ctx context.Context, n harness.Node) error { return n.Start(ctx) },
}

var restart = nodeFamily("restart", Family{
	About:    "stop nodes gracefully with SIGTERM and restart them",
	Aims:     anyNodes,
	Explicit: true,
	Deeds: harness.Deeds{"stop-gracefully": nodeAction(harness.DeedKind{
		About: "ask processes to end, and kill them after 10 s",
		Needs: []harness.Capability{harness.NodeKill, harness.NodeStop},
	}, func(nodes []string, _ noSettings) (history.Takes, error) {
		return history.Takes{Down: nodes, Stopped: nodes}, nil
	}, func(ctx context.Context, in *harness.Injection, nodes []string, _ noSettings) error {
		return in.Stop(ctx, nodes...)
	})},
}, nil)

var pause = newFamily(Family{
	About:  "freeze nodes and resume them",
	Aims:   anyNodesOrHolder,
	Weight: 2,
	Deeds: harness.Deeds{"pause": holdAction("stop processes", harness.NodePause, harness.State{
		Name: "paused", OfProcess: true,
		Enter: func(ctx context.Context, n harness.Node) error { return n.Pause(ctx) },
		Leave: func(ctx context.Context, n harness.Node) error { return n.Resume(ctx) },
	})},
	hints: scheduler.Hints{HolderWeight: 2},
}, func(r *rand.Rand, v harness.View, _, sel string) *harness.Fault {
	sel = selector.Choose(r, v, sel, anyNodesOrHolder)
	nodes := selector.Nodes(r, v, sel)
	if len(selector.Up(v, nodes)) < len(nodes) {
		return nil // a node that is down cannot be paused
	}
	return nodeFault("pause", "", sel, nodes, "pause", nil)
})
