package observe

import (
	"cmp"
	"context"
	"slices"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/control"
	"github.com/sunder-dev/sunder/harness/internal/lists"
	"github.com/sunder-dev/sunder/harness/target"
)

// View asks the nodes for their status, and returns the state of the cluster for a nemesis.
func View(ctx context.Context, c *control.Cluster) fault.View {
	return viewFrom(c, func(nodes []string) map[string]history.Status {
		statuses, _ := c.Statuses(ctx, nodes) // a node that does not answer is not listed as a leader
		return statuses
	})
}

// View is like [View], but uses the last known statuses, so that it never waits for a node.
func (o *Observer) View(c *control.Cluster) fault.View { return viewFrom(c, o.recent) }

// viewFrom builds a view, given a source for the statuses of the reachable nodes.
func viewFrom(c *control.Cluster, statusesOf func(nodes []string) map[string]history.Status) fault.View {
	v := fault.View{
		Nodes: c.Members(), Up: c.Up(), Unplugged: c.Unplugged(), Out: c.Replaced(),
		Companions: c.CompanionsUp(), Holders: c.HoldersUp(),
		Sites: c.Sites.Of(c.Nodes()), OtherVersions: c.OtherVersions,
	}
	v.OfOther = lists.Without(v.Nodes, c.OfLaunchedVersion()...)
	for _, n := range v.Up {
		if !c.Reachable(n) {
			v.Stranded = append(v.Stranded, n)
		}
	}
	if _, reports := c.Target.(target.StatusReporter); reports {
		v.Statuses = statusesOf(lists.Without(v.Up, v.Stranded...))
	} else {
		v.Statuses = c.LastClaim(lists.Without(v.Up, v.Stranded...))
	}
	for name, s := range v.Statuses {
		if s.Role == "leader" {
			v.Leaders = append(v.Leaders, name)
		}
	}
	slices.SortFunc(v.Leaders, func(a, b string) int {
		return cmp.Or(cmp.Compare(v.Statuses[b].Term, v.Statuses[a].Term), cmp.Compare(a, b))
	})
	return v
}
