package nemesis

import (
	"context"
	"errors"
	"math/rand/v2"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
	"github.com/sunder-dev/sunder/nemesis/internal/selector"
)

// upgrade is a complete rolling upgrade or downgrade. Each fault is one step, and its heal undoes nothing. The leader
// comes last, as vendors advise.
var upgrade = newFamily(Family{
	About:    "move one member after the other to the second version, for good: a rolling upgrade or downgrade",
	Explicit: true,
	Deeds: fault.ActionKinds{"upgrade": nodeAction(fault.ActionKind{
		About:       "stop a member and start it with another version for the rest of the run",
		Maintenance: true,
		Needs:       []capability.Name{capability.NodeKill, capability.NodeRelaunch},
		Asks:        []capability.Name{capability.RollVersions},
	}, func(nodes []string, s versionSettings) (history.Impact, error) {
		if s.Version == "" {
			return history.Impact{}, errors.New(`the action needs "version"`)
		}
		return history.Impact{Version: nodes, Upgraded: nodes}, exactlyOne(nodes)
	}, func(ctx context.Context, in *fault.Injection, nodes []string, s versionSettings) error {
		return in.Upgrade(ctx, s.Version, nodes[0])
	})},
}, func(r *rand.Rand, v fault.View, _, _ string) *fault.Fault {
	left := selector.Without(v.Nodes, v.OfOther)
	if followers := selector.Without(left, v.Leaders); len(followers) > 0 {
		left = followers
	}
	left = selector.Without(selector.Up(v, left), v.Stranded)
	if len(left) == 0 || len(v.OtherVersions) == 0 {
		return nil
	}
	return nodeFault("upgrade", "", "", []string{random.OneOf(r, left...)}, "upgrade", versionSettings{v.OtherVersions[0]})
})
