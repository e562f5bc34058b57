// Package page renders the HTML report of one run. It is meant for users who add a [Renderer] for the evidence of their
// own checker.
package page

import (
	"bufio"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"html/template"
	"io"
	"maps"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/consistency"
	"github.com/sunder-dev/sunder/checkers/liveness"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/story"
	"github.com/sunder-dev/sunder/reports/view"
)

//go:embed templates
var templates embed.FS

var page = view.Parse("report.html.tmpl", templates)

// script is the page's only script; its Content Security Policy allows it by scriptHash.
var script, scriptHash = view.Script(templates, "templates/report.js")

// Page is the data of the report's template.
type Page struct {
	Title, Sentence, Trouble string
	Verdict                  checking.Verdict
	Heading                  verdictHeading
	Test                     history.Test
	Known                    bool // whether the history has a description of its run
	Results                  []checking.Result
	Summary                  reports.Summary
	Passes                   bool
	Answers                  []reports.Line
	KnownBugs                []string
	Shown                    map[string]bool // checkers that have evidence on the page
	AllFaults, Unconfirmed   int             // numbers of faults
	Story                    []sentence      // the sentences of the explanation
	Scene                    *drawing        // the picture of the explanation
	Steps                    []step
	Asked                    string // options that differ from the defaults
	Evidence                 []Evidence
	Hang                     *hangSection
	Counts                   []counted
	Overview                 drawing
	Faults                   []fault
	NotesError               string
	Partitions               []reports.Partition
	Facts                    []fact
	Files                    []file
	Duration                 time.Duration
	Review                   []answer
	Series                   reports.Series
	Buckets                  figures
	Script                   template.JS
	ScriptHash               template.HTMLAttr

	leaders leaders
	service *liveness.Service
	faults  []history.Fault
	totals  []consistency.Totals
	aliases *strings.Replacer // replaces node IDs in logs with node names
}

// verdictHeading is the first line of a page. Its look says whether the run succeeded, which for a control is to be
// invalid.
type verdictHeading struct {
	Look       checking.Verdict
	Text, Note string
}

// Mark returns the sign before the text.
func (h verdictHeading) Mark() string {
	return map[checking.Verdict]string{checking.Valid: "✓", checking.Invalid: "✗", checking.Unknown: "?"}[h.Look]
}

func headingOf(s reports.Summary, trouble string) verdictHeading {
	control, why := s.Control(trouble)
	h := verdictHeading{Look: control.Look(s.Verdict), Text: strings.ToUpper(s.Verdict.String())}
	switch control {
	case "":
	case reports.Passed:
		h.Note = "This run had to find a violation, and did. Its verdict is " + h.Text + "."
		h.Text = "FOUND AS EXPECTED"
	case reports.Failed:
		h.Text += ", NOT AS EXPECTED"
		fallthrough
	default:
		h.Note = "This control did not pass: " + strings.TrimSuffix(why, ": "+s.Why) // the next line has the rest
	}
	return h
}

type counted struct {
	F string
	liveness.Counts
}

type fault struct {
	history.Fault
	Detail, Seen string
}

type fact struct{ Name, Value string }

// sentence is a sentence of the story, with the period around it as a URL fragment.
type sentence struct {
	Text, Window string
	ID           int // the ID of its step
}

// aroundFact is the time shown before and after a fact of the story.
const aroundFact = 500 * time.Millisecond

type file struct{ Path, Size, SHA256 string }

// maxFaults bounds the table of faults, which keeps the page small however long the run was.
const maxFaults = 1000

// Write atomically writes the report into the run's directory, and [reports.PorcupineFile] if the report links to it.
// renderers are keyed by kind of attachment; nil means [Default].
func Write(r reports.Run, renderers map[string]Renderer) (err error) {
	if r.Dir, err = r.Place(); err != nil {
		return err
	}
	return reports.ReplaceFile(filepath.Join(r.Dir, reports.HTMLFile), func(to io.Writer) error {
		w := bufio.NewWriter(to)
		return errors.Join(draw(w, r, renderers), w.Flush())
	})
}

