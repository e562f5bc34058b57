package harness

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/nodelog"
)

// Serving waits until every member is ready and, if the target has leaders, all agree on one. It fails at once if a
// node has exited unexpectedly.
func (c *Cluster) Serving(ctx context.Context) error {
	tick := time.NewTicker(25 * time.Millisecond)
	defer tick.Stop()
	var why error // the last reason other than a timeout
	for {
		err := c.ready(ctx)
		if err == nil {
			return nil
		}
		if why == nil || !errors.Is(err, context.DeadlineExceeded) && !errors.Is(err, context.Canceled) {
			why = err
		}
		if exited := c.nodes.exited(); len(exited) > 0 {
			return fmt.Errorf("the cluster does not serve: %s exited unexpectedly; %s",
				strings.Join(exited, ", "), c.lastOutput(exited[0]))
		}
		if errors.Is(err, ErrHopeless) {
			return fmt.Errorf("the cluster does not serve: %w", err)
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("the cluster does not serve: %w (%w)", why, ctx.Err())
		case <-tick.C:
		}
	}
}

// ready says why the cluster does not serve yet.
func (c *Cluster) ready(ctx context.Context) error {
	for _, name := range c.nodes.names {
		if err := c.nodes.state(name).rejoinErr; err != nil {
			return err
		}
	}
	target, members := c.nodes.target, c.Members()
	asking, cancel := context.WithTimeout(ctx, statusTimeout) // the statuses below have their own timeout
	defer cancel()
	var group callGroup
	ask := func(name string, ready nodeAction) {
		group.Go(func() error {
			if err := ready(asking, c.Node(name)); err != nil {
				return fmt.Errorf("%s is not ready: %w", name, err)
			}
			return nil
		})
	}
	for _, name := range members {
		ask(name, func(ctx context.Context, n Node) error {
			if a, ok := target.(Announcer); ok && a.Announces() && !c.nodes.state(name).announced {
				return errors.New("it has not logged that it serves")
			}
			return target.Ready(ctx, n)
		})
	}
	for _, companion := range c.Companions {
		ask(companion.Name, companion.Ready)
	}
	if err := group.Wait(); err != nil || !slices.Contains(target.Can(), Leader) {
		return err
	}
	statuses, err := c.nodes.statuses(ctx, members)
	if err != nil {
		return err
	}
	return checkOneLeader(statuses)
}

// checkOneLeader returns an error unless all nodes follow the same leader.
func checkOneLeader(statuses map[string]history.Status) error {
	leader := ""
	for name, s := range statuses {
		switch {
		case s.Leader == "":
			return fmt.Errorf("%s knows no leader", name)
		case leader != "" && leader != s.Leader:
			return fmt.Errorf("nodes follow %s and %s", leader, s.Leader)
		}
		leader = s.Leader
	}
	if statuses[leader].Role != "leader" {
		return fmt.Errorf("%s is named as the leader by others, but does not lead", leader)
	}
	return nil
}

// lastOutput quotes the end of a node's output, for an error.
func (c *Cluster) lastOutput(node string) string {
	var quoted string
	if c.LastWords != nil {
		for _, line := range c.LastWords(node) {
			quoted += "\n  | " + foreign.Printable(line, nodelog.MaxQuoted)
		}
	}
	if quoted == "" {
		return node + " wrote nothing"
	}
	return "the last output of " + node + " was" + quoted
}
