package raftrules

import (
	"maps"
	"slices"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/harness/history"
)

// takeOutdated removes the observations that differ from all others only after [excuse.OutdatedSnapshot]. It returns a
// violation for each part of the state that has some.
func takeOutdated(h *history.History, seen map[logPosition][]ObservedState) (found []checking.Violation) {
	excuses := excuse.For(h)
	covered := func(s ObservedState) bool { return excuses.Covers(excuse.OutdatedSnapshot, s.Node, s.At, s.At) }
	whole := maps.Clone(seen)
	differ := map[string][]logPosition{} // by part
	for p, all := range whole {
		if p.part == "" || allEqual(all) {
			continue
		}
		if others := slices.DeleteFunc(slices.Clone(all), covered); len(others) > 0 && allEqual(others) {
			seen[p] = others
			differ[p.part] = append(differ[p.part], p)
		}
	}

	for _, part := range slices.Sorted(maps.Keys(differ)) {
		r := divergenceResult(h, whole, differ[part])
		r.Why += "; " + excuse.OutdatedSnapshot.Clause
		r.Findings[0].Variant += "-" + excuse.OutdatedSnapshot.Variant
		r.Findings[0].Precondition = excuse.OutdatedSnapshot.Precondition()
		found = append(found, checking.Violation{Result: r, Continued: true})
	}
	return found
}

func allEqual(states []ObservedState) bool {
	return !slices.ContainsFunc(states, func(s ObservedState) bool { return s.Hash != states[0].Hash })
}