// draw writes a self-contained page. It returns a panic in a renderer as an error.
func draw(w io.Writer, r reports.Run, renderers map[string]Renderer) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("rendering the report panicked: %v\n%s", p, debug.Stack())
		}
	}()
	if renderers == nil {
		renderers = Default()
	}

	p := newPage(r)
	p.addHeadline(r)
	p.show(r, renderers, p.faults) // before the pictures, which use what the attachments have measured
	p.addPictures(r)
	p.addReview(r)
	p.addTables()
	return page.Execute(w, struct {
		Page
		Checks    []check
		Porcupine *porcupineLink
	}{*p, p.checks(), writePorcupine(r)})
}

func newPage(r reports.Run) *Page {
	notes := r.History.Notes()
	p := &Page{
		Verdict: checking.Worst(r.Results), Results: r.Results, Trouble: r.Trouble,
		Summary: r.Summarize(), Duration: r.History.End(), Files: files(r.Dir), Shown: make(map[string]bool),
		leaders: leadersOf(r.History), faults: notes.Faults, aliases: aliasesOf(notes),
		service: liveness.Measure(r.History),
		Passes:  r.Passes(), KnownBugs: r.KnownBugs(), Answers: r.Overview(), Script: script, ScriptHash: scriptHash,
	}
	if err := notes.Err(); err != nil {
		p.NotesError = err.Error()
	}
	p.Test, p.Known = r.History.Test()
	return p
}

// addHeadline adds the title, the reason for the verdict, and the story of a violation.
func (p *Page) addHeadline(r reports.Run) {
	s := p.Summary
	p.Heading = headingOf(s, r.Trouble)
	p.Title = "history"
	if p.Known {
		p.Title = fmt.Sprintf("%s · %s · %s · seed %d",
			p.Test.Target, p.Test.Workload, p.Test.Nemesis, p.Test.Seed)
	}
	p.Asked = strings.TrimSpace(strings.Replace(" "+s.Variant, " bug="+s.Bug, "", 1))

	p.Sentence = s.Why
	if r.Trouble != "" { // the page shows the error separately
		p.Sentence = r.Sentence()
		if s.Story != nil {
			p.Sentence = s.Story.Headline
		}
	}
	if s.Story != nil {
		for _, f := range s.Story.Facts {
			p.Story = append(p.Story, sentence{f.Text, view.Window(max(0, f.At-aroundFact), f.At+aroundFact), f.Index})
		}
	}
}

// addPictures adds the stacks of a hang, the scene of a violation, and the overview of the whole run.
func (p *Page) addPictures(r reports.Run) {
	violation := p.Summary.Story
	p.Hang = p.hangOf(r.History.Notes().Hangs)
	p.Scene = p.drawScene(r.History, violation)
	p.Steps = p.steps(r.History, r.Dir)

	seen := history.Never
	if violation != nil {
		if i := slices.IndexFunc(violation.Facts, func(f story.Fact) bool { return f.Culprit }); i >= 0 {
			seen = violation.Facts[i].At
		}
	}
	p.Overview, p.Buckets = p.overview(r.History, seen)
}

// addReview adds what a run covered, and how it compares with earlier ones. An imported history has neither.
func (p *Page) addReview(r reports.Run) {
	if !p.Known {
		return
	}
	p.Review = review(r.History, p.Test, p.service, r.Results)
	p.Partitions = reports.Partitions(r.History, p.service)
	p.Series = reports.SeriesOf(r.Dir, p.Summary)
}

