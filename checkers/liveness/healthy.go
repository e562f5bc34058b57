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
	downs := downPeriodsOf(h)
	var active []history.Fault
	faults := notes.Faults
	changes := changeTimes(h, downs)
	for i := 0; i+1 < len(changes); i++ {
		from, to := changes[i], changes[i+1]
		for ; len(faults) > 0 && faults[0].Began <= from; faults = faults[1:] {
			active = append(active, faults[0])
		}
		active = slices.DeleteFunc(active, func(f history.Fault) bool { return f.Healed <= from })

		impact, known := steadyImpact(active, from)
		members := notes.MembersAt(from)
		// A node that may be down may also be running, so the faults alone must leave it healthy or keep it away.
		survivors := slices.DeleteFunc(impact.Survivors(members), func(node string) bool {
			return slices.ContainsFunc(downs, func(a downPeriod) bool {
				return a.node == node && a.from <= from && from < a.to
			})
		})
		out := slices.DeleteFunc(slices.Clone(members), func(m string) bool { return slices.Contains(survivors, m) })

		switch last := len(all) - 1; {
		case !known || 2*len(survivors) <= len(members):
		case last >= 0 && all[last].to == from && slices.Equal(all[last].survivors, survivors):
			all[last].to = to
		default:
			all = append(all, healthyPeriod{interval{from, to}, survivors, out})
		}
	}
	return all
}

// changeTimes returns the sorted times at which a healthy period can begin or end.
func changeTimes(h *history.History, downs []downPeriod) []time.Duration {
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
	for _, a := range downs {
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
		if !inEffect || len(f.Impact.Down)+len(f.Impact.Cut) == 0 {
			return sum, false
		}
		sum = sum.And(f.Impact)
	}
	return sum, true
}

// A downPeriod is a time in which a node may not have run, even if no fault kept it down.
type downPeriod struct {
	interval
	node string
}

// downPeriodsOf returns a period for each exit, and for each erased disk: a member that is being replaced stays down
// after the heal if the others have not agreed to its removal. The history does not show when a node was started again,
// so a period lasts until the node has rejoined, is probed or has served a call.
func downPeriodsOf(h *history.History) (all []downPeriod) {
	notes := h.Notes()
	for _, e := range notes.Exits {
		all = append(all, downPeriod{interval{e.At, history.Never}, e.Node})
	}
	for _, f := range notes.Faults {
		for _, node := range f.Impact.Erased {
			if !f.Nothing {
				all = append(all, downPeriod{interval{f.InForce, rejoined(notes, node, f.Began)}, node})
			}
		}
	}
	for i, a := range all {
		for _, p := range notes.Probes {
			if began := p.At - p.What.Elapsed; began > a.from && slices.Contains(p.What.Members, a.node) {
				all[i].to = min(all[i].to, began)
			}
		}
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

// rejoined returns when a node that was removed after some time became a member again, or [history.Never].
func rejoined(notes *history.Notes, node string, after time.Duration) time.Duration {
	removed := false
	for _, m := range notes.Memberships {
		switch member := slices.Contains(m.What.Nodes, node); {
		case m.At < after:
		case !member:
			removed = true
		case removed:
			return m.At
		}
	}
	return history.Never
}
