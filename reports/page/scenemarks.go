package page

import (
	"fmt"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports/internal/impact"
	"github.com/sunder-dev/sunder/reports/story"
	"github.com/sunder-dev/sunder/reports/view"
)

// mark is an operation, a fault or an observation in a lane. It has a caption and, unless it is an observation, a bar.
// Marks in one row never overlap.
type mark struct {
	from, to     float64 // the ends of the bar
	class, title string
	// The caption consists of the fact's number, if any, and a label.
	number  int
	label   string
	culprit bool
	caption float64 // the caption's left edge
	before  bool    // the caption is left of the bar, with the number last
}

// maxLabel limits the length of a label, so that it always fits on one side of its bar.
const maxLabel = 64

func (m mark) captionWidth() float64 {
	if m.number == 0 {
		return widthOf(m.label)
	}
	return sceneBar + sceneMargin + widthOf(m.label)
}

// captioned places the caption in the first position with enough room: inside the bar, after it, or before it.
func (m mark) captioned() mark {
	m.label = view.Clip(m.label, maxLabel)
	switch width := m.captionWidth(); {
	case m.class == "" && m.from+width <= sceneRight:
		m.caption = m.from
	case m.class == "":
		m.caption, m.class, m.to = m.from-width-sceneMargin, "instant", m.from+2
		m.before = true
	case width+sceneMargin <= m.to-m.from:
		m.caption = m.from + sceneMargin/2
	case m.to+sceneMargin+width <= sceneRight:
		m.caption = m.to + sceneMargin
	default:
		m.caption, m.before = max(sceneLeft, m.from-sceneMargin-width), true
	}
	return m
}

func (m mark) overlaps(other mark) bool {
	left := func(m mark) float64 { return min(m.from, m.caption) }
	right := func(m mark) float64 { return max(m.to, m.caption+m.captionWidth()) + sceneMargin }
	return left(m) < right(other) && left(other) < right(m)
}

// place puts a mark into the first row of a lane that has room for it. It adds a row unless the lane has maxRows.
func (c *scene) place(name string, m mark, maxRows int) {
	if !slices.Contains(c.names, name) {
		c.names = append(c.names, name)
	}
	m = m.captioned()
	for i, row := range c.rows[name] {
		if !slices.ContainsFunc(row, m.overlaps) {
			c.rows[name][i] = append(row, m)
			return
		}
	}
	if len(c.rows[name]) < maxRows {
		c.rows[name] = append(c.rows[name], []mark{m})
	}
}

// placeFacts places every fact of the story that is about a node.
func (c *scene) placeFacts() {
	for i, f := range c.story.Facts {
		for _, name := range c.lanesOf(f) {
			m := c.factMark(f, name)
			m.number, m.title, m.culprit = i+1, f.Text, f.Culprit
			c.place(name, m, len(c.story.Facts))
		}
	}
}

// fault returns the fault that a fact refers to, if any.
func (c *scene) fault(f story.Fact) (history.Fault, bool) {
	i := slices.IndexFunc(c.page.faults, func(fault history.Fault) bool { return fault.Index == f.Index })
	if i < 0 {
		return history.Fault{}, false
	}
	return c.page.faults[i], true
}

// lanesOf returns the nodes that a fact concerns. A fault that names no node concerns all.
func (c *scene) lanesOf(f story.Fact) []string {
	if fault, ok := c.fault(f); ok {
		if nodes := hitBy(fault.Impact); len(nodes) > 0 {
			return nodes
		}
		return c.page.leaders.nodes
	}
	if f.Label == "" || f.Index < 0 || f.Index >= c.h.Len() || c.h.Event(f.Index).Node == "" {
		return nil
	}
	return []string{c.h.Event(f.Index).Node}
}

// hitBy returns the nodes in whose lanes a fault is drawn. For a partition, that is the smaller side.
func hitBy(t history.Impact) []string {
	nodes := slices.Concat(t.Down, t.Stranded, t.Disk, t.Clock, t.Frozen, t.Version,
		impact.Isolated(t.Cut), impact.Isolated(slices.Concat(t.Lossy, t.Slow, t.Garbled)))
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// factMark returns the bar and the label of a fact in a lane.
func (c *scene) factMark(f story.Fact, name string) mark {
	if fault, ok := c.fault(f); ok {
		return c.faultMark(fault, name)
	}
	op, ok := c.call(f)
	if !ok {
		return mark{from: c.x(f.At), to: c.x(f.At), label: f.Label}
	}
	m := mark{from: c.x(op.Call.At), to: c.x(op.Return.At), class: "op", label: strings.ReplaceAll(f.Label, "->", "→")}
	if c.h.Notes().Lasts(op.Call.F) { // a watch continues after the violation
		m.to = c.x(f.At)
	}
	m.to = max(m.to, m.from+sceneMargin)
	if _, value := callWords(op); value != "" {
		if _, ok := c.colour[value]; !ok {
			c.colour[value] = len(c.colour) % 4
		}
		m.class += fmt.Sprintf(" v%d", c.colour[value])
	}
	if op.Return.At == history.Never {
		m.class, m.label = m.class+" doubt", m.label+" (no answer)"
	}
	if f.Culprit {
		m.class += " culprit"
	}
	return m
}

// faultMark returns the bar and the label of a fault in a lane.
func (c *scene) faultMark(f history.Fault, name string) mark {
	m := mark{from: c.x(f.Since()), to: c.x(impact.Until(f)), title: story.FaultSentence(f)}
	m.class, m.label = classImpaired, f.F
	switch t := f.Impact; {
	case slices.Contains(t.Killed, name):
		m.class, m.label = classDead, impact.State(t, name)
	case slices.Contains(t.Unplugged, name):
		m.class, m.label = classCut, impact.State(t, name)
	case slices.Contains(t.Down, name):
		m.class, m.label = classPaused, impact.State(t, name)
	case len(impact.Peers(t.Cut, name)) > 0:
		m.class, m.label = classCut, "cut off from "+strings.Join(impact.Peers(t.Cut, name), " ")
	}
	return m
}

// maxOtherRows limits the rows that a lane uses for faults which the story does not mention.
const maxOtherRows = 3

// placeOtherFaults adds the other crashes and partitions from the period of the violation, latest first, while there is
// room. They have no number, and a label only if it fits inside the bar.
func (c *scene) placeOtherFaults() {
	for _, f := range slices.Backward(c.page.faults) {
		if c.inStory(f) || f.Since() > c.story.At || f.Healed < max(c.story.From, c.from) {
			continue
		}
		for _, name := range hitBy(history.Impact{Down: f.Impact.Down, Cut: f.Impact.Cut}) {
			m := c.faultMark(f, name)
			if m.captionWidth()+sceneMargin > m.to-m.from {
				m.label = ""
			}
			if slices.Contains(c.names, name) {
				c.place(name, m, maxOtherRows)
			}
		}
	}
}
