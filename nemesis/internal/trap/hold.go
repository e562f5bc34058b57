package trap

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/failpoint"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/wait"
)

// LongestHold ends a hold that is not healed by then. The heal of another fault may wait for the goroutine, and the end
// of a run waits for such heals before it heals anything else.
const LongestHold = 12 * time.Second

const (
	// operationWait is how long an operation has to reach an armed failpoint, beyond the time that it needs to begin.
	operationWait = 600 * time.Millisecond
	// stallWait is how long a stall waits for a goroutine to reach one of its blocks.
	stallWait = 3 * time.Second
)

// Freeze holds goroutines of nodes at failpoints.
func (c *Chooser) Freeze(ctx context.Context, in *fault.Injection, nodes []string, s FreezeSettings) error {
	if s.During != "" {
		return c.attempt(ctx, in, in.Node(nodes[0]), s)
	}
	holding, release := context.WithCancel(context.WithoutCancel(ctx))
	var traps sync.WaitGroup
	in.OnHeal(func(context.Context) error {
		release()
		traps.Wait()
		return nil
	})

	catches := make(chan catch, len(nodes)*s.Goroutines)
	var errs []error
	for i, name := range nodes {
		r := rand.New(rand.NewPCG(s.Seed, uint64(i)))
		if err := setFreezes(ctx, holding, in.Node(name), r, s, &traps, catches); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", name, err))
		}
	}
	if err := errors.Join(errs...); errors.Is(err, capability.ErrUnsupported) {
		return err
	}

	if held := awaitCatches(ctx, catches); len(held) > 0 {
		pin(in, caughtSetting, recordHeld(in, held...))
		return nil
	}
	release()
	err := errors.Join(append(errs, failpoint.ErrNotReached)...)
	in.DidNot(noCatchEvidence, err.Error())
	return err
}

// setFreezes sets the traps of a node, which last until holding ends. A goroutine in traps sends the catch of each.
func setFreezes(
	ctx, holding context.Context, n node.Node, r *rand.Rand, s FreezeSettings, traps *sync.WaitGroup, catches chan<- catch,
) error {
	ctx, cancel := context.WithTimeout(ctx, pointWait)
	defer cancel()
	srv, err := open(ctx, n, s.Caught[n.Name()]...)
	if err != nil {
		return err
	}
	chosen, err := forFreeze(r, srv, s)
	if err != nil {
		return err
	}

	for _, t := range chosen {
		lasting, abandon := context.WithCancel(holding)
		keep := context.AfterFunc(ctx, abandon) // another fault may pause the node before it answers
		awaitHit, err := srv.SetTrap(lasting, t)
		keep()
		if err != nil {
			return err
		}
		traps.Go(func() {
			if caught, err := srv.catchOf(awaitHit); err == nil {
				catches <- caught
			}
		})
	}
	return nil
}

// awaitCatches returns the first catch, and the catches that follow it at once. A held goroutine may keep the others
// idle, so it does not wait for all.
func awaitCatches(ctx context.Context, catches <-chan catch) (held []catch) {
	for patience := pointWait; ; patience = widenEvery {
		select {
		case c := <-catches:
			held = append(held, c)
		case <-time.After(patience):
			return held
		case <-ctx.Done():
			return held
		}
	}
}

