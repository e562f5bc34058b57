package reports

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/checkers/liveness"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/reports/internal/impact"
	"github.com/sunder-dev/sunder/reports/internal/leadership"
)

// A Partition is a fault that cut links between members, with what happened on each of its sides.
type Partition struct {
	Fault    string
	From, To time.Duration
	// Sides has the smallest side first.
	Sides []Side
	// Recovery is the time from the heal until all sides served again, or until the next fault or the end of the load.
	Recovery time.Duration
}

// A Side is a set of members that reach the same members. Its other fields are statements for people.
type Side struct {
	Nodes                               []string
	Leader, Writes, ServedAgain, Voters string
}

// maxPartitions bounds the partitions that are described, which keeps a page small however long the run was.
const maxPartitions = 200

// Partitions describes the first confirmed partitions of a run. It leaves out those that were too short for an outage.
func Partitions(h *history.History, service *liveness.Service) (all []Partition) {
	notes := h.Notes()
	d := sideDescriber{notes: notes, service: service, reigns: leadership.Reigns(notes), removals: impact.Removals(notes)}
	for _, f := range notes.Faults {
		d.fault, d.end = f, min(f.Healing, h.End())
		sides := sidesOf(f.Impact.Cut, notes.MembersAt(f.Began))
		if !f.Confirmed || len(sides) < 2 || d.end-f.InForce < 2*liveness.MinOutage {
			continue
		}
		served, _ := service.ServedAgain(f, service.Members()...)
		p := Partition{Fault: f.F, From: f.Began, To: d.end, Recovery: served - f.Healed}
		for _, nodes := range sides {
			p.Sides = append(p.Sides, Side{nodes, d.leader(nodes), d.writes(nodes), d.servedAgain(nodes), d.voters(nodes)})
		}
		if all = append(all, p); len(all) == maxPartitions {
			break
		}
	}
	return all
}

// sidesOf groups members by the links that they have lost. The members of a side reach each other.
func sidesOf(cut []history.Link, members []string) (sides [][]string) {
	isCut := func(from, to string) bool { return slices.Contains(cut, history.Link{From: from, To: to}) }
	alike := func(a, b string) bool {
		return !slices.ContainsFunc(members, func(other string) bool {
			return isCut(a, other) != isCut(b, other) || isCut(other, a) != isCut(other, b)
		})
	}
	for _, member := range members {
		if i := slices.IndexFunc(sides, func(side []string) bool { return alike(side[0], member) }); i >= 0 {
			sides[i] = append(sides[i], member)
		} else {
			sides = append(sides, []string{member})
		}
	}
	slices.SortStableFunc(sides, func(a, b []string) int { return len(a) - len(b) })
	return sides
}

// sideDescriber describes the sides of one fault, which was active until end.
type sideDescriber struct {
	notes    *history.Notes
	service  *liveness.Service
	reigns   []leadership.Reign
	removals []impact.Removal
	fault    history.Fault
	end      time.Duration
}

// between formats the time between two events.
func between(from, to time.Duration) string { return liveness.Outage{Length: to - from}.Duration() }

func (d sideDescriber) leader(nodes []string) string {
	var steps []string
	began := d.fault.Began
	for _, r := range d.reigns {
		if !slices.Contains(nodes, r.Node) || r.Claimed <= began || r.From >= d.end {
			continue
		}
		switch {
		case r.From > began:
			steps = append(steps, fmt.Sprintf("%s was elected after %s", r.Node, between(began, r.From)))
		case r.To < d.end:
			steps = append(steps, fmt.Sprintf("%s stopped leading after %s", r.Node, between(began, r.To)))
		case r.Claimed < d.end:
			steps = append(steps, r.Node+" was replaced, but not seen to step down")
		default:
			steps = append(steps, r.Node+" led throughout")
		}
	}
	switch {
	case len(d.reigns) == 0:
		return "leader not known"
	case len(steps) == 0:
		return "no leader"
	case len(steps) > 3:
		return fmt.Sprintf("%s; %d more terms followed", steps[0], len(steps)-1)
	}
	return strings.Join(steps, ", then ")
}

// acknowledged counts the writes that a side acknowledged in a period, and returns the time of the first.
func (d sideDescriber) acknowledged(nodes []string, from, to time.Duration) (n int, first time.Duration) {
	first = history.Never
	for _, node := range nodes {
		writes := d.service.Writes(node)
		i, _ := slices.BinarySearch(writes, from)
		j, _ := slices.BinarySearch(writes, to)
		if i < j {
			n += j - i
			first = min(first, writes[i])
		}
	}
	return n, first
}

func (d sideDescriber) writes(nodes []string) string {
	// A write that was committed just before the cut is still acknowledged.
	from := d.fault.InForce + liveness.MinOutage
	switch n, first := d.acknowledged(nodes, from, d.end); {
	case n == 0 && !d.service.Tried(nodes, from, d.end):
		return "no client tried to write"
	case n == 0:
		return "took no writes"
	case first-from > liveness.MinOutage:
		return fmt.Sprintf("took %s, the first after %s", prose.Count(n, "write"), between(d.fault.Began, first))
	default:
		return "took " + prose.Count(n, "write")
	}
}

func (d sideDescriber) servedAgain(nodes []string) string {
	healed := d.fault.Healed
	switch served, ok := d.service.ServedAgain(d.fault, nodes...); {
	case healed == history.Never:
		return "never healed"
	case !ok:
		return fmt.Sprintf("did not serve again in the %s until the next fault or the end", between(healed, served))
	case !d.service.Tried(nodes, healed, healed+time.Second):
		return "no client tried to write at the heal"
	case served-healed < liveness.MinOutage:
		return "served at the heal"
	default:
		return fmt.Sprintf("served again %s after the heal", between(healed, served))
	}
}

func (d sideDescriber) voters(nodes []string) string {
	var changes []string
	for _, r := range d.removals {
		if !slices.Contains(nodes, r.Node) || r.From < d.fault.Began || r.From > d.service.Settled(d.fault) {
			continue
		}
		until := "the end of the run"
		switch {
		case r.To <= d.fault.Healed:
			until = between(r.From, r.To) + " later"
		case r.To != history.Never:
			until = between(d.fault.Healed, r.To) + " after the heal"
		}
		after := between(d.fault.Began, r.From)
		changes = append(changes, fmt.Sprintf("%s lost its vote after %s, until %s", r.Node, after, until))
	}
	switch {
	case len(changes) > 0:
		return strings.Join(changes, "; ")
	case len(d.notes.Voters) == 0:
		return "no change of voters seen"
	}
	return "voters unchanged"
}
