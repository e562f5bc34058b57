package harness

import (
	"context"
	"errors"
	"fmt"
)

// Replace kills a node and removes it from the cluster, as operators do with a dead machine. When the fault is healed,
// the node rejoins with an empty disk as a new member. Only one node is replaced at a time. The remaining members must
// be a majority of all nodes, and one of them must run the version that was launched.
func (in *Injection) Replace(ctx context.Context, name string) error {
	c := in.cluster
	target, ok := c.nodes.target.(Membered)
	if !ok {
		return fmt.Errorf("the target's members cannot be replaced: %w", ErrUnsupported)
	}
	if err := in.killForReplacement(ctx, name); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, removeTimeout)
	defer cancel()
	err := c.reconfig.remove(ctx, target, c.nodes.byName[name])
	if errors.As(err, &notAgreed{}) {
		in.Saw("removal", "indeterminate: "+err.Error())
		return nil // the kill is confirmed, and the heal repeats the removal
	}
	in.Saw("removal", "agreed to")
	return err
}

func (in *Injection) killForReplacement(ctx context.Context, name string) error {
	c := in.cluster
	c.reconfig.mu.Lock()
	defer c.reconfig.mu.Unlock()
	if err := c.reconfig.mayReplace(name); err != nil {
		in.DidNot("refused", err.Error())
		return err
	}
	if err := in.Hold(ctx, State{Name: "replaced", Ends: true, Enter: killNode, Leave: startNode}, name); err != nil {
		return err
	}
	c.nodes.byName[name].state.update(func(n *nodeState) { n.phase = phaseLeaving })
	return nil
}
