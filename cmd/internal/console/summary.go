package console

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/liveness"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/story"
)

// Summary is the outcome of checking a history.
type Summary struct {
	History *history.History
	Results []checking.Result
	// Story explains the violation; it is nil if there is none.
	Story *story.Story
	// Verbose adds all checkers with their timings, all evidence, and the coverage goals that were missed.
	Verbose bool
}

func (s Summary) run() reports.Run { return reports.Run{History: s.History, Results: s.Results} }

// Summary prints what a check has found. Print the verdict next, so that known bugs and its reason stand beside it.
//
// A run that is valid apart from known bugs gets one screen of answers. Any other gets the checkers that did not pass,
// the story of a violation, and the findings. A verbose summary lists all checkers, and so does that of a history that
// sunder did not record.
func (p Printer) Summary(s Summary) {
	overview := s.run().Overview()
	listsAll := s.Verbose || overview == nil
	counted := checking.Worst(checking.Counted(s.Results))
	if !listsAll && counted == checking.Valid {
		p.oneScreen(s)
		return
	}

	var rows []Row
	for _, line := range overview {
		rows = append(rows, Row{line.Label, line.Text})
	}
	if overview != nil {
		rows = slices.Concat(rows, s.untested(), s.promise()) // the overview ends with its own omissions
	}
	if listsAll {
		rows = slices.Concat(rows, s.adapted(), s.failover(), s.coverage())
	} else if s.measuresFailover() {
		rows = append(rows, s.failover()...)
	}
	if len(rows) > 0 {
		p.rows(rows)
		fmt.Fprintln(p)
	}

	p.results(s, listsAll)
	p.timelines(s)
	p.story(s)
	fmt.Fprintln(p)

	p.findings(s)
	if counted == checking.Unknown {
		s.Results = checking.Counted(s.Results)
		p.whyUnknown(s, listsAll)
	}
}

// whyUnknown prints the reason for an unknown verdict, unless the table has nothing else, and the remedy.
func (p Printer) whyUnknown(s Summary, listedAll bool) {
	unknown := slices.DeleteFunc(slices.Clone(s.Results), func(r checking.Result) bool {
		return r.Verdict != checking.Unknown
	})
	if listedAll || len(unknown) != 1 {
		p.Item("why unknown: ", s.run().Sentence())
	}
	if cause, ok := checking.MostSerious(s.Results); ok {
		p.Item(string(cause.Reason)+": ", cause.Reason.Remedy())
	}
}

// results prints the table of checkers: all of them, or those that did not pass and that of a planted bug.
func (p Printer) results(s Summary, all bool) {
	var listed []int
	width := labelWidth - 1
	statusWidth := len("unknown ")
	for i, r := range s.Results {
		if all || r.Verdict != checking.Valid || r.Checker == "planted" {
			listed = append(listed, i)
			width = max(width, len(r.Name()))
			statusWidth = max(statusWidth, len(s.status(r)))
		}
	}

	explained, finding := s.Story.Source(s.Results)
	for _, i := range listed {
		r := s.Results[i]
		name := fmt.Sprintf("%-*s ", width, EscapeLine(r.Name()))
		status := fmt.Sprintf("%-*s ", statusWidth, s.status(r))
		indent := len(name) + len(status)
		if !r.Unchecked {
			status = p.colour(r.Verdict, status)
		}

		lines := []string{s.reason(r)}
		if i == explained && finding > 0 { // the reason describes the first finding, and the story the worst
			lines = []string{describe(r.Findings[finding]), "also: " + lines[0]}
		}
		if t := r.Tally; t != nil && (s.Verbose || len(t.Excused) > 0 || t.Undecided > 0) {
			lines = append(lines, t.String())
		}

		p.item(name+status, indent, lines[0])
		for _, line := range lines[1:] {
			p.Item(strings.Repeat(" ", indent), line)
		}
	}
}

// describe returns the text of a finding.
func describe(f checking.Finding) string {
	if f.Key == "" {
		return f.Anomaly.Why
	}
	return fmt.Sprintf("key %.80s: %s", f.Key, f.Anomaly.Why)
}

