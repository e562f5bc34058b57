// Package bugreport describes a finding in Markdown, for an issue of the server's maintainers, who do not have sunder.
//
// All text that comes from a run or from its user stands in a code fence or a code span, where GitHub interprets
// nothing. Each fence has a limit in bytes, and says what it leaves out.
package bugreport

import (
	"bufio"
	"cmp"
	"embed"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"text/template"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/harness/secret"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/page"
	"github.com/sunder-dev/sunder/reports/story"
)

// File is the name of the report, beside a reproducer.
const File = "issue.md"

// A Report is a finding, and the way to reproduce it.
type Report struct {
	// Dir is a run that has shown the finding, with its history, results.json and logs.
	Dir string
	// Signature is that of the finding in that run.
	Signature string
	// TargetFlags are the flags that the servers got, and Reproducer is the text of that file. They must have no secrets.
	TargetFlags, Reproducer string
	// Steps are one round of faults, each with a Fault. There are none if none is needed, or the faults are random.
	Steps []fault.Scheduled
	// Every is the period of the rounds, or 0.
	Every time.Duration
	// Hits counts the fresh tries that showed the finding. Tries is 0 if the rate was not measured.
	Hits, Tries int
	// Necessary has sentences that say what proved necessary.
	Necessary []string
}

//go:embed *.tmpl
var templates embed.FS

var layout = template.Must(template.New("").Funcs(template.FuncMap{
	"code": code, "fence": fence, "wrap": wrap, "mask": secret.Redact, "contains": strings.Contains,
	"join": strings.Join, "count": prose.Count, "seconds": prose.Seconds, "has": slices.Contains[[]int],
}).ParseFS(templates, "issue.md.tmpl"))

// issue is the data of the layout.
type issue struct {
	Report
	*history.Notes
	Test    history.Test
	Finding checking.Finding
	Story   *story.Story
	Checker string
	Events  []string
	Logs    []string
}

// Write writes the report. It returns an error if the run cannot be read, or has no finding with the signature.
func (r Report) Write(w io.Writer) error {
	h, _, err := history.ReadDir(r.Dir) // the warning is about a last line that was cut, which no proof has
	if err != nil {
		return fmt.Errorf("read the run of the finding: %w", err)
	}
	result, err := r.result(h)
	if err != nil {
		return fmt.Errorf("read %s of %s: %w", reports.ResultsFile, r.Dir, err)
	}

	data := issue{Report: r, Notes: h.Notes(), Finding: result.Findings[0], Story: story.Of(h, []checking.Result{result})}
	data.Test, _ = h.Test() // an imported history has no description
	data.Checker, _, _ = strings.Cut(result.Checker, ":")
	for _, e := range events(h, data.Finding) {
		data.Events = append(data.Events, line(h, data.Test, e))
	}
	data.Logs = withoutRepeats(page.StoryLogs(r.Dir, h, data.Story, data.involved()))
	return layout.ExecuteTemplate(w, "issue.md.tmpl", data)
}

// result returns an invalid result that has only the first finding with the signature, even if the run tolerated it.
func (r Report) result(h *history.History) (checking.Result, error) {
	file, err := reports.ReadResults(r.Dir)
	if err != nil {
		return checking.Result{}, err
	}
	for _, result := range file.Results {
		result.Verdict = checking.Invalid
		result.Findings = append(result.Findings, result.Tolerated...)
		for _, f := range result.Violations(h) {
			if f.HasSignature(r.Signature) {
				result.Findings = []checking.Finding{f}
				return result, nil
			}
		}
	}
	return checking.Result{}, fmt.Errorf("no finding has the signature %q", r.Signature)
}

// events returns the events of a proof, with both events of each call. The culprit comes first, so that it is the last
// to be cut. Alarms and exits are left to the section on the crash.
func events(h *history.History, f checking.Finding) (all []history.Event) {
	others := slices.DeleteFunc(slices.Clone(f.Proof), func(e checking.Evidence) bool { return e.Culprit })
	culprits := slices.DeleteFunc(slices.Clone(f.Proof), func(e checking.Evidence) bool { return !e.Culprit })
	shown := map[int]bool{}
	for _, evidence := range append(culprits, others...) {
		indices := []int{evidence.Index}
		if h.Event(evidence.Index).Process >= 0 {
			op := h.Op(h.Invocation(evidence.Index))
			indices = []int{op.Call.Index, op.Return.Index} // they are equal if the call never returned
		}
		for _, i := range indices {
			e := h.Event(i)
			quotesLog := e.Kind == history.Note && (e.F == history.FAlarm || e.F == history.FExit)
			if !shown[i] && !quotesLog {
				e.Err = secret.Redact(e.Err)
				all = append(all, e)
			}
			shown[i] = true
		}
	}
	return all
}

