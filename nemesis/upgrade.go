package nemesis

import (
	"context"
	"errors"
	"math/rand/v2"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
	"github.com/sunder-dev/sunder/nemesis/internal/selector"
)

// upgrade is a complete rolling upgrade or downgrade. Each fault is one step, and its heal undoes nothing. The leader
// comes last, as vendors advise.
var upgrade = newFamily(Family{
	About:    "move one member after the other to the second version, for good: a rolling upgrade or downgrade",
	Explicit: true,
	Deeds: harness.Deeds{"upgrade": nodeAction(harness.DeedKind{
		About: "stop a member and start it with another version for the rest of the run",
		Needs: []harness.Capability{harness.NodeKill, harness.NodeRelaunch},
		Asks:  []harness.Capability{harness.RollVersions},
	}, func(nodes []string, s versionSettings) (history.Takes, error) {
		if s.Version == "" {
			return history.Takes{}, errors.New(`the action needs "version"`)
		}
		return history.Takes{Version: nodes, Upgraded: nodes}, exactlyOne(nodes)
	}, func(ctx context.Context, in *harness.Injection, nodes []string, s versionSettings) error {
		return in.Upgrade(ctx, s.Version, nodes[0])
	})},
}, func(r *rand.Rand, v harness.View, _, _ string) *harness.Fault {
	left := selector.Without(v.Nodes, v.OfOther)
	if followers := selector.Without(left, v.Leaders); len(followers) > 0 {
		left = followers
	}
	if left = selector.Without(selector.Up(v, left), v.Stranded); len(left) == 0 || len(v.OtherVersions) == 0 {
		return nil
	}
	return nodeFault("upgrade", "", "", []string{random.OneOf(r, left...)}, "upgrade", versionSettings{v.OtherVersions[0]})
})
