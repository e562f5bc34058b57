// Package excuse lists every reason for which a checker may let an anomaly pass, and finds the evidence for each.
//
// A [Rule] names an event that the history must show, and the node and period that the event covers. A checker never
// looks at faults or elections itself to decide that something is allowed. It asks a [Ledger], which also counts what
// was excused, so that a pass can say how much it left out.
//
// To add an excuse, declare a rule and add its two boundary cases to TestBoundaries. docs/reference/excuses.md is
// generated from the table.
package excuse

import (
	"cmp"
	"iter"
	"slices"
	"sort"
	"time"

	"github.com/sunder-dev/sunder/checkers/internal/crash"
	"github.com/sunder-dev/sunder/harness/history"
)

// Effect is what a rule makes of an anomaly.
type Effect uint8

// The effects.
const (
	// Allowed means that a correct system can show the anomaly. The item is counted, and the run may be valid.
	Allowed Effect = iota
	// Undecided means that the anomaly may not be the target's fault. The verdict is unknown.
	Undecided
	// Attributed means that the anomaly is a violation with the precondition of a known bug. The finding gets that
	// bug's signature, and passes only where the bug is tolerated.
	Attributed
)

// Rule is one excuse.
type Rule struct {
	// Name appears in results, and must not change.
	Name     string
	Effect   Effect
	Checkers []string
	// Event excuses Anomaly at Node for Period, for the reason Why.
	Event, Anomaly, Node, Period, Why string
	// Variant ends the signature of a finding that a checker attributes with the rule, and Clause ends its sentence.
	Variant, Clause string

	// windows returns the nodes and times that the rule covers in a run. It is nil if the rule depends on more than a
	// node and a time. A method of [Ledger] or a function then decides.
	windows func(*Ledger) []Window
}

// Window is a period in which a rule covers a node. It includes both ends.
type Window struct {
	Node     string // or [AnyNode]
	From, To time.Duration
	// Cause describes the event, for a rule that leaves the verdict unknown. It may have text from the target.
	Cause string
}

// AnyNode is the node of a window that covers the whole cluster, and of a question that is not about one node.
const AnyNode = ""

func (w Window) overlaps(from, to time.Duration) bool { return w.From <= to && from <= w.To }

// Ledger finds the excuses of one run, and counts the items that one checker has excused. It is not safe for concurrent
// use.
type Ledger struct {
	notes   *history.Notes
	calls   iter.Seq[history.Call]
	windows map[*Rule]map[string][]Window // by node; sorted and disjoint
	reigns  []reign                       // see [Ledger.leaders]
	retries []retry                       // see [Ledger.silentRetries]
	crashes []crash.Crash                 // see [Ledger.CauseOf]
	current map[string][]history.Call     // see [Ledger.Applied]
	changes map[string][]Window           // see [Ledger.leaseChanges]
	excused map[int]*Rule                 // by item
}

// For returns an empty ledger for a history.
func For(h *history.History) *Ledger {
	l := ForNotes(h.Notes())
	l.calls = h.Calls()
	return l
}

// ForNotes returns an empty ledger for a run without calls.
func ForNotes(notes *history.Notes) *Ledger {
	return &Ledger{
		notes: notes, calls: slices.Values([]history.Call(nil)),
		windows: map[*Rule]map[string][]Window{}, excused: map[int]*Rule{},
	}
}

// Find returns the first window of a rule that covers a node at some time from from to to.
func (l *Ledger) Find(r *Rule, node string, from, to time.Duration) (first Window, found bool) {
	for _, name := range [...]string{node, AnyNode} {
		if rest := l.since(r, name, from); len(rest) > 0 && rest[0].From <= to && (!found || rest[0].From < first.From) {
			first, found = rest[0], true
		}
	}
	return first, found
}

// Covers reports whether a rule covers a node at some time from from to to. It counts nothing.
func (l *Ledger) Covers(r *Rule, node string, from, to time.Duration) bool {
	_, ok := l.Find(r, node, from, to)
	return ok
}

// Cause describes the first event for which one of the rules covers a node at any time, or returns "".
func (l *Ledger) Cause(node string, rules ...*Rule) string {
	for _, r := range rules {
		if w, ok := l.Find(r, node, 0, history.Never); ok {
			return w.Cause
		}
	}
	return ""
}

// Excuses reports whether one of the rules covers a node at some time from from to to, and if so counts the item.
func (l *Ledger) Excuses(item int, node string, from, to time.Duration, rules ...*Rule) bool {
	for _, r := range rules {
		if l.Covers(r, node, from, to) {
			return l.countIf(true, r, item)
		}
	}
	return false
}

// Count counts an item, which is usually the index of an event, as excused. Each item counts once, for its first rule.
func (l *Ledger) Count(r *Rule, item int) { l.excused[item] = cmp.Or(l.excused[item], r) }

func (l *Ledger) countIf(excused bool, r *Rule, item int) bool {
	if excused {
		l.Count(r, item)
	}
	return excused
}

// Take returns the number of excused items by the name of their rule, or nil if there are none, and starts a new count.
func (l *Ledger) Take() map[string]int {
	if len(l.excused) == 0 {
		return nil
	}
	counts := map[string]int{}
	for _, r := range l.excused {
		counts[r.Name]++
	}
	clear(l.excused)
	return counts
}

// Uncovered returns for how much of the time from from to to a rule covers none of the nodes.
func (l *Ledger) Uncovered(r *Rule, from, to time.Duration, nodes ...string) time.Duration {
	var covered []Window
	for _, node := range append(slices.Clip(nodes), AnyNode) {
		for _, w := range l.since(r, node, from) {
			if w.From > to {
				break
			}
			covered = append(covered, Window{From: max(w.From, from), To: min(w.To, to)})
		}
	}
	free := to - from
	for _, w := range merged(covered) {
		free -= w.To - w.From
	}
	return max(0, free)
}

// since returns the windows of a rule and a node that have not ended before a time.
func (l *Ledger) since(r *Rule, node string, at time.Duration) []Window {
	byNode, ok := l.windows[r]
	if !ok {
		byNode = map[string][]Window{}
		for _, w := range r.windows(l) {
			byNode[w.Node] = append(byNode[w.Node], w)
		}
		for node, windows := range byNode {
			byNode[node] = merged(windows)
		}
		l.windows[r] = byNode
	}
	all := byNode[node]
	return all[sort.Search(len(all), func(i int) bool { return all[i].To >= at }):]
}

// merged returns the union of windows, sorted.
func merged(windows []Window) (union []Window) {
	slices.SortStableFunc(windows, func(a, b Window) int { return cmp.Compare(a.From, b.From) })
	for _, w := range windows {
		if n := len(union); n > 0 && w.From <= union[n-1].To {
			union[n-1].To = max(union[n-1].To, w.To)
		} else {
			union = append(union, w)
		}
	}
	return union
}

// after adds a duration to a time that may be [history.Never].
func after(t, d time.Duration) time.Duration { return min(t, history.Never-d) + d }