// Part returns the text of a part of the layout, for a fence.
func (i issue) Part(name string) (string, error) {
	var b strings.Builder
	err := layout.ExecuteTemplate(&b, name, i)
	return strings.TrimSpace(b.String()), err
}

// Leader returns the member that the steps assume to lead, or "" if they assume none or several.
func (i issue) Leader() (leader string) {
	for _, s := range i.Steps {
		if leader = cmp.Or(leader, s.Leader); s.Leader != "" && s.Leader != leader {
			return ""
		}
	}
	return leader
}

// Describe is [Step] with its time, and the files and lines of the failpoints that the run has recorded. The layout
// names a common leader above the steps. Only the first step may call it the leader, because any step can depose it.
func (i issue) Describe(s fault.Scheduled) string {
	actsOnLeader := len(s.Fault.Deeds) > 0 && slices.Contains(s.Fault.Deeds[0].Nodes, s.Leader)
	if isFirst := s.Fault == i.Steps[0].Fault; i.Leader() != "" && (!isFirst || !actsOnLeader) {
		s.Leader = ""
	}
	line := fmt.Sprintf("%s: %s.", start(s), describe(i.Test.Target, s, i.Faults))
	if s.Until != nil {
		line += " End this " + start(fault.Scheduled{When: s.Until}) + ", if that is sooner."
	}
	return line
}

// maxStack limits the lines that are quoted from the start of a crash.
const maxStack = 50

// Stack returns a node's log from an alarm on, because the history has no files and lines of a stack. It returns
// nothing if the log is gone, or lacks the alarm.
func (i issue) Stack(a history.Observed[history.Alarm]) (lines []string) {
	log, err := os.OpenInRoot(filepath.Join(i.Dir, history.LogDir), a.Node+".log")
	if err != nil {
		return nil
	}
	defer log.Close()
	for s := bufio.NewScanner(log); len(lines) < maxStack && s.Scan(); {
		if lines != nil || strings.Contains(s.Text(), a.What.Line) {
			lines = append(lines, s.Text())
		}
	}
	return lines
}

// maxSpan limits the characters of a code span.
const maxSpan = 400

// maxLine limits the characters of a line in a fence.
const maxLine = 5000

// code returns text as a code span.
func code(text string) string {
	return "`" + strings.ReplaceAll(foreign.Printable(text, maxSpan), "`", "'") + "`"
}

// fence returns text in a code fence of about limit bytes at most. It says how many lines did not fit, and where a
// line has lost its middle.
func fence(limit int, text string) string {
	var b strings.Builder
	lines := strings.Split(strings.TrimSpace(text), "\n")
	for i, line := range lines {
		if runes := []rune(line); len(runes) > maxLine {
			head, tail := string(runes[:maxLine/2]), string(runes[len(runes)-maxLine/2:])
			line = fmt.Sprintf("%s [%d characters cut] %s", head, len(runes)-maxLine, tail)
		}
		line = foreign.Printable(line, 2*maxLine)
		// A longer fence would not do, because GitHub counts only 255 backticks. An indented line cannot close one.
		if strings.HasPrefix(strings.TrimLeft(line, " "), "`") {
			line = "    " + line
		}
		if b.Len()+len(line) > limit {
			fmt.Fprintf(&b, "[%s cut]\n", prose.Count(len(lines)-i, "more line"))
			break
		}
		b.WriteString(line + "\n")
	}
	return "```text\n" + b.String() + "```"
}

// row matches the rest of a line if it fits the width of an issue, and otherwise as many words as do.
var row = regexp.MustCompile(`(?m)(.{1,96})$|(.{1,96}) `)

// wrap breaks long sentences, because GitHub does not do that in a fence.
func wrap(text string) string {
	return strings.ReplaceAll(row.ReplaceAllString(text, "$1$2\n   "), "\n   \n", "\n")
}
