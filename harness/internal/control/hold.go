package control

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/internal/lists"
	"github.com/sunder-dev/sunder/harness/node"
)

// Hold implements fault.Injection.Hold.
func (in *Injection) Hold(ctx context.Context, s node.State, nodes ...string) error {
	c, held := in.cluster, nodes
	in.OnHeal(func(ctx context.Context) error {
		return c.each(held, func(n *supervisor) error {
			rejoin, err := n.leave(ctx, s)
			if rejoin {
				ctx, cancel := context.WithTimeout(ctx, rejoinTimeout)
				defer cancel()
				_ = c.reconfig.rejoin(ctx, n) // cluster.Cluster.Revive finishes it after the last heal
			}
			return err
		})
	})
	result, err := enterAll(ctx, &c.nodeSet, s, nodes)
	held = lists.Without(nodes, result.unaffected...)
	in.evidence.noteEffect(s.Name, result.changed, len(result.changed) > 0 || result.uncertain)
	if err != nil {
		return err
	}
	if down := lists.Without(held, result.changed...); len(down) > 0 {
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
	return fmt.Errorf("%v were all %w", nodes, ErrAlreadyDown)
}

// stopTimeout is how long a node may take to shut down before it is killed. etcd waits 7 s for open watches.
const stopTimeout = 10 * time.Second

// stopGracefully reports whether a node ended in time when it was asked to.
func stopGracefully(ctx context.Context, n node.Node) bool {
	ctx, cancel := context.WithTimeout(ctx, stopTimeout)
	defer cancel()
	stopper, ok := n.(node.Stopper)
	return ok && stopper.Stop(ctx) == nil
}

// Stop implements fault.Injection.Stop.
func (in *Injection) Stop(ctx context.Context, nodes ...string) error {
	stop := func(ctx context.Context, n node.Node) error {
		if !stopGracefully(ctx, n) {
			in.Saw("killed_"+n.Name(), "it did not end in "+stopTimeout.String())
		}
		return n.Kill(ctx)
	}
	return in.Hold(ctx, node.State{Name: "stopped", Ends: true, Enter: stop, Leave: startNode}, nodes...)
}

// enterResult is the effect of a state on several nodes.
type enterResult struct {
	changed    []string
	unaffected []string // with [node.ErrNoEffect], for example because nothing was written to a slow disk
	uncertain  bool     // some node failed with another error
}

// enterAll puts nodes into a state concurrently. A [node.ErrNoEffect] is returned only if no node was changed.
func enterAll(ctx context.Context, nodes *nodeSet, s node.State, names []string) (result enterResult, err error) {
	var mu sync.Mutex
	var didNothing error
	err = nodes.each(names, func(n *supervisor) error {
		changed, err := n.enter(ctx, s)
		mu.Lock()
		defer mu.Unlock()
		switch {
		case changed:
			result.changed = append(result.changed, n.name)
		case errors.Is(err, node.ErrNoEffect):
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

// ErrAlreadyDown is fault.ErrAlreadyDown.
var ErrAlreadyDown = errors.New("down already")
