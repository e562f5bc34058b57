package coordination

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/budget"
	"github.com/sunder-dev/sunder/checkers/internal/checkutil"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// leader checks Election Safety (Raft, Figure 3): at most one leader per term. Leaders of different terms may coexist.
type leader struct{ checking.Options }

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

func (c leader) Check(ctx context.Context, h *history.History) checking.Result {
	return checkutil.UnlessLost(checkutil.Limited(ctx, c.Options, h, c.check), h.Notes(), history.GapInLog)
}

// termChanged reports whether nodes reported more than one term.
func termChanged(statuses []history.Observed[history.Status]) bool {
	terms := map[uint64]bool{}
	for _, s := range statuses {
		if s.What.Leader != "" {
			terms[s.What.Term] = true
		}
	}
	return len(terms) > 1
}

// check uses claims that the user has not described only where the logs allow it. Otherwise the statuses remain.
func (leader) check(b *budget.Budget, h *history.History) checking.Result {
	notes := h.Notes()
	if !notes.Test.Has(history.ImpliedClaims) {
		return checkClaims(b, notes)
	}
	why := "the members may run several Raft groups, each with its own terms"
	if !severalGroups(notes) {
		oneGroupStated := slices.ContainsFunc(notes.Statuses, func(s statusNote) bool { return !s.What.Vague })
		switch r := checkClaims(b, notes); {
		case r.Verdict == checking.Unknown:
			why = "the members' logs lack elections in the form of their Raft library"
		case r.Verdict == checking.Valid:
			return r
		case oneGroupStated:
			return unlessGroupsUnseen(b, notes, r, true)
		}
		groupOf := checkutil.RaftGroupOf(notes)
		for _, node := range notes.Test.Nodes {
			elsewhere := func(c history.Observed[history.Claim]) bool { return groupOf(c.Node) != groupOf(node) }
			group := history.Notes{Claims: slices.DeleteFunc(slices.Clone(notes.Claims), elsewhere)}
			if r := checkClaims(b, &group); r.Verdict == checking.Invalid {
				return unlessGroupsUnseen(b, notes, r, notes.Test.MajorityServes || len(notes.Messages) > 0)
			}
		}
	}

	withoutLogs := *notes
	withoutLogs.Claims = nil
	if r := checkClaims(b, &withoutLogs); r.Verdict != checking.Unknown {
		return r
	}
	return checking.Uncheckedf("%s; describe the line of an election in the target file's field claim", why)
}

// unlessGroupsUnseen returns the violation r that the logs show, or Unknown if its leaders may lead different groups.
// linked says that the file or the members' messages put them into one, and not only an inference from statuses.
func unlessGroupsUnseen(b *budget.Budget, notes *history.Notes, r checking.Result, linked bool) checking.Result {
	if linked && !mayStartLaterGroups(notes) {
		return r
	}
	if stated := checkClaims(b, &history.Notes{Statuses: notes.Statuses}); stated.Verdict == checking.Invalid {
		return stated
	}
	return checking.Unknownf("%s, but they may lead different Raft groups; if there is only one, describe the line of "+
		"an election in the target file's field claim", r.Why).Because(checking.Undecided)
}

// mayStartLaterGroups reports whether a node has started two Raft groups without a recorded end of its process between.
func mayStartLaterGroups(notes *history.Notes) bool {
	last := map[string]time.Duration{}
	for _, step := range notes.LoggedSteps {
		if step.What.What != history.StepStarted {
			continue
		}
		before, again := last[step.Node]
		last[step.Node] = step.At
		killed := func(f history.Fault) bool {
			return slices.Contains(f.Impact.Killed, step.Node) && f.Began <= step.At && before <= max(f.Began, f.InForce)
		}
		exited := func(e history.Observed[history.Exit]) bool {
			return e.Node == step.Node && before <= e.At && e.At <= step.At
		}
		ended := slices.ContainsFunc(notes.Faults, killed) ||
			slices.ContainsFunc(slices.Concat(notes.Exits, notes.EarlyExits), exited)
		if again && !ended {
			return true
		}
	}
	return false
}

// severalGroups reports whether some process has started a second Raft group.
func severalGroups(notes *history.Notes) bool {
	firstRestart := history.Never
	for _, f := range notes.Faults {
		if len(f.Impact.Killed)+len(f.Impact.Stopped) > 0 {
			firstRestart = min(firstRestart, f.Began)
		}
	}
	for _, exit := range notes.Exits {
		firstRestart = min(firstRestart, exit.At)
	}

	groups := map[string]int{}
	for _, exit := range notes.EarlyExits {
		groups[exit.Node]--
	}
	for _, step := range notes.LoggedSteps {
		if step.What.What == history.StepStarted && step.At < firstRestart {
			groups[step.Node]++
		}
	}
	return slices.ContainsFunc(notes.Test.Nodes, func(node string) bool { return groups[node] > 1 })
}

