package page

import (
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports/internal/impact"
)

// inForce reports whether a fault is in force at a moment.
func inForce(f history.Fault, at time.Duration) bool {
	return f.Since() != history.Never && f.Since() <= at && at < f.Healed
}

// nodeAt is how a node was at a moment, as far as it is known.
type nodeAt struct {
	Name string
	// Role is what it held itself for: "leads term 5"; empty if nobody knows.
	Role string
	// Trouble is what was wrong with it: "paused", "cut off from n2 n3"; empty if nothing was.
	Trouble string
}

// clusterAt returns how all nodes were at a moment.
func (p *Page) clusterAt(h *history.History, at time.Duration) (all []nodeAt) {
	for _, name := range p.leaders.nodes {
		n := nodeAt{Name: name, Role: roleAt(h.Notes(), p.leaders, name, at)}
		var troubles []string
		for _, f := range p.faults {
			if !inForce(f, at) {
				continue
			}
			if slices.Contains(f.Took.Down, name) {
				troubles = append(troubles, impact.State(f.Took, name))
			}
			if others := impact.Peers(f.Took.Cut, name); len(others) > 0 {
				troubles = append(troubles, "cut off from "+strings.Join(others, " "))
			}
			if slices.Contains(f.Took.Disk, name) {
				troubles = append(troubles, "its disk is bad")
			}
			if slices.Contains(f.Took.Clock, name) {
				troubles = append(troubles, "its clock is wrong")
			}
		}
		slices.Sort(troubles)
		n.Trouble = strings.Join(slices.Compact(troubles), ", ")
		all = append(all, n)
	}
	return all
}

// roleAt says what a node held itself for.
func roleAt(notes *history.Notes, l leaders, node string, at time.Duration) string {
	for _, r := range l.reigns {
		if r.node == node && r.from <= at && at < r.to {
			return r.words()
		}
	}
	role := ""
	for _, s := range notes.Statuses {
		if s.At > at {
			break
		}
		if s.Node == node && s.What.Role != "leader" {
			role = s.What.Role + ", term " + number(s.What.Term)
		}
	}
	return role
}
