package checkers

import (
	"context"
	"fmt"
	"slices"
	"sort"
	"time"

	"github.com/sunder-dev/sunder/checkers/internal/budget"
	"github.com/sunder-dev/sunder/harness/history"
)

// modelSingle is the model of leader in which terms do not count.
const modelSingle = "single"

// single checks that at most one node leads at a time. It is for systems whose terms protect nothing, because members
// accept messages with an old term: there, a second leader is the damage. In systems such as Raft, a deposed leader
// may believe for a while that it still leads, and can do no harm.
//
// The check rests on what nodes say about themselves. Two nodes lead at once if the first says that it leads, then
// the second says so, and then the first says so again, for the same term. The answers must be far enough apart to be
// sure that they were given in this order.
type single struct{ Options }

// outages returns the moments at which each node exited, or was killed, or paused, in order.
func outages(notes *history.Notes) map[string][]stretch {
	at := periodsByNode(notes.Faults, func(f history.Fault) ([]string, stretch) {
		return f.Took.Down, stretch{f.Began, f.Began}
	})
	for _, e := range notes.Exits {
		at[e.Node] = append(at[e.Node], stretch{e.At, e.At})
	}
	for node, moments := range at {
		at[node] = merged(moments)
	}
	return at
}

// answerWithin is how long a node may take to answer about itself: what comes by so much later was asked later.
const answerWithin = 500 * time.Millisecond

// Check implements [Checker].
func (c single) Check(ctx context.Context, h *history.History) Result {
	return c.limited(ctx, h, c.check)
}

func (single) check(b *budget.Budget, h *history.History) Result {
	notes := h.Notes()
	load, loaded := notes.Phase(history.PhaseLoad)
	if !loaded && notes.Test != nil {
		return Result{Verdict: Unknown, Why: "the cluster never served: until it does, several nodes may lead"}
	}
	type reign struct{ first, last history.Said[history.Status] }
	var reigns []reign
	open := make(map[string]int) // by node: its reign that has not ended
	var leads []history.Said[history.Status]
	downs := outages(notes)
	for s := range budgeted(b, 2*noteBytes, slices.Values(notes.Statuses)) {
		i, reigning := open[s.Node]
		if reigning && overlapsAny(downs[s.Node], stretch{reigns[i].last.At + 1, s.At}) {
			reigning = false // it may have begun anew
		}
		if s.What.Role != "leader" {
			delete(open, s.Node)
			continue
		}
		if s.At < load.From {
			continue // whoever is up first may lead until the others are
		}
		leads = append(leads, s)
		if reigning && reigns[i].first.What.Term == s.What.Term {
			reigns[i].last = s
			continue
		}
		open[s.Node] = len(reigns)
		reigns = append(reigns, reign{s, s})
	}
	for _, r := range reigns {
		from := sort.Search(len(leads), func(i int) bool { return leads[i].At >= r.first.At+answerWithin })
		for _, s := range leads[from:] {
			if s.At > r.last.At-answerWithin {
				break
			}
			if s.Node == r.first.Node {
				continue
			}
			return Result{
				Verdict: Invalid, Ops: []int{r.first.Index, s.Index, r.last.Index},
				Findings: []Finding{atOnce(r.first, s, r.last)},
				Why: fmt.Sprintf("two nodes led at once: %s said at %s that it leads%s, %s said so at %s%s, and %s "+
					"still did at %s", quoted(r.first.Node), seconds(r.first.At), ofTerm(r.first.What.Term), quoted(s.Node),
					seconds(s.At), ofTerm(s.What.Term), quoted(r.first.Node), seconds(r.last.At)),
			}
		}
	}
	if len(notes.Claims) == 0 && len(reigns) == 0 {
		return Result{
			Verdict: Unknown,
			Why:     "no node ever said that it leads, so that there is nothing to check: use a longer run",
		}
	}
	return Result{Verdict: Valid, Why: fmt.Sprintf("leaders were elected %s, and no two led at once, as far as they "+
		"could be asked", times(len(Elections(notes))+1))}
}

// atOnce is the finding that a node said that it leads between two such answers of another node.
func atOnce(first, other, last history.Said[history.Status]) Finding {
	why := fmt.Sprintf("%s said at %s that it leads, while %s did from %s to %s", quoted(other.Node), seconds(other.At),
		quoted(first.Node), seconds(first.At), seconds(last.At))
	return newFinding(Anomaly{Name: LeadersAtOnce, Why: why}, "",
		observation(first.Index, first.Node, first.At, "claimed to lead"),
		observation(other.Index, other.Node, other.At, "also claimed to lead").blamed(),
		observation(last.Index, last.Node, last.At, "still claimed to lead"))
}

// ofTerm says of which term a leader is, if there are terms.
func ofTerm(term uint64) string {
	if term == 0 {
		return ""
	}
	return fmt.Sprintf(" (term %d)", term)
}
