package nemesis

import (
	"context"
	"math/rand/v2"
	"slices"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
	"github.com/sunder-dev/sunder/nemesis/internal/selector"
)

// replace does what operators do after a machine has died: it removes the member and adds a new one. Membership changes
// are the hardest part of consensus to get right (see chapter 4 of Ongaro's thesis, and the bug found in it in 2015).
var replace = replacement("replace", Family{
	About: "kill a member, remove it from the cluster, and add a new one with an empty disk",
	Rare:  true,
}, fault.ActionKind{About: "kill a member, remove it, and add it again"}, (*fault.Injection).Replace)

// remove retires a healthy member. A leader then commits its own removal, and manages a cluster of which it is no
// member (Ongaro's thesis 4.2.2).
var remove = replacement("remove", Family{
	About:    "remove a running member from the cluster, kill it, and add a new one with an empty disk",
	Explicit: true,
}, fault.ActionKind{
	About: "remove a running member, kill it, and add it again", Maintenance: true,
}, (*fault.Injection).ReplaceRunning)

// replacement completes a family whose one action has the family's name, and replaces a member.
func replacement(
	name string, f Family, kind fault.ActionKind, do func(*fault.Injection, context.Context, string) error,
) Family {
	kind.Needs = []capability.Name{capability.NodeKill, capability.NodeWipe, capability.NodeRelaunch}
	kind.Asks = []capability.Name{capability.ReplaceMember}
	f.Selectors = singleNode
	f.Deeds = fault.ActionKinds{name: nodeAction(kind, func(nodes []string, _ noSettings) (history.Impact, error) {
		return history.Impact{Down: nodes}, exactlyOne(nodes)
	}, func(ctx context.Context, in *fault.Injection, nodes []string, _ noSettings) error {
		return do(in, ctx, nodes[0])
	})}
	return newFamily(f, func(r *rand.Rand, v fault.View, _, sel string) *fault.Fault {
		sel = random.Or(r, sel, singleNode)
		// Some other member must still run the original version.
		hit := slices.DeleteFunc(running(r, v, sel), func(n string) bool {
			return len(selector.Without(v.Nodes, slices.Concat(v.OfOther, []string{n}))) == 0
		})
		// The remaining members need a quorum to remove this one, so only one is replaced at a time.
		if len(v.Nodes) < 3 || len(v.Out) > 0 || len(hit) == 0 {
			return nil
		}
		return nodeFault(name, "", sel, hit[:1], name, nil)
	})
}
