package page

import (
	"cmp"
	"encoding/json"
	"fmt"
	"html/template"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/consistency"
	"github.com/sunder-dev/sunder/checkers/coordination"
	"github.com/sunder-dev/sunder/checkers/liveness"
	"github.com/sunder-dev/sunder/checkers/raftrules"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/view"
)

// Renderer renders one kind of attachment. It decodes the data and adds it to the page, usually as [Evidence]. The page
// adds the context: faults, leaders and log lines from the same period.
type Renderer func(p *Page, of string, data json.RawMessage) error

// Default returns the built-in renderers, by kind of attachment.
func Default() map[string]Renderer {
	return map[string]Renderer{
		checking.KindTimeline:    (*Page).timeline,
		coordination.KindTenures: (*Page).tenures,
		coordination.KindClaims:  (*Page).claims,
		raftrules.KindStates:     (*Page).states,
		liveness.KindExits:       (*Page).exits,
		liveness.KindAlarms:      (*Page).alarms,
		consistency.KindCycle:    (*Page).cycle,
		consistency.KindTotals:   (*Page).keepTotals,
		raftrules.KindMessages:   (*Page).messages,
		liveness.KindCounts:      (*Page).counts,
		checking.KindText:        (*Page).text,
	}
}

// maxEvidence limits the findings shown for one checker, and allEvidence those for all checkers. At least one per
// checker is shown; results.json has them all.
const (
	maxEvidence = 5
	allEvidence = 30
)

// Evidence is a rendered attachment, and the period of the run that it concerns.
type Evidence struct {
	Of, Heading string
	Figures     []Figure // only this package can draw figures
	Table       Table
	Text        string
	From, To    time.Duration // both 0 if it concerns no particular period
	Drawn       bool          // the figures already show the period's faults and leaders
	// The page sets the remaining fields.
	Anchor   string // the HTML id, for a checker's first evidence
	Window   string // the period as a URL fragment
	Moment   *drawing
	Logs     []logLine
	LogsLeft int
}

// Figure is a drawing with a caption. If it has a summary, it is collapsed under that text.
type Figure struct {
	drawing
	Caption, Summary string
}

// Table is a table with a header row. A table without rows is not shown.
type Table struct {
	Head []string
	Rows [][]string
}

// maxLogBytes limits the total size of log excerpts in a page, after HTML escaping.
const maxLogBytes = 2 << 20

// margin is how much of the run is shown around a violation.
const margin = time.Second

// Add adds evidence to the page.
func (p *Page) Add(e Evidence) { p.Evidence = append(p.Evidence, e) }

// explainedFirst returns attachments with the proof of the headline in front.
func (p *Page) explainedFirst(h *history.History, all []checking.Attachment) []checking.Attachment {
	for i, a := range all {
		if a.Kind != checking.KindTimeline {
			continue
		}
		if t, err := checking.Decode[checking.Timeline](a.Data); err == nil && p.Summary.Story.Explains(h, t) {
			return slices.Concat(all[i:i+1], all[:i], all[i+1:])
		}
	}
	return all
}

// show renders all attachments. An attachment without a working renderer is shown as raw text.
func (p *Page) show(r reports.Run, renderers map[string]Renderer, faults []history.Fault) {
	for _, result := range r.Results {
		for _, a := range p.explainedFirst(r.History, result.Attach) {
			render, ok := renderers[a.Kind]
			if !ok || render(p, result.Checker, a.Data) != nil {
				p.Add(Evidence{Of: result.Checker, Heading: a.Kind, Text: view.Clip(string(a.Data), 10_000)})
			}
		}
	}
	if len(p.Evidence) > maxEvidence {
		// Keep a few from every checker: one checker's first finding explains more than another's tenth.
		kept, most := make(map[string]int), max(1, min(maxEvidence, allEvidence/len(r.Results)))
		p.Evidence = slices.DeleteFunc(p.Evidence, func(e Evidence) bool { kept[e.Of]++; return kept[e.Of] > most })
	}
	room := maxLogBytes
	for i := range p.Evidence {
		e := &p.Evidence[i]
		if !p.Shown[e.Of] {
			e.Anchor, p.Shown[e.Of] = e.Of, true
		}
		if e.To == 0 {
			continue
		}
		e.Window = view.Window(e.From-margin, e.To+margin)
		if !e.Drawn && len(faults)+len(r.History.Notes().Claims)+len(r.History.Notes().Statuses) > 0 {
			picture := moment(faults, p.leaders, e.From, e.To)
			e.Moment = &picture
		}
		if p.Known {
			e.Logs, e.LogsLeft = p.nodeLogs(r.Dir, e.From-margin, e.To+margin)
			e.Logs = append(e.Logs, answers(r.History, e.From-margin, e.To+margin)...)
			slices.SortStableFunc(e.Logs, func(a, b logLine) int { return cmp.Compare(a.At, b.At) })
			for n, l := range e.Logs {
				room -= len(template.HTMLEscapeString(l.Text))
				if room < 0 {
					e.Logs, e.LogsLeft = e.Logs[:n], e.LogsLeft+len(e.Logs)-n
					break
				}
			}
		}
	}
}

// text renders a plain-text attachment.
func (p *Page) text(of string, data json.RawMessage) error {
	text, err := checking.Decode[string](data)
	if err != nil {
		return err
	}
	p.Add(Evidence{Of: of, Heading: "Details", Text: view.Clip(strings.TrimSpace(text), 10_000)})
	return nil
}

// states shows the nodes whose states have diverged.
func (p *Page) states(of string, data json.RawMessage) error {
	seen, err := checking.Decode[[]raftrules.ObservedState](data)
	if err != nil || len(seen) == 0 {
		return err
	}
	e := Evidence{
		Of:      of,
		Heading: "The states of nodes have diverged",
		Table:   Table{Head: []string{"Node", "Position", "State hash", "Seen at", "Event"}},
		From:    seen[0].At,
		To:      seen[0].At,
	}
	for _, s := range seen {
		e.From, e.To = min(e.From, s.At), max(e.To, s.At)
		e.Table.Rows = append(
			e.Table.Rows,
			[]string{s.Node, s.Place, view.Clip(s.Hash, 100), view.At(s.At), fmt.Sprint(s.Index)},
		)
	}
	p.Add(e)
	return nil
}

// exits renders nodes that exited unexpectedly.
func (p *Page) exits(of string, data json.RawMessage) error {
	exits, err := checking.Decode[[]liveness.Exit](data)
	for _, x := range exits {
		p.Add(Evidence{
			Of: of, Heading: fmt.Sprintf("Node %s exited unexpectedly at %s", x.Node, view.At(x.At)),
			From: x.At, To: x.At, Text: strings.Join(x.Log, "\n"),
		})
	}
	return err
}

// alarms renders panics and corruption alarms from the logs.
func (p *Page) alarms(of string, data json.RawMessage) error {
	lines, err := checking.Decode[[]liveness.Exit](data)
	for _, x := range lines {
		p.Add(Evidence{
			Of: of, Heading: fmt.Sprintf("%s logged at %s", x.Node, view.At(x.At)), From: x.At, To: x.At,
			Text: strings.Join(x.Log, "\n"),
		})
	}
	return err
}

// counts renders the number of outcomes for each kind of operation.
func (p *Page) counts(_ string, data json.RawMessage) error {
	counts, err := checking.Decode[map[string]liveness.Counts](data)
	for _, f := range sortedKeys(counts) {
		p.Counts = append(p.Counts, counted{f, counts[f]})
	}
	return err
}
