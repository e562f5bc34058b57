package nemesis

import (
	"math/rand/v2"
	"slices"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
	"github.com/sunder-dev/sunder/nemesis/internal/scheduler"
	"github.com/sunder-dev/sunder/nemesis/internal/trap"
)

// newFreeze returns the family for one run.
//
// A freeze holds goroutines that have just been woken, while the rest of their process continues. Whatever they had
// checked before may be false when they resume, such as that their node leads. Unlike a stop at a failpoint, it lasts
// until it is healed, so other faults can take place meanwhile.
func newFreeze(g trap.Guide) Family {
	c := trap.NewChooser(g)
	return newFamily(Family{
		About:     "hold a few goroutines of a server between a wake-up and their next step, until the heal",
		Selectors: anyNodes,
		Rare:      true,
		Deeds: fault.ActionKinds{
			trap.FreezeAction: nodeAction(fault.ActionKind{
				About: "hold the next goroutines that return from a select statement, or one in the code of an operation",
				Needs: []capability.Name{capability.NodeFailpoint},
				Asks:  []capability.Name{capability.Failpoints},
			}, func(nodes []string, s trap.FreezeSettings) (history.Impact, error) { return s.Impact(nodes) }, c.Freeze),
			trap.StallAction: nodeAction(fault.ActionKind{
				About: "hold the next goroutine that enters a named or seldom passed block of the server's code",
				Needs: []capability.Name{capability.NodeFailpoint},
				Asks:  []capability.Name{capability.Failpoints},
				Waits: true,
			}, func(nodes []string, s trap.StallSettings) (history.Impact, error) { return s.Impact(nodes) }, c.Stall),
		},
		hints: scheduler.Hints{Counts: g.Counts},
	}, func(r *rand.Rand, v fault.View, _, sel string) *fault.Fault {
		if slices.Contains(v.Avoid, target.StalledGoroutines) {
			return nil
		}
		sel = random.Or(r, sel, anyNodes)
		settings := trap.FreezeSettings{Goroutines: 1 + r.IntN(trap.MaxFrozen), Seed: uint64(r.Uint32())}
		return nodeFault("freeze", "", sel, running(r, v, sel), trap.FreezeAction, settings)
	})
}
