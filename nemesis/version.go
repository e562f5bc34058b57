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

// otherVersion restarts members with another version of the server, and with the original version when it is healed.
// This tests a partial rolling upgrade and its rollback.
var otherVersion = newFamily(Family{
	About: "restart members with another version of the server, then with the original one",
	Aims:  atMostMinority,
	Deeds: harness.Deeds{"run-version": nodeAction(harness.DeedKind{
		About: "restart members with another version of the server",
		Needs: []harness.Capability{harness.NodeKill, harness.NodeRelaunch},
		Asks:  []harness.Capability{harness.MixVersions},
	}, func(nodes []string, s versionSettings) (history.Takes, error) {
		if s.Version == "" {
			return history.Takes{}, errors.New(`the action needs "version"`)
		}
		return history.Takes{Version: nodes}, nil
	}, func(ctx context.Context, in *harness.Injection, nodes []string, s versionSettings) error {
		return in.RunVersion(ctx, s.Version, nodes...)
	})},
}, func(r *rand.Rand, v harness.View, _, sel string) *harness.Fault {
	sel = random.Or(r, sel, atMostMinority)
	hit := selector.Without(reachable(r, v, sel), v.OfOther)
	if len(hit) == 0 || len(v.OtherVersions) == 0 || len(hit)+len(v.OfOther) >= len(v.Nodes) {
		return nil // at least one member keeps the original version
	}
	return nodeFault("version", "", sel, hit, "run-version", versionSettings{random.OneOf(r, v.OtherVersions...)})
})

type versionSettings struct {
	Version string `json:"version"`
}
