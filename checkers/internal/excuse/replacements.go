package excuse

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// RequestedRemoval reports whether a fault has asked the cluster to remove a member, whatever the answer was.
func RequestedRemoval(f history.Fault) bool {
	var seen struct {
		Removal string `json:"removal"`
	}
	return json.Unmarshal(f.Evidence, &seen) == nil && seen.Removal != ""
}

// Erasure returns the window in which a fault erases the disk of a node. If the heal of a replacement gives up before
// the member is removed, the harness goes on with it later. The window then lasts until the node is a member again.
func (l *Ledger) Erasure(f history.Fault, node string) Window {
	w := windowOf(f, node)
	removed, ok := l.Removed(Window{Node: node, From: f.Began, To: history.Never})
	if !ok || removed <= f.Healed || !RequestedRemoval(f) {
		return w
	}

	w.To = history.Never
	for _, m := range l.notes.Memberships {
		if m.At > removed && slices.Contains(m.What.Nodes, node) {
			w.To = min(w.To, m.At)
		}
	}
	return w
}

// erasures returns every [Ledger.Erasure] of the faults that may have done something.
func (l *Ledger) erasures() (all []Window) {
	for _, f := range l.notes.Faults {
		for _, node := range f.Impact.Erased {
			if !f.Nothing {
				all = append(all, l.Erasure(f, node))
			}
		}
	}
	return all
}

// Removed returns the time within a window at which its node was recorded as no member.
func (l *Ledger) Removed(w Window) (at time.Duration, ok bool) {
	for _, m := range l.notes.Memberships {
		if w.overlaps(m.At, m.At) && !slices.Contains(m.What.Nodes, w.Node) {
			return m.At, true
		}
	}
	return 0, false
}

// replaced reports whether a fault that erased a disk made its node a new member, whose empty disk is intact.
func (l *Ledger) replaced(w Window) bool {
	_, removed := l.Removed(w)
	return removed
}

// unseenRemovals covers the time from each removal for which the answer to the request is the only evidence.
func unseenRemovals(l *Ledger) (all []Window) {
	for _, f := range l.notes.Faults {
		var seen struct {
			TrustsAnswer bool `json:"trusts_answer"`
		}
		if json.Unmarshal(f.Evidence, &seen) != nil || !seen.TrustsAnswer {
			continue
		}
		for _, node := range f.Impact.Erased {
			if at, ok := l.Removed(Window{Node: node, From: f.Began, To: history.Never}); ok {
				cause := "sunder had erased the disk of " + prose.Quote(node) + ", whose removal was only acknowledged, so " +
					"it may still have been a voter: repeat the run without replacements, as with --nemesis mix"
				all = append(all, Window{AnyNode, at, l.calmRejoin(f, node), cause})
			}
		}
	}
	return all
}

// calmRejoin returns when a replaced node first served a call, or [history.Never] if another fault came before that.
// Until then, the other members were connected and kept their disks, so the cluster never needed what the node lost.
func (l *Ledger) calmRejoin(replacement history.Fault, node string) time.Duration {
	served := history.Never
	for c := range l.calls {
		if c.Node() == node && c.Kind() == history.OK && c.Begin() >= replacement.Healed {
			served = c.End()
			break
		}
	}

	disturbs := func(f history.Fault) bool {
		return f.Index != replacement.Index && !f.Nothing && f.Began <= served && f.Healed >= replacement.Began
	}
	if slices.ContainsFunc(l.notes.Faults, disturbs) {
		return history.Never
	}
	return served
}
