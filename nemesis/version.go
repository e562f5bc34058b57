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

// otherVersion restarts members with another version of the server, and with the original version when it is healed.
// This tests a partial rolling upgrade and its rollback.
var otherVersion = newFamily(Family{
	About:     "restart members with another version of the server, then with the original one",
	Selectors: atMostMinority,
	Deeds: fault.ActionKinds{"run-version": nodeAction(fault.ActionKind{
		About:       "restart members with another version of the server",
		Maintenance: true,
		Needs:       []capability.Name{capability.NodeKill, capability.NodeRelaunch},
		Asks:        []capability.Name{capability.MixVersions},
	}, func(nodes []string, s versionSettings) (history.Impact, error) {
		if s.Version == "" {
			return history.Impact{}, errors.New(`the action needs "version"`)
		}
		return history.Impact{Version: nodes}, nil
	}, func(ctx context.Context, in *fault.Injection, nodes []string, s versionSettings) error {
		return in.RunVersion(ctx, s.Version, nodes...)
	})},
}, func(r *rand.Rand, v fault.View, _, sel string) *fault.Fault {
	sel = random.Or(r, sel, atMostMinority)
	hit := selector.Without(reachable(r, v, sel), v.OfOther)
	if len(hit) == 0 || len(v.OtherVersions) == 0 || len(hit)+len(v.OfOther) >= len(v.Nodes) {
		return nil // at least one member keeps the original version
	}
	return nodeFault("version", "", sel, hit, "run-version", versionSettings{random.OneOf(r, v.OtherVersions...)})
})

type versionSettings struct {
	Version string `json:"version"` // one of the other versions of the run
}
