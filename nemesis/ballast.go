package nemesis

import (
	"context"
	"fmt"
	"math/rand/v2"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
)

// largeState makes snapshots larger than the buffers of a connection. Their sender then depends on the receiver to read
// them, as in any real deployment.
var largeState = newFamily(Family{
	About:     "store a few megabytes until the heal, so that snapshots are large",
	Selectors: singleNode,
	Explicit:  true,
	Deeds: fault.ActionKinds{"large-state": nodeAction(fault.ActionKind{
		About:     "store a few megabytes through one member, and delete them again",
		Asks:      []capability.Name{capability.LargeState},
		Operation: true,
	}, func(nodes []string, _ noSettings) (history.Impact, error) {
		return history.Impact{}, exactlyOne(nodes)
	}, storeBallast)},
}, func(r *rand.Rand, v fault.View, _, sel string) *fault.Fault {
	sel = random.Or(r, sel, singleNode)
	hit := reachable(r, v, sel)
	return nodeFault("large-state", "", sel, hit[:min(1, len(hit))], "large-state", nil)
})

func storeBallast(ctx context.Context, in *fault.Injection, nodes []string, _ noSettings) error {
	storer, ok := in.Target().(target.BallastStorer)
	if !ok {
		return fmt.Errorf("the target stores no ballast: %w", capability.ErrUnsupported)
	}
	// Ballast is harmless, so a heal that finds no quorum leaves it to the next one.
	in.OnHeal(func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, quorumTimeout)
		defer cancel()
		_ = retry(ctx, func(ctx context.Context) error { return storer.SetBallast(ctx, in.Node(nodes[0]), false) })
		return nil
	})
	ctx, cancel := context.WithTimeout(ctx, operationTimeout)
	defer cancel()
	if err := storer.SetBallast(ctx, in.Node(nodes[0]), true); err != nil {
		in.DidNot("outcome", "in doubt: "+err.Error())
		return fmt.Errorf("store ballast through %s: %w", nodes[0], err)
	}
	in.Saw("outcome", "done")
	return nil
}
