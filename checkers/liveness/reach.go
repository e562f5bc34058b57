package liveness

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

type interval struct{ from, to time.Duration }

func (i interval) length() time.Duration { return i.to - i.from }

// reachable returns the parts of a span in which the faults left a quorum reachable. That requires a running member
// whose two-way links connect it to a majority, itself included. A link that loses packets counts as cut, because it is
// not known how much gets through.
func reachable(notes *history.Notes, span interval) []interval {
	return periodsWith(notes, span, func(t history.Impact, at time.Duration) bool {
		t.Cut = slices.Concat(t.Cut, t.Lossy)
		return t.Served(notes.MembersAt(at))
	})
}

// periodsWith returns the parts of a span in which the combined impact of the active faults meets a condition.
func periodsWith(notes *history.Notes, span interval, holds func(t history.Impact, at time.Duration) bool) []interval {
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
	for _, m := range slices.Concat(notes.Memberships, notes.Voters) {
		add(m.At)
	}
	slices.Sort(times)
	times = slices.Compact(times)

	var parts []interval
	var active []*history.Fault
	begun := 0
	for i := 1; i < len(times); i++ {
		part := interval{times[i-1], times[i]}
		for ; begun < len(notes.Faults) && notes.Faults[begun].Began < part.to; begun++ {
			active = append(active, &notes.Faults[begun])
		}
		active = slices.DeleteFunc(active, func(f *history.Fault) bool { return f.Healed <= part.from })
		var all history.Impact
		for _, f := range active {
			all = all.And(f.Impact)
		}
		if holds(all, part.from) {
			parts = append(parts, part)
		}
	}
	return merged(parts)
}

// votersAt returns the members of which a quorum needs a majority. A cluster may take a vote away by itself.
func votersAt(notes *history.Notes, at time.Duration) []string {
	for _, change := range slices.Backward(notes.Voters) {
		if change.At <= at {
			return change.What.Nodes
		}
	}
	return notes.MembersAt(at)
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

// clipped returns the parts of some sorted, disjoint intervals that lie in a span.
func clipped(parts []interval, span interval) (inside []interval) {
	first := sort.Search(len(parts), func(i int) bool { return parts[i].to > span.from })
	for _, p := range parts[first:] {
		if p.from >= span.to || span.to <= span.from {
			break
		}
		inside = append(inside, interval{max(p.from, span.from), min(p.to, span.to)})
	}
	return inside
}

// length returns the total duration of some sorted, disjoint intervals, clipped to a span.
func length(parts []interval, span interval) (sum time.Duration) {
	for _, p := range clipped(parts, span) {
		sum += p.length()
	}
	return sum
}

// without returns what is left of a span if some sorted, disjoint intervals are taken away.
func without(span interval, holes []interval) (rest []interval) {
	for _, hole := range clipped(holes, span) {
		if hole.from > span.from {
			rest = append(rest, interval{span.from, hole.from})
		}
		span.from = hole.to
	}
	if span.to > span.from {
		rest = append(rest, span)
	}
	return rest
}
