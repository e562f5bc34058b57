package console

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/liveness"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/harness/waypoint"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/story"
)

// Summary is the outcome of checking a history.
type Summary struct {
	History *history.History
	Results []checking.Result
	// Story explains the violation; it is nil if there is none.
	Story *story.Story
	// Verbose adds timings, all evidence, and the coverage goals that were missed, and shortens nothing.
	Verbose bool
}

func (s Summary) run() reports.Run { return reports.Run{History: s.History, Results: s.Results} }

// compactWidth limits the width of a compact summary.
const compactWidth = 100

// Summary prints the overview of a run, the thresholds and measurements, a line for each checker, the explanation of
// a violation, and the findings. Print the verdict next, so that known bugs and its reason stand beside it.
//
// On a terminal, the summary of a valid run is compact unless it is verbose: checkers with nothing to add share a line.
func (p Printer) Summary(s Summary) {
	overview := s.run().Overview()
	listed := s.Results
	var plain []string
	if p.Width > 0 && !s.Verbose && overview != nil && checking.Worst(s.Results) == checking.Valid {
		p.Width = min(p.Width, compactWidth)
		listed, plain = splitPlain(s.Results)
	}

	width, statusWidth := len("monotonic"), 8 // so that most runs have the same layout
	for _, r := range listed {
		width, statusWidth = max(width, len(r.Name())), max(statusWidth, len(s.status(r)))
	}
	results := func(thresholds bool) {
		for _, r := range listed {
			if (r.Checker == "threshold") == thresholds {
				p.result(s, r, width, statusWidth)
			}
		}
	}
	for _, line := range overview {
		p.Item(fmt.Sprintf("%-13s", line.Label), line.Text)
	}
	if overview != nil {
		fmt.Fprintln(p)
	}
	results(true)
	rows := slices.Concat(s.promise(), s.adapted(), s.failover(), s.coverage(), s.unchecked())
	for _, r := range rows {
		p.Item(fmt.Sprintf("%-*s ", width, r.Name), r.Text)
	}
	if len(rows) > 0 {
		fmt.Fprintln(p)
	}
	results(false)
	if plain != nil {
		p.Item(fmt.Sprintf("%-*s %-*s ", width, "others", statusWidth, checking.Valid),
			strings.Join(plain, ", ")+"; --verbose has the details")
	}
	p.timelines(s)
	if suspects := story.Suspects(s.History, s.Results); suspects != "" {
		fmt.Fprintln(p)
		p.Linef("%s", suspects)
	}
	if s.Story != nil {
		fmt.Fprintln(p)
		p.Linef("%s", s.Story.Headline)
		for _, fact := range strings.Split(s.Story.Lines(), "\n")[1:] {
			p.Item("    ", strings.TrimSpace(fact))
		}
	}
	fmt.Fprintln(p)
	p.findings(s)
	if checking.Worst(s.Results) == checking.Unknown {
		p.Item("why unknown: ", s.run().Sentence())
		if cause, ok := checking.MostSerious(s.Results); ok {
			p.Item(string(cause.Reason)+": ", cause.Reason.Remedy())
		}
	}
}

// splitPlain separates the names of the checkers that passed everything without an excuse, and measured nothing.
func splitPlain(results []checking.Result) (others []checking.Result, plain []string) {
	for _, r := range results {
		excused := r.Tally != nil && len(r.Tally.Excused) > 0
		if excused || r.Unchecked || r.Checker == "threshold" || r.Checker == "stats" {
			others = append(others, r)
		} else {
			plain = append(plain, r.Name())
		}
	}
	return others, plain
}

// result prints the line of a checker. Its excused shares are never shortened: they get a second line if need be.
func (p Printer) result(s Summary, r checking.Result, width, statusWidth int) {
	name := fmt.Sprintf("%-*s ", width, EscapeLine(r.Name()))
	status := fmt.Sprintf("%-*s ", statusWidth, s.status(r))
	indent := len(name) + len(status)
	if !r.Unchecked {
		status = p.colour(r.Verdict, status)
	}
	room := p.column(indent)
	switch t := r.Tally; {
	case t == nil || !s.Verbose && len(t.Excused) == 0 && t.Undecided == 0:
		p.item(name+status, indent, s.reason(r, room))
	case s.Verbose || r.Verdict != checking.Valid:
		p.item(name+status, indent, s.reason(r, room))
		p.Item(strings.Repeat(" ", indent), t.String())
	case room == 0 || r.Checker == "stats": // it names the operations that were not tested
		p.item(name+status, indent, s.reason(r, room)+"; "+t.String())
	default:
		p.item(name+status, indent, t.String())
	}
}

// Verdict prints the verdict, and the test that it is about.
func (p Printer) Verdict(h *history.History, v checking.Verdict) {
	word, about := strings.ToUpper(v.String()), ""
	if t, ok := h.Test(); ok {
		about = fmt.Sprintf("%s/%s/%s seed %d", t.Target, t.Workload, history.NemesisTitle(t.Nemesis), t.Seed)
	}
	if shortened := h.Notes().Shortened(); shortened != "" {
		about += "; " + shortened
	}
	if starved := liveness.Starved(h); starved != "" {
		about += "; " + starved
	}
	p.Width = min(p.Width, compactWidth)
	p.item(p.colour(v, word)+"  ", len(word)+2, about)
}

