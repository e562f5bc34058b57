package liveness

import (
	"cmp"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

type interval struct{ from, to time.Duration }

// reachable returns the parts of a span in which the faults left a quorum reachable. That requires a running member
// whose two-way links connect it to a majority, itself included. A link that loses packets counts as cut, because it is
// not known how much gets through.
func reachable(notes *history.Notes, span interval) []interval {
	times := []time.Duration{span.from, span.to}
	add := func(t time.Duration) {
		if t > span.from && t < span.to {
			times = append(times, t)
		}
	}
	for _, f := range notes.Faults {
		add(f.Began)
		add(f.Healed)
	}
	for _, m := range notes.Memberships {
		add(m.At)
	}
	slices.Sort(times)
	times = slices.Compact(times)
	var parts []interval
	for i := 1; i < len(times); i++ {
		part := interval{times[i-1], times[i]}
		if !quorate(notes.Faults, notes.MembersAt(part.from), part) {
			continue
		}
		if n := len(parts); n > 0 && parts[n-1].to == part.from {
			parts[n-1].to = part.to
		} else {
			parts = append(parts, part)
		}
	}
	return parts
}

// quorate reports whether clients can reach a quorum during a part of a run in which no fault begins or ends.
func quorate(faults []history.Fault, nodes []string, part interval) bool {
	var taken history.Impact
	for _, f := range faults {
		if f.Began >= part.to || f.Healed <= part.from {
			continue
		}
		taken.Down = append(taken.Down, f.Impact.Down...)
		taken.Stranded = append(taken.Stranded, f.Impact.Stranded...)
		taken.Stalled = append(taken.Stalled, f.Impact.Stalled...)
		taken.Frozen = append(taken.Frozen, f.Impact.Frozen...)
		taken.ReadOnly, taken.Idle = taken.ReadOnly || f.Impact.ReadOnly, taken.Idle || f.Impact.Idle
		taken.Cut = append(taken.Cut, slices.Concat(f.Impact.Cut, f.Impact.Lossy)...)
	}
	return taken.Served(nodes)
}

// merged returns the union of intervals, sorted.
func merged(parts []interval) (all []interval) {
	slices.SortFunc(parts, func(a, b interval) int { return cmp.Compare(a.from, b.from) })
	for _, p := range parts {
		if n := len(all); n > 0 && p.from <= all[n-1].to {
			all[n-1].to = max(all[n-1].to, p.to)
		} else {
			all = append(all, p)
		}
	}
	return all
}

// within reports whether a time lies in one of the sorted intervals.
func within(parts []interval, t time.Duration) bool {
	i, _ := slices.BinarySearchFunc(parts, t, func(p interval, t time.Duration) int {
		if p.to < t {
			return -1
		}
		return 1
	})
	return i < len(parts) && parts[i].from <= t
}

// length returns the total duration of intervals, clipped to a span.
func length(parts []interval, span interval) (sum time.Duration) {
	for _, p := range parts {
		if from, to := max(p.from, span.from), min(p.to, span.to); to > from {
			sum += to - from
		}
	}
	return sum
}
