package page

import (
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports/internal/impact"
)

// inForce reports whether a fault is active at the given time.
func inForce(f history.Fault, at time.Duration) bool {
	return f.Since() != history.Never && f.Since() <= at && at < f.Healed
}

// nodeAt is the known state of a node at some time.
type nodeAt struct {
	Name string
	// Role is the role that the node reported, such as "leads term 5"; empty if unknown.
	Role string
	// Trouble lists the faults that affected it, such as "paused" or "cut off from n2 n3".
	Trouble string
}

// clusterAt returns the state of every node at the given time.
func (p *Page) clusterAt(h *history.History, at time.Duration) (all []nodeAt) {
	for _, name := range p.leaders.nodes {
		n := nodeAt{Name: name, Role: roleAt(h.Notes(), p.leaders, name, at)}
		var troubles []string
		for _, f := range p.faults {
			if !inForce(f, at) {
				continue
			}
			if slices.Contains(f.Impact.Down, name) {
				troubles = append(troubles, impact.State(f.Impact, name))
			}
			if others := impact.Peers(f.Impact.Cut, name); len(others) > 0 {
				troubles = append(troubles, "cut off from "+strings.Join(others, " "))
			}
			if slices.Contains(f.Impact.Disk, name) {
				troubles = append(troubles, "disk fault")
			}
			if slices.Contains(f.Impact.Clock, name) {
				troubles = append(troubles, "clock fault")
			}
		}
		slices.Sort(troubles)
		n.Trouble = strings.Join(slices.Compact(troubles), ", ")
		all = append(all, n)
	}
	return all
}

// roleAt returns the role that a node last reported before the given time.
func roleAt(notes *history.Notes, l leaders, node string, at time.Duration) string {
	for _, r := range l.reigns {
		if r.Covers(node, at) {
			return r.Label()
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
