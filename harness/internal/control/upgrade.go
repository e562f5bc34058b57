package control

import (
	"context"
	"errors"
	"fmt"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/wait"
)

// Upgrade implements fault.Injection.Upgrade.
func (in *Injection) Upgrade(ctx context.Context, version, node string) error {
	c := in.cluster
	target, ok := c.Target.(target.Upgradable)
	if !ok {
		return fmt.Errorf("the target has no procedure for upgrades: %w", capability.ErrUnsupported)
	}
	if err := in.requireVersion(version); err != nil {
		return err
	}
	preparing, cancel := context.WithTimeout(ctx, InjectTimeout/2)
	defer cancel()
	err := wait.Retry(preparing, PollInterval, func(ctx context.Context) error {
		return target.PrepareVersion(ctx, c.nodesOf(c.Members()), version)
	})
	if err != nil {
		in.DidNot("refused", err.Error())
		return fmt.Errorf("the cluster is not ready for %s: %w", version, err)
	}
	err = c.each([]string{node}, func(s *supervisor) error {
		if s.state.get().up() {
			s.state.expectExit(true)
			in.Saw("stopped_cleanly", stopGracefully(ctx, s.node))
		}
		return c.reconfig.setVersion(ctx, s, version)
	})
	if err != nil {
		return err
	}
	in.Saw("version", version)
	if err := in.awaitVersion(ctx, target, version, []string{node}); !errors.Is(err, errKeptDown) {
		return err
	}
	return nil // it restarts with the new version, which the end of the run confirms
}
