package liveness

import (
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// A healthyPeriod is a time under load in which the same majority of the members must serve.
type healthyPeriod struct {
	interval
	// survivors are free of faults, and reach each other. The other members are out: down, or cut off from all of them.
	survivors, out []string
}

// healthyPeriods returns the healthy periods of a run, in order. None overlaps an injection, a heal, an operation or a
// fault whose effect is unknown.
func healthyPeriods(h *history.History) (all []healthyPeriod) {
	notes := h.Notes()
	exits := exitPeriodsOf(h)
	var active []history.Fault
	faults := notes.Faults
	changes := changeTimes(h, exits)
	for i := 0; i+1 < len(changes); i++ {
		from, to := changes[i], changes[i+1]
		for ; len(faults) > 0 && faults[0].Began <= from; faults = faults[1:] {
			active = append(active, faults[0])
		}
		active = slices.DeleteFunc(active, func(f history.Fault) bool { return f.Healed <= from })

		impact, known := steadyImpact(active, from)
		for _, a := range exits {
			if a.from <= from && from < a.to {
				impact.Down = append(impact.Down, a.node)
			}
		}
		members := notes.MembersAt(from)
		survivors := impact.Survivors(members)
		out := slices.DeleteFunc(slices.Clone(members), func(m string) bool { return slices.Contains(survivors, m) })

		switch last := len(all) - 1; {
		case !known || survivors == nil:
		case last >= 0 && all[last].to == from && slices.Equal(all[last].survivors, survivors):
			all[last].to = to
		default:
			all = append(all, healthyPeriod{interval{from, to}, survivors, out})
		}
	}
	return all
}

// changeTimes returns the sorted times at which a healthy period can begin or end.
func changeTimes(h *history.History, exits []exitPeriod) []time.Duration {
	notes := h.Notes()
	load, _ := notes.Phase(history.PhaseLoad)
	end := h.End()
	if recovering, ok := notes.Phase(history.PhaseRecover); ok {
		end = recovering.From
	}
	times := []time.Duration{load.From, end}
	for _, f := range notes.Faults {
		times = append(times, f.Began, f.InForce, f.Healing, f.Healed)
	}
	for _, a := range exits {
		times = append(times, a.from, a.to)
	}
	for _, m := range notes.Memberships {
		times = append(times, m.At)
	}
	times = slices.DeleteFunc(times, func(t time.Duration) bool { return t < load.From || t > end })
	slices.Sort(times)
	return slices.Compact(times)
}

// steadyImpact adds up the impact of the faults that are active at some time. It reports false unless each of them is
// certainly in effect, and takes a node down or cuts a link.
func steadyImpact(active []history.Fault, at time.Duration) (sum history.Impact, known bool) {
	for _, f := range active {
		inEffect := f.Confirmed && f.InForce <= at && at < f.Healing
		if !inEffect || len(f.Took.Down)+len(f.Took.Cut) == 0 {
			return sum, false
		}
		sum = sum.And(f.Took)
	}
	return sum, true
}

// An exitPeriod is the time after an exit in which a node may not have run.
type exitPeriod struct {
	interval
	node string
}

// exitPeriodsOf returns a period for each exit. The history does not show when the node was started again, so
// the period lasts until the node has served a call or is probed.
func exitPeriodsOf(h *history.History) (all []exitPeriod) {
	notes := h.Notes()
	for _, e := range notes.Exits {
		a := exitPeriod{interval{e.At, history.Never}, e.Node}
		for _, p := range notes.Probes {
			if began := p.At - p.What.Took; began > e.At && slices.Contains(p.What.Members, e.Node) {
				a.to = min(a.to, began)
			}
		}
		all = append(all, a)
	}
	if len(all) == 0 {
		return nil
	}
	for c := range h.Calls() {
		for i, a := range all {
			if c.Kind() == history.OK && c.Begin() > a.from && c.End() < a.to && c.Node() == a.node {
				all[i].to = c.End()
			}
		}
	}
	return all
}