func checkClaims(b *budget.Budget, notes *history.Notes) checking.Result {
	terms := make(map[uint64][]Claim) // normally one claim per term
	if reported := len(notes.Claims) + len(notes.Statuses); b.Step(reported) && b.Reserve(reported*checkutil.NoteBytes) {
		addClaims(terms, notes.Claims)
		addClaims(terms, byStatus(notes.Statuses))
	}
	if len(terms) == 0 && notes.Test != nil && notes.Test.Attached && !termChanged(notes.Statuses) {
		return checking.Uncheckedf("there was no election during the run")
	}
	missing := unclaimed(b, notes, terms)
	if len(terms) == 0 && len(missing) == 0 {
		return checking.Result{Reason: checking.TestedTooLittle,
			Why: "no node ever claimed to lead, so there is nothing to " +
				"check: use a longer run, or check that the claims are read as the nodes log them"}
	}
	var split []uint64
	var evidence []Claim
	for term, nodes := range terms {
		if len(nodes) > 1 {
			split = append(split, term)
		}
	}
	if len(split) == 0 && len(missing) > 0 {
		return undecidedTerms(terms, missing)
	}
	if len(split) == 0 {
		why := prose.Count(len(terms), "term") + " had a leader, and none had two"
		injected, final := transfers(notes)
		if n := min(injected+final, len(terms)-1); n > 0 {
			why += fmt.Sprintf("; %d of them began with a leadership transfer", n)
			why += prose.IfSet(" (%d in the final check)", min(final, n))
		}
		return checking.NewTally(len(terms), "term", nil).Passf("%s", why)
	}
	slices.Sort(split)
	for _, term := range split {
		evidence = append(evidence, sortedClaims(terms[term])...)
	}
	var ops []int
	for _, c := range sortedClaims(terms[split[0]]) {
		ops = append(ops, c.Index)
	}
	why := describeClaims(split[0], sortedClaims(terms[split[0]]))
	switch more := len(split) - 1; {
	case more == 1:
		why += "; so does one other term"
	case more > 1:
		why += fmt.Sprintf("; so do %d other terms", more)
	}
	return checking.Result{
		Verdict: checking.Invalid, Why: why, Ops: ops, Attach: checking.Attach(KindClaims, evidence),
		Findings: []checking.Finding{doubleLeader(sortedClaims(terms[split[0]]))},
	}
}

// undecidedTerms returns the result of a run whose claims are incomplete; see [unclaimed].
func undecidedTerms(claims map[uint64][]Claim, missing []statusNote) checking.Result {
	total := len(claims)
	for _, s := range missing {
		if claims[s.What.Term] == nil {
			total++
		}
	}

	first := missing[0]
	r := checking.NewTally(total, "term", nil).WithUndecided(len(missing)).Unknownf(
		"%s reported from %s on that it led term %d, but its log has no such claim, so a second leader could go "+
			"unnoticed: check that the logs are complete, and that the claims are read as the nodes log them",
		prose.Quote(first.Node), prose.Seconds(first.At), first.What.Term)
	r.Ops = []int{first.Index}
	return r.Because(checking.Undecided)
}

// transfers counts the confirmed leadership transfers: those of faults, and those of the final rotation, which begins
// with the member that leads. Their elections have one candidate and no timeout, so they test less than others.
func transfers(notes *history.Notes) (injected, final int) {
	for _, f := range notes.Faults {
		if f.Confirmed && f.Impact.Transfer {
			injected++
		}
	}
	for i, turn := range notes.Leaderships {
		if i > 0 && turn.What.Led {
			final++
		}
	}
	return injected, final
}

// doubleLeader returns the finding for the first two claims to a term.
func doubleLeader(claims []Claim) checking.Finding {
	one, two := claims[0], claims[1]
	why := fmt.Sprintf("%s and %s both won term %d, at %s and %s",
		prose.Quote(one.Node), prose.Quote(two.Node), one.Term, prose.Seconds(one.At), prose.Seconds(two.At))
	f := checking.NewFinding(checking.Anomaly{Name: checking.DoubleLeader, Why: why}, "",
		checkutil.Observation(one.Index, one.Node, one.At, fmt.Sprintf("won term %d", one.Term)),
		checkutil.Observation(two.Index, two.Node, two.At, fmt.Sprintf("also won term %d", two.Term)).AsCulprit())
	f.Term = one.Term
	return f
}

// byStatus returns the claims implied by statuses in which a node reports that it leads a definite term.
func byStatus(statuses []history.Observed[history.Status]) (observed []history.Observed[history.Claim]) {
	for i := range statuses {
		s := &statuses[i]
		if s.What.Role == "leader" && s.What.Term > 0 && !s.What.Vague {
			claim := history.Claim{Term: s.What.Term, Source: "status"}
			observed = append(observed, history.Observed[history.Claim]{Index: s.Index, At: s.At, Node: s.Node, What: claim})
		}
	}
	return observed
}

// addClaims adds each node's best claim to each term. It prefers the node's log to its status, and then the earliest.
func addClaims(terms map[uint64][]Claim, observed []history.Observed[history.Claim]) {
	last := Claim{}
	for i := range observed {
		c := &observed[i]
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

func sortedClaims(list []Claim) []Claim {
	return slices.SortedFunc(slices.Values(list), func(a, b Claim) int { return cmp.Compare(a.Index, b.Index) })
}

func describeClaims(term uint64, claims []Claim) string {
	reported := make([]string, len(claims))
	for i, c := range claims {
		reported[i] = fmt.Sprintf("%s (by its %s, at %s)", prose.Quote(c.Node), c.Source, prose.Seconds(c.At))
	}
	number := "two"
	if len(reported) > 2 {
		number = fmt.Sprint(len(reported))
	}
	return fmt.Sprintf("term %d has %s leaders: %s", term, number, strings.Join(reported, " and "))
}

// Elections returns the claims that raised the highest term, except the first.
func Elections(notes *history.Notes) (won []history.Observed[history.Claim]) {
	highest := uint64(0)
	for _, c := range notes.Claims {
		if c.What.Term > highest {
			if highest > 0 {
				won = append(won, c)
			}
			highest = c.What.Term
		}
	}
	return won
}