// attempt holds a goroutine of a node in the operation that other faults cause while the trap is set.
func (c *Chooser) attempt(ctx context.Context, in *fault.Injection, n node.Node, s FreezeSettings) error {
	if s.Fail {
		in.RestartIfExits(n.Name())
	}
	patience := operationWait + time.Duration(s.Delay)
	var wanted []string
	var isSet bool
	caught, err := holdOne(ctx, in, patience, func(holding context.Context) (catch, error) {
		srv, err := awaitOpen(holding, n, s.Caught[n.Name()]...)
		if err != nil {
			return catch{}, err
		}
		var t failpoint.Trap
		t, wanted = c.forAttempt(srv, s, patience)
		isSet = true
		return srv.setAndWait(holding, t)
	})

	note := in.DidNot
	if err == nil {
		note = in.Saw
		pin(in, caughtSetting, recordHeld(in, caught))
	}
	if !isSet || s.Inside == "" {
		return err
	}
	a := Attempt{FreezeSettings: s, Point: caught.place.Name}
	if err == nil {
		note("inside", s.During)
	}
	if len(wanted) > 0 && !slices.Contains(wanted, a.Point) {
		a.Evidence.Missed = wanted
		note("missed", wanted)
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	c.counts.Add(a)
	return err
}

// Stall holds a goroutine of one node at a block.
func (c *Chooser) Stall(ctx context.Context, in *fault.Injection, nodes []string, s StallSettings) error {
	began := time.Now()
	caught, err := holdOne(ctx, in, stallWait, func(holding context.Context) (catch, error) {
		return c.catchAtBlock(holding, in.Node(nodes[0]), s)
	})
	if err != nil {
		return err
	}
	recordHeld(in, caught)
	if s.Block == "" {
		pin(in, "block", caught.place.Name)
		pin(in, "waited", fault.Duration(time.Since(began).Round(time.Millisecond)))
	}
	return nil
}

// catchAtBlock holds a goroutine until ctx ends.
func (c *Chooser) catchAtBlock(ctx context.Context, n node.Node, s StallSettings) (catch, error) {
	setter, ok := n.(blockTrapper)
	if !ok {
		return catch{}, fmt.Errorf("this fleet cannot stall nodes at blocks: %w", capability.ErrUnsupported)
	}
	p, err := c.readProgram(ctx, setter)
	if err != nil {
		return catch{}, err
	}
	t, err := c.forStall(p, s)
	if err != nil {
		return catch{}, err
	}

	// A named block may be in the start of a process, so its trap outlasts a process that is down or dying. Random
	// blocks are meant for the process that runs now.
	const retryInterval = 5 * time.Millisecond
	srv := server{FailpointSetter: setter}
	numbered, err := srv.setAndWait(ctx, t)
	for err != nil && s.Block != "" && wait.Sleep(ctx, retryInterval) {
		numbered, err = srv.setAndWait(ctx, t)
	}
	if err != nil {
		return catch{}, err
	}
	i, err := strconv.Atoi(numbered.place.Name)
	if err != nil || i < 0 || i >= len(p.blocks) {
		return catch{}, fmt.Errorf("the server has no block %q", numbered.place.Name)
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	p.noteStall(i)
	return catch{n.Name(), failpoint.Point{Name: p.blocks[i].Name(), Source: p.blocks[i].Source()}}, nil
}

// holdOne gives catchUntil a context that ends at the heal, or after patience if it has not returned by then. It
// records a miss, and limits the hold of a catch.
func holdOne(
	ctx context.Context, in *fault.Injection, patience time.Duration, catchUntil func(context.Context) (catch, error),
) (catch, error) {
	holding, release := context.WithCancel(context.WithoutCancel(ctx))
	in.OnHeal(func(context.Context) error {
		release()
		return nil
	})
	catching, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	keep := context.AfterFunc(catching, release)

	caught, err := catchUntil(holding)
	if err == nil && !keep() {
		err = failpoint.ErrNotReached
	}
	if err != nil {
		in.DidNot(noCatchEvidence, err.Error())
		return catch{}, err
	}

	limit := time.AfterFunc(LongestHold, func() {
		release()
		in.Ended()
	})
	context.AfterFunc(holding, func() { limit.Stop() })
	return caught, nil
}

// recordHeld adds catches to the evidence, and returns the names of their places by node.
func recordHeld(in *fault.Injection, catches ...catch) map[string][]string {
	byNode := map[string][]string{}
	for _, c := range catches {
		byNode[c.node] = append(byNode[c.node], c.place.Name)
	}
	in.Saw("held_at", byNode)
	recordSources(in, catches)
	return byNode
}
