package checkers

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/checkers/internal/budget"
	"github.com/sunder-dev/sunder/harness/history"
)

// leader checks Election Safety (Raft, Figure 3): at most one leader per term. Leaders of different terms may coexist.
type leader struct{ Options }

// Claim is a node's statement that it leads a term.
type Claim struct {
	Node   string        `json:"node"`
	Term   uint64        `json:"term"`
	At     time.Duration `json:"at_ns"`
	Source string        `json:"source"`
	Index  int           `json:"index"` // of the event
}

// KindClaims attaches the claims to the terms that have more than one leader: []Claim.
const KindClaims = "claims"

func (c leader) Check(ctx context.Context, h *history.History) Result {
	return c.limited(ctx, h, c.check)
}

// termChanged reports whether nodes reported more than one term.
func termChanged(statuses []history.Said[history.Status]) bool {
	terms := map[uint64]bool{}
	for _, s := range statuses {
		if s.What.Leader != "" {
			terms[s.What.Term] = true
		}
	}
	return len(terms) > 1
}

func (leader) check(b *budget.Budget, h *history.History) Result {
	notes := h.Notes()
	terms := make(map[uint64][]Claim) // normally one claim per term
	if said := len(notes.Claims) + len(notes.Statuses); b.Step(said) && b.Reserve(said*noteBytes) {
		claims(terms, notes.Claims)
		claims(terms, byStatus(notes.Statuses))
	}
	if len(terms) == 0 && notes.Test != nil && notes.Test.Attached && !termChanged(notes.Statuses) {
		return uncheckedf("there was no election during the run")
	}
	if len(terms) == 0 {
		return Result{Verdict: Unknown, Why: "no node ever claimed to lead, so there is nothing to " +
			"check: use a longer run, or check that the claims are read as the nodes log them"}
	}
	var split []uint64
	var evidence []Claim
	for term, nodes := range terms {
		if len(nodes) > 1 {
			split = append(split, term)
		}
	}
	if len(split) == 0 {
		return tallied(len(terms), "term", nil).passf("%s had a leader, and none had two", count(len(terms), "term"))
	}
	slices.Sort(split)
	for _, term := range split {
		evidence = append(evidence, ordered(terms[term])...)
	}
	var ops []int
	for _, c := range ordered(terms[split[0]]) {
		ops = append(ops, c.Index)
	}
	why := sentence(split[0], ordered(terms[split[0]]))
	switch more := len(split) - 1; {
	case more == 1:
		why += "; so does one other term"
	case more > 1:
		why += fmt.Sprintf("; so do %d other terms", more)
	}
	return Result{
		Verdict: Invalid, Why: why, Ops: ops, Attach: attach(KindClaims, evidence),
		Findings: []Finding{doubleLeader(ordered(terms[split[0]]))},
	}
}

// doubleLeader returns the finding for the first two claims to a term.
func doubleLeader(claims []Claim) Finding {
	one, two := claims[0], claims[1]
	why := fmt.Sprintf("%s and %s both won term %d, at %s and %s", quoted(one.Node), quoted(two.Node), one.Term,
		seconds(one.At), seconds(two.At))
	f := newFinding(Anomaly{Name: DoubleLeader, Why: why}, "",
		observation(one.Index, one.Node, one.At, fmt.Sprintf("won term %d", one.Term)),
		observation(two.Index, two.Node, two.At, fmt.Sprintf("also won term %d", two.Term)).blamed())
	f.Term = one.Term
	return f
}

// byStatus returns the claims implied by statuses in which a node reports that it leads a definite term.
func byStatus(statuses []history.Said[history.Status]) (said []history.Said[history.Claim]) {
	for i := range statuses {
		s := &statuses[i]
		if s.What.Role == "leader" && s.What.Term > 0 && !s.What.Vague {
			claim := history.Claim{Term: s.What.Term, Source: "status"}
			said = append(said, history.Said[history.Claim]{Index: s.Index, At: s.At, Node: s.Node, What: claim})
		}
	}
	return said
}

// claims adds each node's best claim to each term. It prefers the node's log to its status, and then the earliest.
func claims(terms map[uint64][]Claim, said []history.Said[history.Claim]) {
	last := Claim{}
	for i := range said {
		c := &said[i]
		if c.What.Term == last.Term && c.Node == last.Node && (last.Source == "log" || c.What.Source == last.Source) {
			continue // a repetition
		}
		last = Claim{Node: c.Node, Term: c.What.Term, At: c.At, Source: c.What.Source, Index: c.Index}
		nodes := terms[last.Term]
		switch at := slices.IndexFunc(nodes, func(known Claim) bool { return known.Node == c.Node }); {
		case at < 0:
			terms[last.Term] = append(nodes, last)
		case nodes[at].Source != "log" && last.Source == "log":
			nodes[at] = last
		}
	}
}

func ordered(list []Claim) []Claim {
	return slices.SortedFunc(slices.Values(list), func(a, b Claim) int { return cmp.Compare(a.Index, b.Index) })
}

func sentence(term uint64, claims []Claim) string {
	said := make([]string, len(claims))
	for i, c := range claims {
		said[i] = fmt.Sprintf("%s (by its %s, at %s)", quoted(c.Node), c.Source, seconds(c.At))
	}
	number := "two"
	if len(said) > 2 {
		number = fmt.Sprint(len(said))
	}
	return fmt.Sprintf("term %d has %s leaders: %s", term, number, strings.Join(said, " and "))
}
