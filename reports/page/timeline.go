package page

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports/view"
)

// Dimensions of a timeline.
const (
	timelineWidth = 1100.0
	rowHeight     = 34.0
	barHeight     = 22.0
	processGutter = 130.0
	letterWidth   = 6.4 // approximate
	spanWidth     = 30  // approximate room per call or return in a crowded picture
)

const timelineCaption = "Each bar is a call, from its invocation to its response. A dashed bar is indeterminate: it " +
	"may take effect at any later time. The order of calls is exact, but quiet periods are compressed."

// timeline renders a set of operations that has no legal order.
func (p *Page) timeline(of string, data json.RawMessage) error {
	t, err := checking.Decode[checking.Timeline](data)
	if err != nil {
		return err
	}
	e := Evidence{
		Of: of,
		Heading: fmt.Sprintf("%s: %d of its %d operations, %s", view.Capital(t.Subject()), len(t.Ops), t.Whole,
			cmp.Or(t.About, "which have no legal order")),
		Figures: []Figure{{drawing: drawTimeline(t.Key, t.Ops, nil, timelineWidth)}},
		Text:    t.Text(),
	}
	e.Figures[0].Caption = strings.Join(append(t.Hints(), timelineCaption), " ")
	if len(t.Near) > 0 {
		e.Figures = append(e.Figures, Figure{
			drawing: drawTimeline(t.Key, t.Ops, t.Near, spanWidth*float64(len(t.Near)+len(t.Ops))*2),
			Summary: fmt.Sprintf("With the %d nearest other operations on the key",
				len(t.Near))})
	}
	for _, o := range t.Ops {
		if o.Culprit { // the period of interest is the impossible call, not the whole set
			e.From, e.To = o.Call, o.Return
			if e.To == history.Never {
				e.To = e.From // the call never returned
			}
		}
	}
	p.Add(e)
	return nil
}

// drawTimeline draws operations, and others near them, as bars with one row per process. Order and overlap are exact,
// but lengths are not; see [fold].
func drawTimeline(key string, ops, near []checking.TimelineOp, width float64) drawing {
	all := slices.Concat(ops, near)
	slices.SortStableFunc(all, func(a, b checking.TimelineOp) int { return a.Index - b.Index })
	width = max(width, timelineWidth)
	s := timelineAxis(all, width)
	d := drawing{W: width, Label: "Operations on key " + key + " as bars over time, one row per process"}
	if width > timelineWidth {
		d.Wide = width
	}
	rows := make(map[int]float64)
	for _, o := range all {
		if _, ok := rows[o.Process]; !ok {
			y := 26 + rowHeight*float64(len(rows))
			rows[o.Process] = y
			d.text(processGutter-10, y+15, "name", "end", fmt.Sprintf("process %s at %s", o.Client(), view.Clip(o.Node, 8)))
			d.line(processGutter, y+rowHeight-5, width-10, y+rowHeight-5, "grid")
		}
	}
	d.H = 26 + rowHeight*float64(len(rows)) + 20
	labelled := math.Inf(-1)
	for i, point := range s.points {
		x := s.xs[i]
		d.line(x, 20, x, d.H-18, "grid")
		if x-labelled >= 62 {
			d.text(x, d.H-5, "tick", "middle", fmt.Sprintf("%.4f s", point.Seconds()))
			labelled = x
		}
	}
	for i, o := range all {
		y, x := rows[o.Process], s.x(o.Call)
		end, class := s.x(o.Return), "op"
		if o.Return == history.Never {
			end, class = width-10, "op doubt"
		}
		text := o.Text
		switch {
		case o.Culprit:
			class += " culprit"
			text += "  ✗ impossible"
		case o.Order > 0:
			text = fmt.Sprintf("%d. %s", o.Order, text)
		case !slices.Contains(ops, o):
			class += " near"
		}
		d.box(
			x,
			y,
			end-x,
			barHeight,
			class,
			fmt.Sprintf("%s\nprocess %s at %s\n%s to %s",
				o.Text, o.Client(), o.Node, view.At(o.Call), view.At(o.Return)))
		// The text may extend past its bar, but not into the next bar of the row.
		room := width - x
		for _, next := range all[i+1:] {
			if next.Process == o.Process {
				room = s.x(next.Call) - x
				break
			}
		}
		if letters := int((room - 6) / letterWidth); letters < utf8.RuneCountInString(text) {
			text = view.Clip(text, max(letters, 1))
		}
		d.text(x+4, y+15, "inbar", "start", view.Clip(text, 80))
	}
	return d
}

// timelineAxis returns an axis through all calls and returns. It leaves room on the right for indeterminate calls and
// for the text of the last bar.
func timelineAxis(ops []checking.TimelineOp, width float64) fold {
	var points []time.Duration
	for _, o := range ops {
		points = append(points, o.Call)
		if o.Return != history.Never {
			points = append(points, o.Return)
		}
	}
	return newFold(points, processGutter+10, width-210)
}
