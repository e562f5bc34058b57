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
	// Claimed is To, unless another node won a later term first. It is then that moment, or the last one at which this
	// node said that it led. Between Claimed and To, nothing is known of it.
	Claimed time.Duration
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
			r := &all[i]
			if o.leads && o.term == r.Term {
				r.Claimed = max(r.Claimed, o.at)
			}
			outdated := o.step && o.term > 0 && o.term < r.Term
			repeated := o.leads && (o.term <= r.Term || o.vague)
			if outdated || repeated {
				continue
			}
			r.To = o.at
			r.Claimed = min(r.Claimed, o.at)
			delete(current, o.node)
		}
		if !o.leads || o.vague {
			continue
		}

		next := Reign{Node: o.node, Term: o.term, From: o.at, To: history.Never, Claimed: history.Never}
		for _, i := range current {
			if all[i].Term < o.term {
				all[i].Claimed = min(all[i].Claimed, o.at)
			} else if all[i].Term > o.term {
				next.Claimed = o.at
			}
		}
		current[o.node] = len(all)
		all = append(all, next)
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
	// vague says that it starts no reign. step says that it is a line of the log, which may be read late.
	vague, step bool
}

// observations returns the claims, statuses, steps down, exits and kills of a history in the order of time.
func observations(notes *history.Notes) (all []observation) {
	for _, c := range notes.Claims {
		all = append(all, observation{index: c.Index, at: c.At, node: c.Node, term: c.What.Term, leads: true})
	}
	for _, s := range notes.Statuses {
		// A vague status may have the wrong term. It starts a reign only if the history has no claims.
		all = append(all, observation{
			index: s.Index, at: s.At, node: s.Node, term: s.What.Term, leads: s.What.Role == "leader",
			vague: s.What.Vague && len(notes.Claims) > 0,
		})
	}
	for _, t := range notes.LoggedSteps {
		if t.What.What == history.StepFollower {
			all = append(all, observation{index: t.Index, at: t.At, node: t.Node, term: t.What.Term, step: true})
		}
	}
	for _, e := range notes.Exits {
		all = append(all, observation{index: e.Index, at: e.At, node: e.Node})
	}
	for _, f := range notes.Faults {
		for _, n := range f.Impact.Killed {
			all = append(all, observation{index: f.Index, at: f.Since(), node: n})
		}
	}
	slices.SortFunc(all, func(a, b observation) int { return cmp.Or(cmp.Compare(a.at, b.at), a.index-b.index) })
	return all
}
