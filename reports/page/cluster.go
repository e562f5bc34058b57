package page

import (
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// states are what nodes are in that a fault took down, by its family. Others are "killed" if the evidence says so, and
// else "down".
var states = map[string]string{
	"kill": "killed", "power": "without power", "lost-names": "without power", "failpoint-power": "without power",
	"bitrot": "killed", "version": "killed", "replace": "replaced",
	"pause": "paused", "unplug": "unplugged",
}

// outlived are the states of a node in which its process, as far as is known, still exists and keeps what it knows.
var outlived = []string{"paused", "unplugged", "down"}

// stateOf is what nodes are in that a fault took down.
func stateOf(f history.Fault) string {
	family, _, _ := strings.Cut(f.F, ":")
	family, _, _ = strings.Cut(family, "@")
	if s := states[family]; s != "" {
		return s
	}
	var seen map[string]json.RawMessage
	if json.Unmarshal(f.Evidence, &seen) == nil && seen["killed"] != nil {
		return "killed"
	}
	return "down"
}

// inForce reports whether a fault is in force at a moment.
func inForce(f history.Fault, at time.Duration) bool {
	return f.Since() != history.Never && f.Since() <= at && at < f.Healed
}

// lost returns the nodes that a node cannot talk with while a fault is in force, one way or both.
func lost(f history.Fault, node string) (others []string) {
	for _, l := range f.Took.Cut {
		other := l.From
		if other == node {
			other = l.To
		}
		if (l.From == node || l.To == node) && !slices.Contains(others, other) {
			others = append(others, other)
		}
	}
	slices.Sort(others)
	return others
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
				troubles = append(troubles, stateOf(f))
			}
			if others := lost(f, name); len(others) > 0 {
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
