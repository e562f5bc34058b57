package control

import (
	"context"
	"errors"
	"fmt"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
)

// Replace implements fault.Injection.Replace.
func (in *Injection) Replace(ctx context.Context, name string) error {
	c := in.cluster
	target, ok := c.Target.(target.MembershipChanger)
	if !ok {
		return fmt.Errorf("the target's members cannot be replaced: %w", capability.ErrUnsupported)
	}
	if err := in.killForReplacement(ctx, name); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, removeTimeout)
	defer cancel()
	err := c.reconfig.remove(ctx, target, c.byName[name])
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
	if err := in.Hold(ctx, node.State{Name: "replaced", Ends: true, Enter: KillNode, Leave: StartNode}, name); err != nil {
		return err
	}
	c.byName[name].state.update(func(n *nodeState) { n.phase = phaseLeaving })
	return nil
}
