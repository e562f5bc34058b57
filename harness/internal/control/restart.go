package control

import (
	"context"
	"errors"
	"fmt"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/internal/lists"
	"github.com/sunder-dev/sunder/harness/node"
)

// Revive implements cluster.Cluster.Revive.
func (c *Cluster) Revive(ctx context.Context) error {
	return c.each(c.all, func(s *supervisor) error {
		if !s.state.get().replaced() {
			return s.revive(ctx)
		}
		err := c.reconfig.keepUnlessRemoved(ctx, s)
		if err == nil && s.state.get().replaced() {
			err = c.reconfig.rejoin(ctx, s)
		}
		if errors.As(err, &notAgreed{}) {
			s.state.update(func(n *nodeState) { n.rejoinErr = err })
			return nil
		}
		return err
	})
}

// ResumeReplacement goes on with a replacement that its heal could not finish, if there is one. It returns that node
// and an error if the members still do not agree. Any other failure is left to [Cluster.Revive].
func (c *Cluster) ResumeReplacement(ctx context.Context) (node string, err error) {
	unfinished := func(n nodeState) bool { return n.replaced() && len(n.holds) == 0 }
	healed := c.where(c.names, unfinished)
	if len(healed) == 0 {
		return "", nil
	}
	ctx, cancel := context.WithTimeout(ctx, rejoinTimeout)
	defer cancel()
	node = healed[0] // only one is replaced at a time
	_ = c.each(healed[:1], func(s *supervisor) error {
		if unfinished(s.state.get()) { // another fault stream may have acted on it while this one waited for its turn
			err = c.reconfig.rejoin(ctx, s)
		}
		return nil
	})
	if !errors.As(err, &notAgreed{}) || errors.Is(err, errRemovalUnseen) {
		return "", nil
	}
	return node, err
}

// RestartExited restarts the nodes that have exited unexpectedly, unless they are being replaced. If all is false, it
// restarts only those of [Injection.RestartIfExits].
func (c *Cluster) RestartExited(ctx context.Context, all bool) error {
	return c.each(lists.Without(c.Exited(), c.Replaced()...), func(s *supervisor) error {
		if !all && !s.state.get().process.mayExit.Load() {
			return nil
		}
		return s.revive(ctx)
	})
}

// RestartIfExits implements fault.Injection.RestartIfExits.
func (in *Injection) RestartIfExits(name string) {
	in.OnHeal(func(ctx context.Context) error { return in.cluster.RestartExited(ctx, false) })
	in.cluster.state(name).process.mayExit.Store(true)
}

// BeforeRestart registers a function that runs between two processes of a node. It is skipped while a fault holds the
// node: that fault may make the disk fail, and would take the function's reads for proof of its effect.
func (c *Cluster) BeforeRestart(name string, f func(context.Context)) {
	c.byName[name].beforeStart = func(ctx context.Context) {
		if len(c.state(name).holds) == 0 {
			f(ctx)
		}
	}
}

// KillMembers kills all members concurrently, and calls then for each as soon as it has no process.
func (c *Cluster) KillMembers(ctx context.Context, then func(name string)) error {
	return c.each(c.Members(), func(s *supervisor) error {
		if s.running() {
			s.state.expectExit(true)
			if err := s.node.Kill(ctx); err != nil {
				return fmt.Errorf("kill: %w", err)
			}
		}
		then(s.name)
		return nil
	})
}

// Rebuild restarts the members as a new cluster, on empty disks that prepare may fill. It wipes all members before it
// starts any, so that none can get data from the old cluster.
func (c *Cluster) Rebuild(ctx context.Context, prepare func(node.Placement) error) error {
	err := c.each(c.Members(), func(s *supervisor) error {
		disk, wipes := s.node.(node.Wiper)
		relauncher, relaunches := s.node.(node.Relauncher)
		if !wipes || !relaunches {
			return fmt.Errorf("it cannot be replaced: %w", capability.ErrUnsupported)
		}
		s.beforeStart = nil
		s.state.expectExit(true)
		if err := s.node.Kill(ctx); err != nil {
			return err
		}
		if _, err := disk.Wipe(ctx); err != nil {
			return err
		}
		place := c.Placement(s.name)
		relauncher.LaunchAs(c.Target.Spec(place))
		return prepare(place)
	})
	if err != nil {
		return err
	}
	return c.each(c.Members(), func(s *supervisor) error { return s.start(ctx, startNode) })
}