// addTables adds the faults, and the facts of the build and the options.
func (p *Page) addTables() {
	p.AllFaults = len(p.faults)
	for _, f := range p.faults {
		if !f.Confirmed {
			p.Unconfirmed++
		}
		if len(p.Faults) < maxFaults { // the picture and the history still have them all
			p.Faults = append(p.Faults, fault{f, view.Clip(detail(f), 300), view.Clip(inWords(f.Evidence), 300)})
		}
	}

	for _, m := range []map[string]string{p.Test.Build, p.Test.Options} {
		for _, name := range slices.Sorted(maps.Keys(m)) {
			p.Facts = append(p.Facts, fact{name, m[name]})
		}
	}
}

// detail describes the nodes that a fault hit, and its impact.
func detail(f history.Fault) string {
	if f.DeclaredImpact == nil { // the description is all that was recorded
		return inWords(f.FaultEvent.Fault)
	}
	var what struct {
		Selector string   `json:"aim"`
		Nodes    []string `json:"nodes"`
	}
	if json.Unmarshal(f.FaultEvent.Fault, &what) != nil {
		return string(f.FaultEvent.Fault)
	}
	var words []string
	add := func(text string) {
		if text != "" {
			words = append(words, text)
		}
	}
	add(strings.Join(what.Nodes, " "))
	if what.Selector != "" {
		add("(" + what.Selector + ")")
	}
	for _, links := range []struct {
		how  string
		many int
	}{{"cut", len(f.Impact.Cut)}, {"lossy", len(f.Impact.Lossy)}, {"slow", len(f.Impact.Slow)},
		{"garbled", len(f.Impact.Garbled)}} {
		if links.many > 0 {
			add(prose.Count(links.many, "link") + " " + links.how)
		}
	}
	if len(f.Impact.Version) > 0 {
		add("running another version")
	}
	if len(f.Impact.Stranded) > 0 {
		add("cut off from clients")
	}
	return strings.Join(words, " ")
}

// Calls counts the calls as the terminal does: a compare-and-set that found another value got a correct answer.
func (p Page) Calls() string {
	mismatches := 0
	for _, c := range p.Counts {
		mismatches += c.Mismatch
	}
	return fmt.Sprintf("%s completed, %d without effect, %d indeterminate",
		prose.Count(p.Summary.OK+mismatches, "call"), p.Summary.Fail-mismatches, p.Summary.Info)
}

// Sites describes the sites of the cluster; it is empty if there is only one.
func (p Page) Sites() string {
	var sites []string
	for _, nodes := range p.Test.Sites {
		sites = append(sites, strings.Join(nodes, " "))
	}
	if sites == nil {
		return ""
	}
	return fmt.Sprintf("sites %s, %s apart", strings.Join(sites, " | "), p.Test.SitesApart)
}

// files lists the files of the run directory, except the nodes' data.
func files(dir string) []file {
	var files []file
	_ = filepath.WalkDir(dir, func(path string, d os.DirEntry, err error) error {
		if err != nil {
			return filepath.SkipDir // skip unreadable directories
		}
		if d.IsDir() {
			return nil
		}
		rel, relErr := filepath.Rel(dir, path)
		info, infoErr := d.Info()
		rewritten := rel == reports.HTMLFile || rel == reports.PorcupineFile
		if relErr == nil && infoErr == nil && !rewritten && !strings.HasPrefix(rel, ".") &&
			!strings.HasPrefix(rel, history.DataDir+string(filepath.Separator)) {
			sum, err := sumOf(path)
			if err != nil {
				sum = "cannot be read: " + err.Error()
			}
			files = append(files, file{filepath.ToSlash(rel), size(info.Size()), sum})
		}
		return nil
	})
	return files
}

func sumOf(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	sum := sha256.New()
	if _, err := io.Copy(sum, f); err != nil {
		return "", err
	}
	return hex.EncodeToString(sum.Sum(nil)), nil
}

func size(n int64) string {
	switch {
	case n >= 1<<20:
		return fmt.Sprintf("%.1f MiB", float64(n)/(1<<20))
	case n >= 1<<10:
		return fmt.Sprintf("%.1f KiB", float64(n)/(1<<10))
	default:
		return fmt.Sprintf("%d B", n)
	}
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
