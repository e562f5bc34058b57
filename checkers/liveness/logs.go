package liveness

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checkutil"
	"github.com/sunder-dev/sunder/checkers/internal/crash"
	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// logs looks for log lines in which a node reports a serious problem: a crash, a data race, or corrupted data. No
// fault excuses these, except that servers may give up when their disk fails, or when they join too early.
type logs struct{ live bool }

func (c logs) Check(_ context.Context, h *history.History) checking.Result {
	notes := h.Notes()
	// An attached cluster gets the checker leader exactly if its logs can be read.
	if t := notes.Test; len(notes.Alarms) == 0 && (t == nil || t.Attached && !slices.Contains(t.Checkers, "leader")) {
		return checking.Uncheckedf("the members' logs were not read")
	}

	excuses := excuse.For(h)
	all := crash.All(notes)
	var bad []crash.Crash
	undecided := 0
	for _, one := range all {
		switch {
		case c.live && one.Pending(notes, h.End()): // it has no signature yet
		case excuses.GaveUp(one):
		case mayBeRefusal(h, one):
			undecided++
		default:
			bad = append(bad, one)
		}
	}

	// The history has only the crashes in a log. The sections before, between and after them are items too.
	sections := max(1, len(notes.MembersAt(-1))) + 2*len(all)
	tally := checking.NewTally(sections, "log section", excuses.Take()).WithUndecided(undecided)
	pass := func(why string) checking.Result {
		return checkutil.UnlessLost(tally.Passf("%s%s", why, expectedGaps(notes)), notes,
			history.GapInLog, history.GapInAlarms)
	}
	if len(bad) == 0 {
		why := "no panics or corruption alarms in the logs"
		if n := len(all) - undecided; n > 0 {
			why += fmt.Sprintf(", except for %s of nodes whose disk failed", prose.Count(n, "alarm"))
			if len(notes.EarlyExits) > 0 || tally.Excused[excuse.InheritedID.Name] > 0 {
				why += " or that joined too early"
			}
		}
		return pass(why)
	}

	first := bad[0]
	if _, loaded := notes.Phase(history.PhaseLoad); !loaded && notes.Test != nil {
		return checking.Result{Reason: checking.NotServing, Ops: []int{first.Index},
			Why: fmt.Sprintf("%s logged a %s during launch, and the "+
				"cluster never served: %s; check the node's arguments "+
				"and configuration", prose.Quote(first.Node), prose.Quote(first.Kind()),
				prose.LogLine(first.What.Line))}
	}
	return checking.Combine(pass("no other panics or corruption alarms in the logs"), crashViolations(h, bad, excuses)...)
}

// mayBeRefusal reports whether a crash is an exception with which a member may have rightly refused to run, as on
// damaged data. That is how a program in Python or Java exits on any error, so the exception itself proves no bug.
func mayBeRefusal(h *history.History, c crash.Crash) bool {
	exits := h.Notes().Exits
	i := slices.IndexFunc(exits, func(e history.Observed[history.Exit]) bool {
		return e.Node == c.Node && e.Index > c.Index
	})
	return c.Kind() == history.AlarmException && i >= 0 && excuseExit(h, exits[i]) != ""
}

// crashViolations returns a violation for each distinct crash.
func crashViolations(h *history.History, crashes []crash.Crash, excuses *excuse.Ledger) (found []checking.Violation) {
	var lines []Exit
	for _, c := range crashes[:min(len(crashes), 3)] {
		lines = append(lines, Exit{Node: c.Node, At: c.At, Index: c.Index, Log: []string{c.What.Line}})
	}
	attached := checking.Attach(KindAlarms, lines)

	for _, c := range crashes {
		f := crashFinding(h, c, excuses)
		if more := len(crashes) - 1; more > 0 {
			f.Anomaly.Why += fmt.Sprintf("; and %s more", prose.Count(more, "alarm"))
		}
		found = checkutil.Group(found, checking.Violation{Continued: true, Result: checking.Result{
			Verdict: checking.Invalid, Why: f.Anomaly.Why, Ops: []int{c.Index}, Attach: attached,
			Findings: []checking.Finding{f},
		}})
	}
	return found
}

// panicPrefix begins the signatures of the checker log.
const panicPrefix = "log/" + checking.Panic + "/"

// crashFinding describes a crash. It has the variant that the target gave it, unless the history lacks the precondition
// of that known bug. Any other crash is named by its place.
func crashFinding(h *history.History, c crash.Crash, excuses *excuse.Ledger) checking.Finding {
	why := fmt.Sprintf("%s logged a %s at %s", prose.Quote(c.Node), prose.Quote(c.Kind()), prose.Seconds(c.At))
	if frames := c.Stack.Frames; len(frames) > 0 {
		why += " in " + prose.Printable(frames[0])
	}
	why += ": " + prose.LogLine(c.What.Line)
	f := checking.NewFinding(checking.Anomaly{Name: checking.Panic, Why: why}, "",
		checkutil.Observation(c.Index, c.Node, c.At, "logged a "+prose.Quote(c.Kind())).AsCulprit())

	f.Variant = c.Named()
	t, _ := h.Test()
	lacksEvidence := slices.ContainsFunc(t.KnownBugs, func(b history.KnownBug) bool {
		return b.Ref != "" && b.When != "" && b.Causes(panicPrefix+f.Variant) && !excuses.Meets(b.When, c.Node, c.At)
	})
	if f.Variant == "" || lacksEvidence {
		f.Variant = c.Variant()
		f.Formerly = formerSignatures(panicPrefix, f.Variant, c.FormerVariants())
	}
	return f
}

// formerSignatures returns the signatures of those former variants that differ from the current one.
func formerSignatures(prefix, variant string, former []string) (signatures []string) {
	for _, v := range former {
		if v != variant && v != "" && !slices.Contains(signatures, prefix+v) {
			signatures = append(signatures, prefix+v)
		}
	}
	return signatures
}

// expectedGaps returns a clause for each of the first few reasons why parts of the logs were left out.
func expectedGaps(notes *history.Notes) string {
	const maxClauses = 5
	var clauses []string
	for _, g := range notes.Gaps {
		clause := "; " + prose.Printable(g.What.Why)
		inLog := g.What.Expected && g.What.In != history.GapInDisk
		if inLog && len(clauses) < maxClauses && !slices.Contains(clauses, clause) {
			clauses = append(clauses, clause)
		}
	}
	return strings.Join(clauses, "")
}

// KindAlarms marks an attachment of type []Exit: the log lines in which nodes reported a serious problem.
const KindAlarms = "alarms"