// story prints the explanation of the worst violation.
func (p Printer) story(s Summary) {
	if suspects := story.Suspects(s.History, s.Results); suspects != "" {
		fmt.Fprintln(p)
		p.Linef("%s", suspects)
	}
	if s.Story == nil {
		return
	}

	fmt.Fprintln(p)
	p.Linef("%s", s.Story.Headline)
	for _, fact := range strings.Split(s.Story.Lines(), "\n")[1:] {
		p.Item("    ", strings.TrimSpace(fact))
	}
}

// Verdict prints the verdict v in the colour of look, and the test that it is about.
func (p Printer) Verdict(h *history.History, v, look checking.Verdict) {
	word, about := strings.ToUpper(v.String()), ""
	if t, ok := h.Test(); ok {
		about = fmt.Sprintf("%s/%s/%s seed %d", t.Target, t.Workload, t.Nemesis, t.Seed)
	}
	if shortened := h.Notes().Shortened(); shortened != "" {
		about += "; " + shortened
	}
	if starved := liveness.Starved(h); starved != "" {
		about += "; " + starved
	}
	p.Width = min(p.Width, screenWidth)
	p.item(p.colour(look, word)+"  ", len(word)+2, about)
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

// reason returns the text of a result.
func (s Summary) reason(r checking.Result) string {
	if s.Verbose {
		return fmt.Sprintf("%s (%.2f s)", r.Why, r.Elapsed.Seconds())
	}
	return r.Why
}

// promise names the consistency model that the target promises, unless that is the usual one.
func (s Summary) promise() []Row {
	t, _ := s.History.Test()
	if t.Promise == "" || t.Promise == target.Linearizable {
		return nil
	}
	return []Row{{"promise", t.Promise}}
}

func (s Summary) coverage() (rows []Row) {
	if c := reports.CoverageOf(s.History); len(c) > 0 {
		text := fmt.Sprintf("%d of %d goals reached", len(c.Reached()), c.Seen())
		if !c.KnowsLeaders() {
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

// timelines prints the evidence of violations as text pictures, which wrapping would destroy. Unless the summary is
// verbose, that is only the evidence of the story's violation.
func (p Printer) timelines(s Summary) {
	all := attached[checking.Timeline](checking.KindTimeline, s.Results...)
	explained := slices.IndexFunc(all, func(t checking.Timeline) bool { return s.Story.Explains(s.History, t) })
	if result, finding := s.Story.Source(s.Results); explained < 0 && result >= 0 { // its proof may blame another call
		key := s.Results[result].Findings[finding].Key
		explained = slices.IndexFunc(all, func(t checking.Timeline) bool { return key != "" && t.Key == key })
	}
	if explained > 0 {
		all[0], all[explained] = all[explained], all[0]
	}

	shown := all
	switch {
	case s.Verbose:
	case explained < 0:
		shown = nil
	default:
		shown = all[:1]
	}
	for _, t := range shown {
		fmt.Fprintf(p, "\n    %s\n", strings.ReplaceAll(escape(strings.TrimRight(t.Text(), "\n ")), "\n", "\n    "))
	}
	if more := len(all) - len(shown); more > 0 {
		p.Item("    ", fmt.Sprintf("--verbose and the report draw %s.", prose.Count(more, "further violation")))
	}
}

// findings lists the distinct findings by signature, and the known bugs that they may be.
func (p Printer) findings(s Summary) {
	var signatures []string
	counts := map[string]int{}
	for _, r := range s.Results {
		for _, f := range r.Findings {
			if counts[f.Signature] == 0 {
				signatures = append(signatures, f.Signature)
			}
			counts[f.Signature] += 1 + f.Repeats
		}
	}
	for _, signature := range signatures {
		p.Item("finding: ", signature+times(counts[signature]))
	}

	bugs := s.run().KnownBugs()
	if _, recorded := s.History.Test(); !recorded { // it has no overview
		bugs = s.run().Summarize().KnownBugs
	}
	for _, bug := range bugs {
		p.Item("known bug: ", bug)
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
