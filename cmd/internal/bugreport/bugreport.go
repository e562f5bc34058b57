// Package bugreport describes a finding in Markdown, for an issue of the server's maintainers, who do not have sunder.
//
// All text that comes from a run or from its user stands in a code fence or a code span, where GitHub interprets
// nothing. Each fence has a limit in bytes, and says what it leaves out.
package bugreport

import (
	"embed"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"text/template"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/prose"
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
	// Settings are the flags of 'sunder run' that differ from their defaults. They must have no secrets.
	Settings map[string]string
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

var layout = template.Must(template.New("issue.md.tmpl").Funcs(template.FuncMap{
	"code": code, "fence": fence, "wrap": wrap, "join": strings.Join, "count": prose.Count,
}).ParseFS(templates, "issue.md.tmpl"))

// issue is the data of the layout.
type issue struct {
	Report
	Test                 history.Test
	Story                *story.Story
	HadFaults            bool
	Round, Events, Crash []string
	Logs                 []string
	// Confidential says that the servers got a secret from the user's configuration. The history does not have its
	// value, so it cannot be masked where a server repeats it, and the report must quote no log.
	Confidential bool
}

// Lines returns the lines of a part of the layout, without secrets.
func (i issue) Lines(part string) ([]string, error) {
	var b strings.Builder
	err := layout.ExecuteTemplate(&b, part, i)
	return strings.Split(mask(strings.TrimSpace(b.String())), "\n"), err
}

// Write writes the report. It returns an error if the run cannot be read, or has no finding with the signature.
func (r Report) Write(w io.Writer) error {
	h, _, err := history.ReadDir(r.Dir) // the warning is about a last line that was cut, which no proof has
	if err != nil {
		return fmt.Errorf("read the run of the finding: %w", err)
	}
	result, err := r.result(h)
	if err != nil {
		return err
	}
	finding := result.Findings[0]
	notes := h.Notes()

	data := issue{
		Report:    r,
		Story:     story.Of(h, []checking.Result{result}),
		HadFaults: len(notes.Faults) > 0,
		Events:    events(h, finding),
		Crash:     crash(notes, finding),
	}
	data.Test, _ = h.Test() // an imported history has no description
	data.Confidential = slices.ContainsFunc(data.Test.Settings, func(s history.Setting) bool {
		return s.Source == history.FromFile && s.Value == ""
	})
	data.Logs = page.StoryLogs(r.Dir, h, data.Story, finding.Nodes)
	sources := failpointSources(notes.Faults)
	for i, s := range r.Steps {
		line := describe(data.Test.Target, s, sources)
		data.Round = append(data.Round, fmt.Sprintf("%d. At %v: %s.", i+1, time.Duration(s.At), line))
	}

	if err := layout.Execute(w, data); err != nil {
		return fmt.Errorf("write %s: %w", File, err)
	}
	return nil
}

// result returns an invalid result that has only the first finding with the signature, even if the run tolerated it.
func (r Report) result(h *history.History) (checking.Result, error) {
	path := filepath.Join(r.Dir, reports.ResultsFile)
	text, err := os.ReadFile(path)
	if err != nil {
		return checking.Result{}, fmt.Errorf("read the run of the finding: %w", err)
	}
	file, err := checking.Decode[struct{ Results []checking.Result }](text)
	if err != nil {
		return checking.Result{}, fmt.Errorf("%s: %w", path, err)
	}
	for _, result := range file.Results {
		result.Verdict = checking.Invalid
		result.Findings = slices.DeleteFunc(slices.Concat(result.Findings, result.Tolerated), func(f checking.Finding) bool {
			return !f.HasSignature(r.Signature)
		})
		if len(result.Findings) > 0 {
			result.Findings = result.Violations(h)[:1]
			return result, nil
		}
	}
	return checking.Result{}, fmt.Errorf("%s has no finding with the signature %q", path, r.Signature)
}

// events returns the calls and observations of a proof as the history has them. The culprit comes first, so that it
// is the last to be left out.
func events(h *history.History, f checking.Finding) []string {
	var culprits, others []string
	shown := map[int]bool{}
	for _, evidence := range f.Proof {
		e := h.Event(evidence.Index)
		quotesLog := e.F == history.FAlarm || e.F == history.FExit
		if shown[e.Index] || e.Process < 0 && quotesLog {
			continue
		}
		lines := []string{eventLine("observed", e)}
		if e.Process >= 0 {
			op := h.Op(h.Invocation(e.Index))
			shown[op.Call.Index] = true
			shown[op.Return.Index] = true
			lines = []string{eventLine("request ", op.Call), "response none"}
			if op.Return.Index != op.Call.Index {
				lines[1] = eventLine("response", h.Event(op.Return.Index)) // with the time even of a timeout
			}
		}
		if evidence.Culprit {
			culprits = append(append(culprits, lines...), "")
		} else {
			others = append(others, lines...)
		}
	}
	return append(culprits, others...)
}

func eventLine(label string, e history.Event) string {
	e.Err = mask(e.Err)
	return fmt.Sprintf("%s %.6fs %s", label, e.At.Seconds(), strings.TrimSpace(string(e.Line())))
}

// crash returns the alarms of a proof with their stacks, and the last output of the nodes that exited.
func crash(notes *history.Notes, f checking.Finding) (lines []string) {
	proof := f.Events()
	var crashed []string
	for _, a := range notes.Alarms {
		if slices.Contains(proof, a.Index) {
			stack := notes.Backtraces[a.Index]
			lines = append(lines, a.Node+" logged: "+a.What.Line, stack.Detail)
			lines = append(lines, stack.Frames...)
			crashed = append(crashed, a.Node)
		}
	}
	for _, e := range notes.Exits {
		followsAlarm := slices.Contains(crashed, e.Node) && e.At >= f.From
		if followsAlarm || slices.Contains(proof, e.Index) {
			lines = append(lines, "", "The last output of "+e.Node+", which exited at "+prose.Seconds(e.At)+":")
			return append(lines, e.What.Log...)
		}
	}
	return lines
}