// status returns the word for a result. Two results are about the run and not about the system under test: beside an
// invalid verdict, "planted valid" and "progress unknown" would read as contradictions.
func (s Summary) status(r checking.Result) string {
	notes := s.History.Notes()
	failedFast := notes.Test != nil && notes.Test.FailFast && len(notes.Findings) > 0
	switch {
	case r.Checker == "planted" && r.Verdict == checking.Valid:
		return "found"
	case r.Checker == "planted":
		return "missed"
	case r.Checker == "progress" && r.Verdict == checking.Unknown && failedFast:
		return "skipped"
	}
	return r.Status()
}

// reason returns the text of a result. Only a pass is shortened to fit one line of the given width.
func (s Summary) reason(r checking.Result, width int) string {
	switch {
	case s.Verbose:
		return fmt.Sprintf("%s (%.2f s)", r.Why, r.Took.Seconds())
	case r.Verdict != checking.Valid || r.Checker == "threshold":
		return r.Why
	}
	if counts := attached[map[string]liveness.Counts](liveness.KindCounts, r); len(counts) > 0 {
		return totals(counts[0])
	}
	return Clip(EscapeLine(r.Why), width)
}

// totals adds up the calls of all operations. A compare-and-set that found another value got a correct answer, so it
// counts as completed.
func totals(counts map[string]liveness.Counts) string {
	var completed, failed, indeterminate int
	var untested []string
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		c := counts[name]
		completed, failed, indeterminate = completed+c.OK+c.Mismatch, failed+c.Fail-c.Mismatch, indeterminate+c.Info
		if c.OK == 0 {
			untested = append(untested, name)
		}
	}
	text := fmt.Sprintf("%s completed, %d without effect, %d indeterminate",
		prose.Count(completed, "call"), failed, indeterminate)
	if len(untested) > 0 {
		text += "; not tested: " + strings.Join(untested, ", ")
	}
	return text
}

func (s Summary) unchecked() (rows []Row) {
	t, _ := s.History.Test()
	for _, what := range t.Unchecked {
		rows = append(rows, Row{"unchecked", OneLine(what)})
	}
	return rows
}

// promise names the consistency model that the target promises, if it says so.
func (s Summary) promise() []Row {
	t, _ := s.History.Test()
	if t.Promise == "" {
		return nil
	}
	return []Row{{"promise", t.Promise}}
}

func (s Summary) coverage() (rows []Row) {
	if c := reports.CoverageOf(s.History); len(c) > 0 {
		text := fmt.Sprintf("%d of %d goals reached", len(c.Reached()), c.Seen())
		if !waypoint.TellsLeaders(c) {
			text += "; no node reported that it leads, so goals about leaders are not counted"
		}
		rows = append(rows, Row{"coverage", text + s.missed(c.Missed())})
	}
	if c := reports.APICoverageOf(s.History); len(c) > 0 {
		var reached int
		var missed []string
		for _, group := range c {
			reached += len(group.Reached)
			for _, name := range group.Missed {
				missed = append(missed, group.Name+" "+name)
			}
		}
		text := fmt.Sprintf("%d of %d features exercised", reached, reached+len(missed))
		rows = append(rows, Row{"API", text + s.missed(missed)})
	}
	return rows
}

func (s Summary) missed(names []string) string {
	if !s.Verbose || len(names) == 0 {
		return ""
	}
	return "; missed: " + strings.Join(names, "; ")
}

// timelines prints the evidence of violations as text pictures, which wrapping would destroy.
func (p Printer) timelines(s Summary) {
	all := attached[checking.Timeline](checking.KindTimeline, s.Results...)
	if i := slices.IndexFunc(all, func(t checking.Timeline) bool { return s.Story.Explains(s.History, t) }); i > 0 {
		all[0], all[i] = all[i], all[0]
	}
	for i, t := range all {
		if i > 0 && !s.Verbose {
			p.Item("    ", fmt.Sprintf("--verbose and the report show %d more.", len(all)-1))
			return
		}
		fmt.Fprintf(p, "\n    %s\n", strings.ReplaceAll(Escape(strings.TrimRight(t.Text(), "\n ")), "\n", "\n    "))
	}
}

// findings lists the distinct findings by signature, and the known bugs that affect the verdict.
func (p Printer) findings(s Summary) {
	listed := map[string]bool{}
	for _, r := range s.Results {
		for _, f := range r.Findings {
			text := f.Signature
			if f.Repeats > 0 {
				text += fmt.Sprintf(" (%d times)", f.Repeats+1)
			}
			if !listed[text] {
				listed[text] = true
				p.Item("finding: ", text)
			}
		}
	}
	for _, bug := range s.run().KnownBugs() {
		p.Item("known bug: ", strings.TrimSuffix(bug.Label+": "+bug.Text, ": "))
	}
}

// attached decodes the attachments of one kind. An attachment that does not decode is left out: the verdict does not
// depend on it.
func attached[T any](kind string, results ...checking.Result) (all []T) {
	for _, r := range results {
		for _, a := range r.Attach {
			var value T
			if a.Kind == kind && json.Unmarshal(a.Data, &value) == nil {
				all = append(all, value)
			}
		}
	}
	return all
}
