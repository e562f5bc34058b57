package nemesis

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
	"github.com/sunder-dev/sunder/nemesis/internal/selector"
)

// Maintenance operations that an operator requests from running members. They are designed to be harmless, so they have
// no impact on availability.
var (
	moveLeader = operation("move-leader", "transfer leadership to another member", capability.MoveLeader)
	defragment = operation("defragment", "defragment the database of members", capability.Defragment)
	snapshot   = operation("snapshot", "take a snapshot of a member's state and discard it", capability.SaveSnapshot)
	compact    = operation("compact", "compact the store, keeping only the newest version of each key", capability.Compact)
	largeEntry = operation("large-entry", "replicate a very large request that changes nothing", capability.LargeEntry)
)

// These limit one request to a member.
const operationTimeout, quorumTimeout = 5 * time.Second, 2 * time.Second

// operation returns the family that requests a maintenance operation.
func operation(name, about string, call capability.Name) Family {
	selectors, transfer := anyNodes, call == capability.MoveLeader
	if transfer { // only the leader can transfer leadership
		selectors = []string{selector.Leader}
	}
	return newFamily(Family{
		About: about, Aims: selectors, Rare: true,
		Deeds: fault.ActionKinds{name: nodeAction(fault.ActionKind{
			About: about, Asks: []capability.Name{call}, Operation: true,
		}, func([]string, noSettings) (history.Impact, error) {
			return history.Impact{Past: call == capability.Compact, Transfer: transfer}, nil
		}, func(ctx context.Context, in *fault.Injection, nodes []string, _ noSettings) error {
			return operate(ctx, in, call, nodes)
		})},
	}, func(r *rand.Rand, v fault.View, _, sel string) *fault.Fault {
		if transfer && len(v.Nodes) < 2 {
			return nil
		}
		if transfer && selector.Named(sel) == nil {
			sel = selector.Leader
		}
		sel = random.Or(r, sel, selectors)
		return nodeFault(name, "", sel, reachable(r, v, sel), name, nil)
	})
}

// operate sends the request to each node in turn. The fault counts only if at least one node confirms it. An
// unconfirmed request is harmless even if it took effect.
func operate(ctx context.Context, in *fault.Injection, call capability.Name, nodes []string) error {
	system, ok := in.Target().(target.Operator)
	if !ok {
		return fmt.Errorf("the target has no maintenance operations: %w", capability.ErrUnsupported)
	}
	timeout := operationTimeout
	if call == capability.LargeEntry || call == capability.MoveLeader { // they are quick, or hang for lack of a quorum
		timeout = quorumTimeout
	}
	outcomes, acted := make(map[string]string), false
	for _, n := range nodes {
		asking, cancel := context.WithTimeout(ctx, timeout)
		switch err := system.Operate(asking, in.Node(n), call); {
		case err == nil:
			outcomes[n], acted = "done", true
		case errors.Is(err, target.ErrNotApplied):
			outcomes[n] = "refused: " + err.Error()
		default:
			outcomes[n] = "in doubt: " + err.Error()
		}
		cancel()
	}
	if !acted {
		in.DidNot("outcome", outcomes)
		return fmt.Errorf("no node confirmed the operation: %v", outcomes)
	}
	in.Saw("outcome", outcomes)
	return nil
}
