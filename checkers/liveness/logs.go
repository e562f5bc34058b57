package liveness

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checkutil"
	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// logs looks for log lines in which a node reports a serious problem: a panic, a data race, or corrupted data. No
// fault excuses these, except that servers may panic when their disk fails, or when they join too early.
type logs struct{}

func (logs) Check(_ context.Context, h *history.History) checking.Result {
	notes := h.Notes()
	var bad []history.Said[history.Alarm]
	excuses := excuse.For(h)
	for i, a := range notes.Alarms {
		if a.What.What == dataRace && summedUp(a.Node, notes.Alarms[i+1:]) {
			continue
		}
		if excuses.GaveUp(a) {
			continue
		}
		mistake := strings.HasPrefix(a.What.What, dataRace) || a.What.What == "memory error" // no disk fault excuses these
		if mistake || !excuses.Excuses(a.Index, a.Node, a.At, a.At, excuse.FailedDisk, excuse.EarlyJoin) {
			bad = append(bad, a)
		}
	}
	// The history has only the alarms of a log. Each is an item, and so are the lines before, between and after them.
	tally := checking.NewTally(max(1, len(notes.MembersAt(-1)))+2*len(notes.Alarms), "log section", excuses.Take())
	// An attached cluster gets the checker leader exactly if its logs can be read.
	if t := notes.Test; len(notes.Alarms) == 0 && (t == nil || t.Attached && !slices.Contains(t.Checkers, "leader")) {
		return checking.Uncheckedf("the members' logs were not read")
	}
	pass := func(why string) checking.Result {
		return checkutil.UnlessLost(tally.Passf("%s%s", why, expectedGaps(notes)), notes,
			history.GapInLog, history.GapInAlarms)
	}
	if len(bad) == 0 {
		why := "no panics or corruption alarms in the logs"
		if n := len(notes.Alarms); n > 0 {
			why += fmt.Sprintf(", except for %s of nodes whose disk failed", prose.Count(n, "line"))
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
				"and configuration", prose.Quote(first.Node), prose.Quote(first.What.What),
				prose.LogLine(first.What.Line))}
	}
	var lines []Exit
	for _, a := range bad[:min(len(bad), 3)] {
		lines = append(lines, Exit{Node: a.Node, At: a.At, Index: a.Index, Log: []string{a.What.Line}})
	}
	var found []checking.Violation
	for _, a := range bad {
		r := checking.Result{Verdict: checking.Invalid, Ops: []int{a.Index}, Attach: checking.Attach(KindAlarms, lines),
			Why: fmt.Sprintf(
				"%s logged a %s at %s: %s", prose.Quote(a.Node), prose.Quote(a.What.What), prose.Seconds(a.At),
				prose.LogLine(a.What.Line))}
		if more := len(bad) - 1; more > 0 {
			r.Why += fmt.Sprintf("; and %s more", prose.Count(more, "line"))
		}
		r.Findings = []checking.Finding{checking.NewFinding(checking.Anomaly{Name: checking.Panic, Why: r.Why}, "",
			checkutil.Observation(a.Index, a.Node, a.At, "logged a "+prose.Quote(a.What.What)).AsCulprit())}
		r.Findings[0].Variant = variantOf(a, excuses)
		found = checkutil.Group(found, checking.Violation{Result: r, Continued: true})
	}
	return checking.Combine(pass("no other panics or corruption alarms in the logs"), found...)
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

// dataRace is the alarm for the first line of a race report. A second alarm follows, with the functions in parentheses,
// unless the report is cut off.
const dataRace = "data race"

// summedUp reports whether a node's next alarm names the functions of a race.
func summedUp(node string, later []history.Said[history.Alarm]) bool {
	i := slices.IndexFunc(later, func(a history.Said[history.Alarm]) bool { return a.Node == node })
	return i >= 0 && strings.HasPrefix(later[i].What.What, dataRace+" (")
}

var (
	// message matches the message of a JSON log line, which may be cut off.
	message = regexp.MustCompile(`"(?:msg|message|@message)":"((?:[^"\\]|\\.)*)`)
	// varying matches words with digits, which differ from run to run: times, indices, addresses and node names.
	// It also matches the month of a date.
	varying = regexp.MustCompile(`\w*\d\w*|\b(?:Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec) +\d+\b`)
)

// preconditions has the variants of alarms that are a known bug only after certain events.
var preconditions = map[string]*excuse.Rule{
	"database-ahead-of-snapshot": excuse.RestartedLeader, "received-snapshot-is-gone": excuse.SecondSnapshot,
	"own-id-is-unknown": excuse.RemovedMember,
}

// variantOf returns the variant that the target gave an alarm, or else the gist of its line.
func variantOf(a history.Said[history.Alarm], excuses *excuse.Ledger) string {
	kind, variant, named := strings.Cut(a.What.What, "(")
	if named && kind == dataRace+" " {
		return "warning-data-race/" + prose.Slug(variant) // see [history.KnownBug.Causes]
	}
	if rule := preconditions[prose.Slug(variant)]; named && (rule == nil || excuses.Covers(rule, a.Node, a.At, a.At)) {
		return prose.Slug(variant)
	}
	return gist(a.What.Line)
}

// gist returns the first words of a log line that are the same in every run, for a signature.
func gist(line string) string {
	if m := message.FindStringSubmatch(line); m != nil {
		line = m[1]
	}
	words := strings.Split(prose.Slug(varying.ReplaceAllString(line, " ")), "-")
	return strings.Join(words[:min(len(words), 12)], "-")
}

// KindAlarms marks an attachment of type []Exit: the log lines in which nodes reported a serious problem.
const KindAlarms = "alarms"
