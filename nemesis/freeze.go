package nemesis

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/failpoint"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
)

// freeze holds goroutines that have just been woken, while the rest of their process continues. Whatever they had
// checked before may be false when they resume, such as that their node leads. Unlike a stall at a failpoint, it lasts
// until it is healed, so other faults can take place meanwhile.
var freeze = newFamily(Family{
	About: "hold a few goroutines of a server between a wake-up and their next step, until the heal",
	Aims:  anyNodes,
	Rare:  true,
	Deeds: fault.ActionKinds{"freeze": nodeAction(fault.ActionKind{
		About: "hold the next goroutines that return from a select statement",
		Needs: []capability.Name{capability.NodeFailpoint},
		Asks:  []capability.Name{capability.Failpoints},
	}, func(nodes []string, s freezeSettings) (history.Impact, error) {
		if s.Goroutines < 1 || s.Goroutines > maxFrozen {
			return history.Impact{}, fmt.Errorf(`"goroutines" must be from 1 to %d, got %d`, maxFrozen, s.Goroutines)
		}
		return history.Impact{Frozen: nodes}, nil
	}, freezeNodes)},
}, func(r *rand.Rand, v fault.View, _, sel string) *fault.Fault {
	if slices.Contains(v.Avoid, target.StalledGoroutines) {
		return nil
	}
	sel = random.Or(r, sel, anyNodes)
	settings := freezeSettings{Goroutines: 1 + r.IntN(maxFrozen), Draw: uint64(r.Uint32())}
	return nodeFault("freeze", "", sel, running(r, v, sel), "freeze", settings)
})

// maxFrozen limits the goroutines that one fault holds in a node.
const maxFrozen = 3

type freezeSettings struct {
	// Goroutines is how many to hold, and Draw is the seed that chooses their failpoints.
	Goroutines int    `json:"goroutines"`
	Draw       uint64 `json:"draw,omitempty"`
}

func freezeNodes(ctx context.Context, in *fault.Injection, nodes []string, s freezeSettings) error {
	holding, release := context.WithCancel(context.WithoutCancel(ctx)) // a trap lasts as long as its context
	var traps sync.WaitGroup
	in.OnHeal(func(context.Context) error {
		release()
		traps.Wait()
		return nil
	})
	catches := make(chan catch, len(nodes)*s.Goroutines)
	var errs []error
	for i, name := range nodes {
		waits, err := setHolds(ctx, holding, in.Node(name), rand.New(rand.NewPCG(s.Draw, uint64(i))), s.Goroutines)
		errs = append(errs, err)
		for _, wait := range waits {
			traps.Go(func() {
				if point, err := wait(); err == nil {
					catches <- catch{name, point}
				}
			})
		}
	}
	if err := errors.Join(errs...); errors.Is(err, capability.ErrUnsupported) {
		return err
	}
	if held := awaitCatches(ctx, catches); len(held) > 0 {
		in.Saw("held_at", held)
		return nil
	}
	release()
	err := errors.Join(append(errs, failpoint.ErrNotReached)...)
	in.DidNot("did_not_stand", err.Error())
	return err
}

// A catch is a goroutine that is held at a failpoint.
type catch struct{ node, point string }

// awaitCatches returns, by node, the failpoints of the first catch and of those that follow it at once. A held
// goroutine may keep the others idle, so it does not wait for all.
func awaitCatches(ctx context.Context, catches <-chan catch) map[string][]string {
	held := map[string][]string{}
	for wait := pointWait; ; wait = widenEvery {
		select {
		case c := <-catches:
			held[c.node] = append(held[c.node], c.point)
			continue
		case <-time.After(wait):
		case <-ctx.Done():
		}
		return held
	}
}

// setHolds sets traps that hold goroutines until holding ends. Each has a random half of the failpoints after select
// statements, so that busy ones are likely but not certain.
func setHolds(
	ctx, holding context.Context, n node.Node, r *rand.Rand, count int,
) (waits []func() (string, error), err error) {
	node, ok := n.(node.FailpointSetter)
	if !ok {
		return nil, unsupported("stop nodes at failpoints")
	}
	ctx, cancel := context.WithTimeout(ctx, pointWait)
	defer cancel()
	points, err := node.Failpoints(ctx)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", n.Name(), err)
	}
	points = slices.DeleteFunc(points, func(p failpoint.Point) bool { return !p.Wakes })
	if len(points) == 0 {
		return nil, fmt.Errorf("the server has no failpoint after a select statement: %w", capability.ErrUnsupported)
	}
	for range count {
		trap := failpoint.Trap{After: map[string]time.Duration{}, Hold: true}
		for _, p := range points {
			trap.After[p.Name] = time.Duration(r.IntN(2)) * pointWait / 4
		}
		setting, abandon := context.WithCancel(holding)
		keep := context.AfterFunc(ctx, abandon) // another fault may pause the node before it answers
		wait, err := node.SetTrap(setting, trap)
		keep()
		if err != nil {
			return waits, fmt.Errorf("%s: %w", n.Name(), err)
		}
		waits = append(waits, wait)
	}
	return waits, nil
}
