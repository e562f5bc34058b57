package harness

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"
)

// Hold holds nodes in a state until the fault is healed. It fails if that changes none of the nodes, because they are
// in the state already or have no process.
func (in *Injection) Hold(ctx context.Context, s State, nodes ...string) error {
	c, held := in.cluster, nodes
	in.OnHeal(func(ctx context.Context) error {
		return c.nodes.each(held, func(n *supervisor) error {
			rejoin, err := n.leave(ctx, s)
			if rejoin {
				ctx, cancel := context.WithTimeout(ctx, rejoinTimeout)
				defer cancel()
				_ = c.reconfig.rejoin(ctx, n) // [Cluster.Revive] finishes it after the last heal
			}
			return err
		})
	})
	result, err := enterAll(ctx, &c.nodes, s, nodes)
	held = without(nodes, result.unaffected...)
	in.evidence.noteEffect(s.Name, result.changed, len(result.changed) > 0 || result.uncertain)
	if err != nil {
		return err
	}
	if down := without(held, result.changed...); len(down) > 0 {
		in.evidence.note("already_down", down)
	}
	if len(result.unaffected) > 0 {
		in.evidence.note("nothing_done", result.unaffected)
	}
	switch {
	case len(result.changed) > 0:
		return nil
	case s.Serves:
		return fmt.Errorf("nodes %v were already in the state %q", nodes, s.Name)
	}
	return fmt.Errorf("%v were all %w", nodes, ErrDownAlready)
}

// Stopper is a node that can shut down cleanly.
type Stopper interface {
	// Stop asks the node's process to end, and returns when it has, or when ctx ends.
	Stop(ctx context.Context) error
}

// stopTimeout is how long a node may take to shut down before it is killed. etcd waits 7 s for open watches.
const stopTimeout = 10 * time.Second

// stopGracefully reports whether a node ended in time when it was asked to.
func stopGracefully(ctx context.Context, n Node) bool {
	ctx, cancel := context.WithTimeout(ctx, stopTimeout)
	defer cancel()
	stopper, ok := n.(Stopper)
	return ok && stopper.Stop(ctx) == nil
}

// Stop shuts nodes down gracefully until the fault is healed. It kills those that take too long, as a service manager
// does.
func (in *Injection) Stop(ctx context.Context, nodes ...string) error {
	stop := func(ctx context.Context, n Node) error {
		if !stopGracefully(ctx, n) {
			in.Saw("killed_"+n.Name(), "it did not end in "+stopTimeout.String())
		}
		return n.Kill(ctx)
	}
	return in.Hold(ctx, State{Name: "stopped", Ends: true, Enter: stop, Leave: startNode}, nodes...)
}

// enterResult is the effect of a state on several nodes.
type enterResult struct {
	changed    []string
	unaffected []string // with [ErrDidNothing], for example because nothing was written to a slow disk
	uncertain  bool     // some node failed with another error
}

// enterAll puts nodes into a state concurrently. An [ErrDidNothing] is returned only if no node was changed.
func enterAll(ctx context.Context, nodes *nodeSet, s State, names []string) (result enterResult, err error) {
	var mu sync.Mutex
	var didNothing error
	err = nodes.each(names, func(n *supervisor) error {
		changed, err := n.enter(ctx, s)
		mu.Lock()
		defer mu.Unlock()
		switch {
		case changed:
			result.changed = append(result.changed, n.name)
		case errors.Is(err, ErrDidNothing):
			result.unaffected = append(result.unaffected, n.name)
			didNothing = errors.Join(didNothing, fmt.Errorf("%s: %w", n.name, err))
			return nil
		case err != nil:
			result.uncertain = true
		}
		return err
	})
	slices.Sort(result.changed)
	slices.Sort(result.unaffected)
	if len(result.changed) == 0 {
		err = errors.Join(err, didNothing)
	}
	return result, err
}
