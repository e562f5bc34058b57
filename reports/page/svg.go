package page

import (
	"fmt"
	"math"
	"strings"
	"time"
)

// drawing is a picture made of basic shapes. The template writes it as inline SVG and escapes all text, which may come
// from a target.
type drawing struct {
	W, H  float64
	Label string // for screen readers
	Rects []rect
	Lines []line
	Paths []stroke
	Texts []label
	// To, Left and Right describe the time axis of a zoomable picture: it runs from 0 to To seconds, between the x
	// coordinates Left and Right.
	To, Left, Right float64
	// Wide is the minimum width in CSS pixels; narrower screens scroll, and say so.
	Wide float64
	// Narrow, if set, replaces the picture on a narrow screen.
	Narrow *drawing
}

type rect struct {
	X, Y, W, H   float64
	Class, Title string
}

type line struct {
	X1, Y1, X2, Y2 float64
	Class          string
}

type stroke struct{ D, Class string }

type label struct {
	X, Y                float64
	Class, Anchor, Text string
}

// box adds a rectangle, widened if it would be invisible.
func (d *drawing) box(x, y, w, h float64, class, title string) {
	d.Rects = append(d.Rects, rect{round(x), round(y), round(max(w, 1.5)), round(h), class, title})
}

func (d *drawing) line(x1, y1, x2, y2 float64, class string) {
	d.Lines = append(d.Lines, line{round(x1), round(y1), round(x2), round(y2), class})
}

func (d *drawing) text(x, y float64, class, anchor, text string) {
	d.Texts = append(d.Texts, label{round(x), round(y), class, anchor, text})
}

// curve adds a line through points, with a gap wherever y is NaN.
func (d *drawing) curve(xs, ys []float64, class string) {
	var b strings.Builder
	down := false
	for i := range xs {
		if math.IsNaN(ys[i]) {
			down = false
			continue
		}
		command := "M"
		if down {
			command = "L"
		}
		fmt.Fprintf(&b, "%s%.1f %.1f", command, xs[i], ys[i])
		down = true
	}
	if b.Len() > 0 {
		d.Paths = append(d.Paths, stroke{b.String(), class})
	}
}

func round(x float64) float64 { return math.Round(x*10) / 10 }

// axis maps times linearly to x coordinates.
type axis struct {
	from, to    time.Duration
	left, right float64
}

func (a axis) x(t time.Duration) float64 {
	t = min(max(t, a.from), a.to)
	if a.to <= a.from {
		return a.left
	}
	return a.left + (a.right-a.left)*float64(t-a.from)/float64(a.to-a.from)
}

// shows reports whether a period overlaps the axis.
func (a axis) shows(from, to time.Duration) bool { return to >= a.from && from <= a.to }

// ticks returns round times that divide the axis into parts that are wide enough for a label.
func (a axis) ticks() []time.Duration {
	span := a.to - a.from
	step := time.Millisecond
	most := time.Duration(min(12, max(1, (a.right-a.left)/50)))
	for i := 0; span/step > most; i++ { // 1, 2, 5, 10, 20, ...
		if i%3 == 1 {
			step = step * 5 / 2
		} else {
			step *= 2
		}
	}
	var ticks []time.Duration
	for t := a.from.Truncate(step); t <= a.to; t += step {
		if t >= a.from {
			ticks = append(ticks, t)
		}
	}
	return ticks
}
