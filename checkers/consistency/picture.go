package consistency

import (
	"cmp"
	"fmt"
	"html"
	"slices"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/checkers/internal/referee"
	"github.com/sunder-dev/sunder/checkers/internal/register"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
)

const (
	// maxFailed limits the failed writes that a page shows beside those of its story. A partition can fail thousands.
	maxFailed = 20
	// wrongRow is the row that marks the culprit. Porcupine itself marks nothing if the first operation is illegal.
	wrongRow = "wrong call"
)

// picture is what Porcupine's page says about a key, beside the operations that Porcupine checks.
type picture struct {
	Request
	h       *history.History
	key     *keyHistory
	verdict string
	story   Story
}

// explain chooses the story of a key that is not linearizable: that of the report if it has one, or else that of v.
func (p *picture) explain(v registerViolation) {
	for _, s := range p.Stories {
		if s.Culprit >= 0 && p.h.Call(s.Culprit).Key() == p.key.name {
			p.story = s
			return
		}
	}
	f := v.finding()
	p.story = Story{Headline: "The violation: " + f.Anomaly.Why + ".", Culprit: culpritOf(v.line).Index}
	for _, e := range f.Proof {
		p.story.Events = append(p.story.Events, e.Index)
	}
}

// describe returns the labels of an excerpt's operations, its annotations, and the lines of its note.
func (p *picture) describe(e excerpt) (labels []referee.Label, annotations []porcupine.Annotation, note []string) {
	rows := map[int]int{} // by process
	label := func(op history.Op, text string) referee.Label {
		if _, ok := rows[op.Call.Process]; !ok {
			rows[op.Call.Process] = len(rows)
		}
		if op.Call.Index == p.story.Culprit {
			text = "✗ " + text
		}
		return referee.Label{Row: rows[op.Call.Process], Text: text, Tooltip: whoCalled(op)}
	}

	from, to := history.Never, time.Duration(0)
	for _, o := range e.ops {
		whole := p.h.Op(int(o.ID))
		text := describeWeakened(whole, o)
		if o.Return == register.Never {
			text += " (indeterminate)"
		}
		labels = append(labels, label(whole, text))
		from, to = min(from, whole.Call.At), max(to, whole.Call.At)
		if whole.Return.At != history.Never {
			to = max(to, whole.Return.At)
		}
	}

	others := p.otherCalls(e, from, to)
	for _, index := range others {
		op := p.h.Op(index)
		l := label(op, p.callText(op))
		annotations = append(annotations, porcupine.Annotation{
			ClientId: l.Row, Start: int64(op.Call.At), End: int64(op.Return.At), Description: l.Text,
			Details: l.Tooltip + prose.IfSet(": %s", foreign.Printable(op.Return.Err, prose.MaxText)),
		})
	}
	return labels, append(annotations, p.spans(from, to)...), p.note(e, len(others))
}

// otherCalls returns the calls to draw that an excerpt lacks: those of the story, and the failed writes of its period.
// A write of the value that the culprit returned comes first, even if it is earlier, and then the nearest ones.
func (p *picture) otherCalls(e excerpt, from, to time.Duration) []int {
	centre, found := from, history.Value{}
	if p.story.Culprit >= 0 {
		centre, found = p.h.Call(p.story.Culprit).Begin(), p.h.Call(p.story.Culprit).Answer()
	}
	if len(e.ops) == len(p.key.ops) {
		from, to = 0, history.Never
	}

	var returned, near []int
	for _, o := range p.key.recorded(p.h).Failed {
		switch c := p.h.Call(int(o.ID)); {
		case c.F() == "cas" && c.Err() == history.Mismatch: // an observation, which the excerpt has if it needs it
		case !found.Empty() && o.Value == p.key.id(found) && c.Begin() <= to:
			returned = append(returned, c.Index())
		case c.End() >= from && c.Begin() <= to:
			near = append(near, c.Index())
		}
	}
	for _, calls := range [][]int{returned, near} {
		slices.SortStableFunc(calls, func(a, b int) int {
			return cmp.Compare((p.h.Call(a).Begin() - centre).Abs(), (p.h.Call(b).Begin() - centre).Abs())
		})
	}
	calls := append(returned, near...)
	calls = calls[:min(len(calls), maxFailed)]

	for _, index := range p.story.Events {
		if event := p.h.Event(index); event.Process >= 0 && event.Kind == history.Invoke && !e.has(index) {
			calls = append(calls, index)
		}
	}
	slices.Sort(calls)
	return slices.Compact(calls)
}

// callText describes any call, also one that failed or has another key.
func (p *picture) callText(op history.Op) string {
	suffix := ""
	if op.Return.Kind == history.Fail && op.Return.Err != history.Mismatch {
		op.Return.Kind, suffix = history.Info, " (failed)" // or a compare-and-set would seem to have found another value
	}
	if op.Call.Key != p.key.name {
		suffix += " on " + prose.Key(op.Call.Key)
	}
	return prose.Quote(prose.Operation(op)) + suffix
}

