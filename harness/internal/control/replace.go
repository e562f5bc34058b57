package control

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/wait"
)

// Replace implements fault.Injection.Replace.
func (in *Injection) Replace(ctx context.Context, name string) error {
	return in.replace(ctx, name, false)
}

// ReplaceRunning implements fault.Injection.ReplaceRunning.
func (in *Injection) ReplaceRunning(ctx context.Context, name string) error {
	return in.replace(ctx, name, true)
}

const (
	// healthyTimeout limits the removal of a running member. etcd refuses it until the others have been connected for 5 s.
	healthyTimeout = 6 * time.Second
	// afterRemoval is how long a removed member may go on running. Its clients still reach it, and it may not know yet.
	afterRemoval = 500 * time.Millisecond
)

func (in *Injection) replace(ctx context.Context, name string, running bool) error {
	c := in.cluster
	target, ok := c.Target.(target.MembershipChanger)
	if !ok {
		return fmt.Errorf("the target's members cannot be replaced: %w", capability.ErrUnsupported)
	}
	end := killNode
	if running {
		end = func(ctx context.Context, n node.Node) error {
			in.removeRunning(ctx, target, n)
			return killNode(context.WithoutCancel(ctx), n) // it may have been removed, and must not stay
		}
	}
	if err := in.endForReplacement(ctx, name, end); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, removeTimeout)
	defer cancel()
	err := c.reconfig.remove(ctx, target, c.byName[name])
	if c.reconfig.relays() && (err != nil || !c.reconfig.logsMembers()) {
		in.OnlyAcknowledged()
	}
	if c.reconfig.relays() && !c.reconfig.logsMembers() {
		in.Saw("trusts_answer", true)
	}
	if errors.Is(err, errRemovalUnseen) {
		in.CameTo(err.Error())
	}
	if errors.As(err, &notAgreed{}) {
		in.Saw("removal", "indeterminate: "+err.Error())
		return nil // the kill is confirmed, and the heal repeats the removal
	}
	in.Saw("removal", "agreed to")
	return err
}

// removeRunning asks for the removal of a member that runs. The request is repeated once it has been killed, because it
// may fail, and some clusters take a live server back by themselves.
func (in *Injection) removeRunning(ctx context.Context, target target.MembershipChanger, member node.Node) {
	asking, cancel := context.WithTimeout(ctx, healthyTimeout)
	defer cancel()
	r := &in.cluster.reconfig
	self := r.member(member.Name())
	s := in.cluster.byName[self.Name]
	err := r.askOthers(asking, self.Name, orItself(s, func(ctx context.Context, n node.Node) error {
		return target.RemoveMember(ctx, n, self)
	}))
	switch {
	case err == nil:
		wait.Sleep(ctx, afterRemoval)
	case s.running():
		in.CameTo("the member was killed before its removal was agreed to")
	default: // that is no violation, because a request that failed may have been committed
		in.CameTo("the member exited by itself before its removal was agreed to")
	}
}

func (in *Injection) endForReplacement(ctx context.Context, name string, end nodeAction) error {
	c := in.cluster
	c.reconfig.mu.Lock()
	defer c.reconfig.mu.Unlock()
	if err := c.reconfig.mayReplace(name); err != nil {
		in.DidNot("refused", err.Error())
		return err
	}
	if len(c.Replaced()) == 0 { // otherwise the same node is still being replaced
		for _, s := range c.byName {
			s.state.update(func(n *nodeState) { n.loggedRemoval = time.Time{} })
		}
	}
	if err := in.Hold(ctx, node.State{Name: "replaced", Ends: true, Enter: end, Leave: startNode}, name); err != nil {
		return err
	}
	c.byName[name].state.update(func(n *nodeState) { n.phase = phaseLeaving })
	return nil
}
