package fault

import (
	"context"
	"fmt"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/internal/control"
	"github.com/sunder-dev/sunder/harness/node"
)

// Cut drops all traffic on links until the fault is healed.
//
// Deprecated: Use [Injection.Impair] with Drop.
func (in *Injection) Cut(ctx context.Context, links ...node.Link) error {
	return in.Impair(ctx, node.Impairment{Drop: true}, links...)
}

// Lose drops a share of the packets on links, from 0 to 1, until the fault is healed.
//
// Deprecated: Use [Injection.Impair] with Loss.
func (in *Injection) Lose(ctx context.Context, share float64, links ...node.Link) error {
	return in.Impair(ctx, node.Impairment{Loss: share}, links...)
}

// The states below have the names of those in package nemesis, so that overlapping faults of both are counted together.

// Kill kills nodes, and restarts them when the fault is healed.
//
// Deprecated: Use an [Action] of the kind "kill", or [Injection.Hold].
func (in *Injection) Kill(ctx context.Context, nodes ...string) error {
	killed := node.State{Name: "killed", Ends: true, Enter: control.KillNode, Leave: control.StartNode}
	return in.Hold(ctx, killed, nodes...)
}

// Pause pauses nodes, and resumes them when the fault is healed.
//
// Deprecated: Use an [Action] of the kind "pause", or [Injection.Hold].
func (in *Injection) Pause(ctx context.Context, nodes ...string) error {
	return in.Hold(ctx, node.State{
		Name: "paused", OfProcess: true,
		Enter: func(ctx context.Context, n node.Node) error { return n.Pause(ctx) },
		Leave: func(ctx context.Context, n node.Node) error { return n.Resume(ctx) },
	}, nodes...)
}

// Unplug disconnects nodes from the network, and reconnects them when the fault is healed.
//
// Deprecated: Use an [Action] of the kind "unplug", or [Injection.Hold].
func (in *Injection) Unplug(ctx context.Context, nodes ...string) error {
	step := func(do func(node.Unplugger, context.Context) error) func(context.Context, node.Node) error {
		return func(ctx context.Context, n node.Node) error {
			u, ok := n.(node.Unplugger)
			if !ok {
				return fmt.Errorf("a node of this fleet cannot be unplugged: %w", capability.ErrUnsupported)
			}
			return do(u, ctx)
		}
	}
	return in.Hold(ctx, node.State{
		Name: "unplugged", NoNetwork: true, Enter: step(node.Unplugger.Unplug), Leave: step(node.Unplugger.Plug),
	}, nodes...)
}
