package control

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/features"
	"github.com/sunder-dev/sunder/harness/internal/lists"
	"github.com/sunder-dev/sunder/harness/internal/nodelog"
	"github.com/sunder-dev/sunder/harness/internal/panics"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/wait"
)

// Serving implements cluster.Cluster.Serving.
func (c *Cluster) Serving(ctx context.Context) error {
	defer c.endProbation(c.names...)
	if i, ok := c.Target.(target.Initializer); ok && !c.setUp {
		if err := c.await(ctx, func() error { return cmp.Or(c.allReady(ctx, c.Members()), c.joined()) }); err != nil {
			return err
		}
		c.endProbation(c.names...)
		if err := i.SetUp(ctx, c.nodesOf(c.Members())); err != nil {
			return fmt.Errorf("set up the cluster: %w", err)
		}
		c.setUp = true
	}
	err := c.await(ctx, func() error { return cmp.Or(c.Ready(ctx), c.joined()) })
	c.served = c.served || err == nil
	return err
}

// await repeats a check until it passes. It fails at once if a node has exited unexpectedly, and is not started again.
func (c *Cluster) await(ctx context.Context, check func() error) error {
	var why error // the last reason other than a timeout
	for {
		err := check()
		if err == nil {
			return nil
		}
		if why == nil || !wait.Expired(ctx) && !errors.Is(err, context.DeadlineExceeded) &&
			!errors.Is(err, context.Canceled) {
			why = err
		}
		exited := c.Exited()
		retried, failed := c.retryJoins(ctx, exited)
		switch {
		case failed != nil:
			return failed
		case !retried && len(exited) > 0:
			return c.exitError(exited)
		}
		if errors.Is(err, target.ErrPermanent) {
			return fmt.Errorf("the cluster does not serve: %w", err)
		}
		if !wait.Sleep(ctx, 25*time.Millisecond) {
			return fmt.Errorf("the cluster does not serve: %w (%w)", why, ctx.Err())
		}
	}
}

// exitError explains why nodes have exited. Once the cluster has served, an exit is a result, and no mistake in
// the input.
func (c *Cluster) exitError(exited []string) error {
	for _, name := range exited {
		if reasons := c.state(name).rejections; len(reasons) > 0 && !c.served {
			return fmt.Errorf("%w; %s said%s", target.ErrRejected, name, quoteLines(reasons))
		}
	}
	return fmt.Errorf("the cluster does not serve: %s exited unexpectedly; %s",
		strings.Join(exited, ", "), c.lastOutput(exited[0]))
}

// Ready says why the cluster does not serve yet.
func (c *Cluster) Ready(ctx context.Context) error {
	for _, name := range c.names {
		if err := c.state(name).rejoinErr; err != nil {
			return err
		}
	}
	members := c.Members()
	if err := c.allReady(ctx, slices.Concat(members, CompanionNames(c.Companions))); err != nil {
		return err
	}
	return c.agreed(ctx, members)
}

// allReady says why one of the named members and companions is not ready.
func (c *Cluster) allReady(ctx context.Context, names []string) error {
	system := c.Target
	asking, cancel := context.WithTimeout(ctx, StatusTimeout)
	defer cancel()
	var group panics.Group
	ask := func(name string, ready nodeAction) {
		group.Go(func() error {
			if err := ready(asking, c.Node(name)); err != nil {
				return fmt.Errorf("%s is not ready: %w", name, err)
			}
			return nil
		})
	}
	for _, name := range lists.Without(names, CompanionNames(c.Companions)...) {
		ask(name, func(ctx context.Context, n node.Node) error {
			if a, ok := system.(target.ReadinessParser); ok && a.Announces() && !c.state(name).announced {
				return errors.New("it has not logged that it serves")
			}
			return system.Ready(ctx, n)
		})
	}
	for _, companion := range c.Companions {
		if slices.Contains(names, companion.Name) {
			ask(companion.Name, companion.Ready)
		}
	}
	return group.Wait()
}

// agreed returns an error if the members report their status, and do not agree on a leader.
func (c *Cluster) agreed(ctx context.Context, members []string) error {
	if t := c.Target; !slices.Contains(t.Can(), capability.Leader) || logsLeaderOnly(t) || features.WritesShowLeader(t) {
		return nil
	}
	statuses, err := c.Statuses(ctx, members)
	if err != nil {
		return err
	}
	if err := checkOneLeader(statuses); err != nil {
		return err
	}
	c.noteJoined(statuses)
	return nil
}

// logsLeaderOnly reports whether only the members' logs tell who leads.
func logsLeaderOnly(t target.Target) bool {
	_, logs := t.(target.ClaimParser)
	_, reports := t.(target.StatusReporter)
	return logs && !reports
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

// WithRejection returns the last lines of a node's output. If its process has rejected its settings, they end with the
// reason, which a usage text may have followed.
func (c *Cluster) WithRejection(node string, lines []string) []string {
	reasons := c.state(node).rejections
	if len(reasons) == 0 {
		return lines
	}
	reason := foreign.Clip(reasons[len(reasons)-1], nodelog.MaxQuoted)
	if len(lines) > 0 && strings.Contains(foreign.LogMessage(lines[len(lines)-1]), reason) {
		return lines
	}
	return append(lines, reason)
}

// lastOutput quotes the end of a node's output, for an error.
func (c *Cluster) lastOutput(node string) string {
	quoted := quoteLines(c.LastWords(node))
	if quoted == "" {
		return node + " wrote nothing"
	}
	return "the last output of " + node + " was" + quoted
}

// quoteLines continues an error with lines of a node's output.
func quoteLines(lines []string) (quoted string) {
	for _, line := range lines {
		quoted += "\n  | " + foreign.Printable(foreign.LogMessage(line), nodelog.MaxQuoted)
	}
	return quoted
}
