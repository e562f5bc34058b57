package nemesis

import (
	"maps"

	"github.com/sunder-dev/sunder/nemesis/internal/trap"
)

// Continue returns families with which the scheduler "search" prefers what earlier runs have tried least. The counts
// should come from [Tried.RecordInside].
func (all Families) Continue(tried Tried) Families {
	counts := tried.counts()
	return all.guided(func(g *trap.Guide) { g.Counts = counts })
}

// StallAtRare returns families with which the scheduler "search" stalls goroutines at the blocks that earlier runs have
// seldom passed. Passes has their counts by [failpoint.Block.Name]. Changed has lines by [failpoint.Block].File, and
// their blocks are stalled first.
func (all Families) StallAtRare(passes map[string]uint64, changed map[string][]int) Families {
	return all.guided(func(g *trap.Guide) {
		g.Passes = passes
		g.ChangedLines = changed
	})
}

// Prefer returns families of which half of the faults at failpoints first wait for some of these, such as the ones in
// the files that a change touches. The other half are left alone, because a change can break code far from it.
func (all Families) Prefer(failpoints []string) Families {
	return all.guided(func(g *trap.Guide) { g.ChangedPoints = failpoints })
}

// guided returns a copy in which the built-in actions that set traps follow a changed guide.
func (all Families) guided(change func(*trap.Guide)) Families {
	all = maps.Clone(all)
	builders := map[string]func(trap.Guide) Family{
		"failpoint": newFailpoints, "failpoint-power": newFailpointPower, "freeze": newFreeze,
	}
	for name, build := range builders {
		family := all[name]
		if family.hints.Guide == nil { // it is missing, or the user's own
			continue
		}
		guide := *family.hints.Guide
		change(&guide)
		family.hints.Guide = &guide
		family.Deeds = maps.Clone(family.Deeds)
		maps.Copy(family.Deeds, build(guide).Deeds)
		all[name] = family
	}
	return all
}
