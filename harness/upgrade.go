package harness

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// Upgradable is a target with the capability [RollVersions]. Its version may go down as well as up.
type Upgradable interface {
	VersionTeller
	// PrepareVersion takes the steps that the vendor requires before the first member changes its version, and fails
	// until they are complete. It is repeated before each member.
	PrepareVersion(ctx context.Context, members []Node, version string) error
	// ClusterRuns returns an error unless a member reports that the cluster as a whole has changed to a version.
	ClusterRuns(ctx context.Context, n Node, version string) error
}

// Upgrade restarts a member with another version for the rest of the run, as one step of a rolling upgrade or
// downgrade. It returns once the member runs that version.
func (in *Injection) Upgrade(ctx context.Context, version, node string) error {
	c := in.cluster
	target, ok := c.nodes.target.(Upgradable)
	if !ok {
		return fmt.Errorf("the target has no procedure for upgrades: %w", ErrUnsupported)
	}
	preparing, cancel := context.WithTimeout(ctx, injectTimeout/2)
	defer cancel()
	err := retry(preparing, func(ctx context.Context) error {
		return target.PrepareVersion(ctx, c.nodes.nodesOf(c.Members()), version)
	})
	if err != nil {
		in.DidNot("refused", err.Error())
		return fmt.Errorf("the cluster is not ready for %s: %w", version, err)
	}
	err = c.nodes.each([]string{node}, func(s *supervisor) error {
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

// recordUpgrade records how far a rolling upgrade has come. It gives the cluster time to adopt the new version.
func recordUpgrade(ctx context.Context, record recorder, nodes *nodeSet, version string, patience time.Duration) {
	note := history.Upgrade{To: version, Left: nodes.ofLaunchedVersion()}
	if target, ok := nodes.target.(Upgradable); ok && len(note.Left) == 0 {
		waiting, cancel := context.WithTimeout(ctx, patience)
		defer cancel()
		err := retry(waiting, func(ctx context.Context) error {
			_, err := askEach(nodes.members.get(), func(name string) (string, error) {
				runs, err := target.VersionOf(ctx, nodes.node(name))
				if err == nil && !sameVersion(runs, version) {
					err = fmt.Errorf("it runs %s", runs)
				}
				if err == nil {
					err = target.ClusterRuns(ctx, nodes.node(name), version)
				}
				if err != nil {
					err = fmt.Errorf("%s: %w", name, err)
				}
				return runs, err
			})
			return err
		})
		if err != nil {
			note.Why = err.Error()
		}
	}
	if ctx.Err() == nil {
		record.note(history.FUpgrade, encode(note))
	}
}
