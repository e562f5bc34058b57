package console

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/liveness"
	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/view"
)

// The size of a valid run's summary. With a blank line, the verdict, the command that repeats the run and the path of
// the report, it has 20 lines.
const (
	screenWidth = 100
	screenLines = 16
)

// labelWidth is the width of the labels of a summary, and of the space after them.
const labelWidth = len("linearizable ")

// oneScreen prints the summary of a valid run. The answers and their qualifications are never shortened, so an unusual
// number of them can exceed the screen. Other rows follow if there is room, and all of them are in a verbose summary.
func (p Printer) oneScreen(s Summary) {
	p.Width = min(cmp.Or(p.Width, screenWidth), screenWidth)
	answers, extras := s.answers()
	room := screenLines - p.height(answers)
	for _, row := range extras {
		if lines := p.height([]Row{row}); lines <= room {
			answers = append(answers, row)
			room -= lines
		}
	}

	p.rows(answers)
	fmt.Fprintln(p)
}

// Totals prints what the runs of a suite or a search have shown, and what they left out.
func (p Printer) Totals(s reports.Suite) {
	var rows []Row
	for _, line := range view.Totals(s) {
		rows = append(rows, Row{line.Label, OneLine(line.Text)})
	}
	if len(s.Caveats) > 0 {
		rows = append(rows, Row{"caveats", fmt.Sprintf("%d, such as known bugs; the page lists them", len(s.Caveats))})
	}
	p.rows(rows)
}

// rows prints labelled rows. A label that repeats the previous one is left out.
func (p Printer) rows(rows []Row) {
	for i, row := range rows {
		label := EscapeLine(row.Name)
		if i > 0 && rows[i-1].Name == row.Name {
			label = ""
		}
		p.Item(fmt.Sprintf("%-*s ", labelWidth-1, label), row.Text)
	}
}

// height returns the number of lines that rows take.
func (p Printer) height(rows []Row) int {
	var text strings.Builder
	Printer{&text, p.Width}.rows(rows)
	return strings.Count(text.String(), "\n")
}

// answers returns the rows that the summary of a valid run must have, and the others, the most useful first.
func (s Summary) answers() (answers, extras []Row) {
	var omitted, cluster []Row
	for _, line := range s.run().Overview() {
		row := Row{line.Label, line.Text}
		switch line.Label {
		case "cluster":
			cluster = append(cluster, row)
		case notTested, reports.UnprovokedLabel:
			omitted = append(omitted, row)
		default:
			answers = append(answers, row)
		}
	}

	if s.measuresFailover() {
		answers = append(answers, s.failover()...)
	}
	answers = slices.Concat(answers, s.requested(), s.promise(), s.excused(), s.knownBugs(), omitted, s.untested())
	return answers, slices.Concat(s.checked(), cluster, s.calls(), s.coverage(), s.adapted())
}

// notTested labels what a verdict does not cover.
const notTested = "not tested"

// requested returns the results that are the purpose of a run, and that no other row gives: those of the checkers that
// run only on request and, if nothing was checked for linearizability, those of the workload's own checkers.
func (s Summary) requested() (rows []Row) {
	checksLinearizability := slices.ContainsFunc(s.Results, func(r checking.Result) bool {
		return r.Subject == checking.Linearizability && !r.Unchecked
	})
	for _, r := range s.Results {
		onRequest := slices.Contains([]string{"threshold", "upgrade", "restore"}, r.Checker)
		ofWorkload := !r.Internal && !slices.Contains(checkers.Always(), r.Checker)
		if !r.Unchecked && (onRequest || ofWorkload && !checksLinearizability) {
			rows = append(rows, Row{r.Checker, r.Status() + "  " + r.Why})
		}
	}
	return rows
}

// excused gives the share of each checker's items that were exempt from some rule. Small shares are only counted.
func (s Summary) excused() []Row {
	var shares []string
	small := 0
	for _, r := range s.Results {
		if r.Tally == nil || len(r.Tally.Excused) == 0 {
			continue
		}
		excused := 0
		for _, n := range r.Tally.Excused {
			excused += n
		}
		if percent := 100 * excused / max(1, excused+r.Tally.Checked); percent > 1 {
			shares = append(shares, fmt.Sprintf("%d %% in %s", percent, r.Name()))
		} else {
			small++
		}
	}

	if small > 0 {
		shares = append(shares, "under 2 % in "+prose.Count(small, "checker"))
	}
	if shares == nil {
		return nil
	}
	return []Row{{"excused", "of each checker's items: " + strings.Join(shares, ", ")}}
}

// knownBugs describes the known bugs that a violation may be, or that seem to be fixed.
func (s Summary) knownBugs() (rows []Row) {
	for _, bug := range s.run().KnownBugs() {
		rows = append(rows, Row{reports.KnownBugLabel, bug})
	}
	return rows
}

// times returns a suffix for something that happened more than once.
func times(n int) string {
	if n < 2 {
		return ""
	}
	return fmt.Sprintf(" (%d times)", n)
}

// untested lists what the verdict does not cover.
func (s Summary) untested() (rows []Row) {
	for _, gap := range s.run().Gaps() {
		rows = append(rows, Row{notTested, OneLine(gap)})
	}
	return rows
}

// counts returns the numbers of calls by operation; nil if no checker has counted them.
func (s Summary) counts() map[string]liveness.Counts {
	if counts := attached[map[string]liveness.Counts](liveness.KindCounts, s.Results...); len(counts) > 0 {
		return counts[0]
	}
	return nil
}

// fewOperations is the number of operations up to which the summary names them.
const fewOperations = 5

func (s Summary) calls() []Row {
	counts := s.counts()
	if counts == nil {
		return nil
	}
	text := totals(counts)
	if len(counts) <= fewOperations {
		text += " (" + strings.Join(slices.Sorted(maps.Keys(counts)), ", ") + ")"
	}
	return []Row{{"calls", text}}
}

// totals adds up the calls of all operations. A compare-and-set that found another value got a correct answer, so it
// counts as completed.
func totals(counts map[string]liveness.Counts) string {
	var completed, failed, indeterminate int
	for _, c := range counts {
		completed += c.OK + c.Mismatch
		failed += c.Fail - c.Mismatch
		indeterminate += c.Info
	}
	return fmt.Sprintf("%d completed, %d without effect, %d indeterminate", completed, failed, indeterminate)
}

// checked says how many checkers passed, and where their results are.
func (s Summary) checked() []Row {
	passed := map[string]bool{}
	for _, r := range s.Results {
		if r.Verdict == checking.Valid && !r.Unchecked {
			passed[r.Checker] = true
		}
	}
	return []Row{{"checkers", fmt.Sprintf("%d passed; --verbose and the report have their results", len(passed))}}
}
