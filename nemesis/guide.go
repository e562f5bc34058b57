package nemesis

import (
	"context"
	"encoding/json"
	"maps"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/nemesis/internal/trap"
)

// Continue returns families with which the scheduler "search" prefers what earlier runs have tried least. The counts
// should come from [Tried.RecordInside]. It replaces the family "freeze", so call it before [Families.StallAtRare] and
// [Families.Prefer].
func (all Families) Continue(tried Tried) Families {
	continued := maps.Clone(all)
	if _, ok := all["freeze"]; ok {
		continued["freeze"] = newFreeze(trap.Guide{Counts: tried.counts()})
	}
	return continued
}

// StallAtRare returns families with which the scheduler "search" stalls goroutines at the blocks that earlier runs have
// seldom passed. The argument passes counts how often each block ran, by [failpoint.Block.Name]. The argument changed
// maps a [failpoint.Block].File to its changed lines, whose blocks are stalled first.
func (all Families) StallAtRare(passes map[string]uint64, changed map[string][]int) Families {
	family, ok := all["freeze"]
	if !ok {
		return all
	}
	family.Deeds = maps.Clone(family.Deeds)
	family.Deeds[trap.StallAction] = newFreeze(trap.Guide{Passes: passes, Changed: changed}).Deeds[trap.StallAction]
	all = maps.Clone(all)
	all["freeze"] = family
	return all
}

// Prefer returns families in which half of the faults at failpoints try some of the given failpoints first, such as the
// ones in the files that a change touches. The other half are left alone, because a change can break code far from it.
func (all Families) Prefer(failpoints []string) Families {
	if len(failpoints) == 0 {
		return all
	}
	list, _ := json.Marshal(failpoints) // strings always marshal
	preferring := maps.Clone(all)
	for _, name := range []string{"failpoint", "failpoint-power", "freeze"} {
		family, ok := all[name]
		if !ok {
			continue
		}
		family.Deeds = maps.Clone(family.Deeds)
		for action, kind := range family.Deeds {
			family.Deeds[action] = withSetting(kind, "prefer", list)
		}
		preferring[name] = family
	}
	return preferring
}

// withSetting returns a kind whose actions have a default for one setting. The history does not record it.
func withSetting(kind fault.ActionKind, name string, value json.RawMessage) fault.ActionKind {
	do := kind.Do
	kind.Do = func(ctx context.Context, in *fault.Injection, a fault.Action) error {
		own, err := fault.Settings[map[string]json.RawMessage](a)
		if err != nil {
			return err
		}
		settings := map[string]json.RawMessage{name: value}
		maps.Copy(settings, own)
		if a.With, err = json.Marshal(settings); err != nil {
			return err
		}
		return do(ctx, in, a)
	}
	return kind
}
