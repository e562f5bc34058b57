// Package leadership derives from a history which node led when, so that the sentences and pictures of a report agree.
// It serves explanations only: checkers use the raw claims and statuses as evidence.
package leadership

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// Reign is a period during which a node believed itself to be the leader of a term.
type Reign struct {
	Node     string
	Term     uint64
	From, To time.Duration // To is history.Never if it never ended
}

// Label returns "leads term 5", or "leads" for systems without terms.
func (r Reign) Label() string {
	if r.Term == 0 {
		return "leads"
	}
	return fmt.Sprintf("leads term %d", r.Term)
}

// Covers reports whether this is a reign of the node that includes the given time.
func (r Reign) Covers(node string, at time.Duration) bool {
	return r.Node == node && r.From <= at && at < r.To
}

// Reigns returns all reigns, ordered by their start. A reign lasts until its node is known to have another role.
func Reigns(notes *history.Notes) []Reign {
	var all []Reign
	current := make(map[string]int) // node -> index of its open reign
	for _, o := range observations(notes) {
		if i, open := current[o.node]; open {
			if o.leads && all[i].Term >= o.term {
				continue // a repeated or outdated report
			}
			all[i].To = o.at
			delete(current, o.node)
		}
		if o.leads {
			current[o.node] = len(all)
			all = append(all, Reign{o.node, o.term, o.at, history.Never})
		}
	}
	return all
}

// observation says that a node was, or was not, the leader.
type observation struct {
	index int
	at    time.Duration
	node  string
	term  uint64
	leads bool
}

// observations returns the claims, statuses, exits and kills of a history in the order of time.
func observations(notes *history.Notes) (all []observation) {
	for _, c := range notes.Claims {
		all = append(all, observation{c.Index, c.At, c.Node, c.What.Term, true})
	}
	for _, s := range notes.Statuses {
		// A vague status may have the wrong term. It starts a reign only if the history has no claims.
		if leads := s.What.Role == "leader"; !leads || !s.What.Vague || len(notes.Claims) == 0 {
			all = append(all, observation{s.Index, s.At, s.Node, s.What.Term, leads})
		}
	}
	for _, e := range notes.Exits {
		all = append(all, observation{index: e.Index, at: e.At, node: e.Node})
	}
	for _, f := range notes.Faults {
		for _, n := range f.Took.Killed {
			all = append(all, observation{index: f.Index, at: f.Since(), node: n})
		}
	}
	slices.SortFunc(all, func(a, b observation) int { return cmp.Or(cmp.Compare(a.at, b.at), a.index-b.index) })
	return all
}