func whoCalled(op history.Op) string {
	o := checking.NewTimelineOp(op, "")
	return prose.Printable(fmt.Sprintf("event %d, process %s%s", o.Index, o.Client(), prose.IfSet(" at %s", o.Node)))
}

// spans returns the annotations for the spans of a period and of the story, and for the culprit.
func (p *picture) spans(from, to time.Duration) (annotations []porcupine.Annotation) {
	spans := slices.DeleteFunc(slices.Clone(p.Spans), func(s Span) bool {
		return (s.To < from || s.From > to) && !slices.Contains(p.story.Events, s.Event)
	})
	if p.story.Culprit >= 0 {
		op := p.h.Op(p.story.Culprit)
		text := checking.NewTimelineOp(op, "").Actor() + ": " + p.callText(op)
		spans = append(spans, Span{Row: wrongRow, Text: text, Colour: "#ff9d9d", From: op.Call.At, To: op.Return.At})
	}
	slices.SortStableFunc(spans, func(a, b Span) int { return cmp.Compare(a.From, b.From) })

	// Porcupine draws the annotations of one tag over each other, so a span takes the first tag that is free.
	busyUntil := map[string]time.Duration{}
	for _, s := range spans {
		tag := s.Row
		for n := 2; busyUntil[tag] > s.From; n++ {
			tag = fmt.Sprintf("%s %d", s.Row, n)
		}
		busyUntil[tag] = s.To
		annotations = append(annotations, porcupine.Annotation{
			Tag: tag, Start: int64(s.From), End: int64(s.To), BackgroundColor: s.Colour,
			Description: foreign.Printable(s.Text, prose.MaxText), Details: prose.Printable(s.Text),
		})
	}
	return annotations
}

// note returns the lines above the drawing. others is the number of calls that are drawn but not checked.
func (p *picture) note(e excerpt, others int) (lines []string) {
	add := func(format string, args ...any) {
		lines = append(lines, prose.Printable(strings.TrimSpace(fmt.Sprintf(format, args...))))
	}
	add("The history of %s %s. Porcupine shows %d of its %s. %s",
		prose.Key(p.key.name), p.verdict, len(e.ops), prose.Count(len(p.key.ops), "operation"), e.about)
	if p.story.Culprit >= 0 {
		op := p.h.Op(p.story.Culprit)
		add("The wrong call is %s (%s). %s", p.callText(op), whoCalled(op), p.story.Headline)
	}
	if len(p.Stories) > 0 && p.Stories[0].Headline != p.story.Headline {
		add("The worst violation of the history is another one. %s", p.Stories[0].Headline)
	}

	if n := p.key.calls - len(p.key.ops); n > 0 {
		add("Not counted: %s without an effect or an answer.", prose.Count(n, "call"))
	}
	if others > 0 {
		add("In grey, and not checked by Porcupine: %s.", prose.Count(others, "call"))
	}
	if t, _ := p.h.Test(); t.Caveat != "" && p.story.Culprit >= 0 {
		add("Remark: %s.", foreign.Clip(t.Caveat, prose.MaxText))
	}
	for _, remark := range p.h.Remarks() {
		add("Remark: %s.", remark)
	}
	for _, remark := range p.Remarks {
		add("%s", remark)
	}
	return lines
}

// A drawing can be a hundred screens wide. The style and the script open it at the culprit, and keep the note and the
// texts of long annotations on the screen.
const (
	noteStyle = `<style>
body { width: max-content }
#note { position: sticky; left: 10px; max-width: calc(100vw - 50px); margin: 45px 10px -25px; line-height: 1.4 }
</style>`
	followScript = `<script>
const bars = [...document.querySelectorAll('.client-annotation-rect')]
function follow() {
  for (const bar of bars) {
    const text = bar.nextElementSibling, box = bar.getBoundingClientRect()
    const half = text.getBBox().width / 2 + 10
    const middle = Math.max(box.left + half, Math.min(innerWidth / 2, box.right - half))
    text.setAttribute('x', bar.x.baseVal.value + middle - box.left)
  }
}
addEventListener('scroll', follow)
const wrong = bars[data.Annotations.findIndex(a => a.Tag === '` + wrongRow + `')]
if (wrong) scrollTo(wrong.getBoundingClientRect().right + scrollX - innerWidth * 0.9, 0)
follow()
</script>`
)

// withNote adds a paragraph between the legend and the drawing of Porcupine's page.
func withNote(page string, note []string) string {
	const drawing, end = `<div id="canvas">`, "</body>"
	text := strings.ReplaceAll(html.EscapeString(strings.Join(note, "\n")), "\n", "<br>")
	page = strings.Replace(page, end, followScript+end, 1)
	return strings.Replace(page, drawing, noteStyle+`<p id="note">`+text+"</p>"+drawing, 1)
}
