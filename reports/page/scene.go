package page

import (
	"fmt"
	"slices"
	"strconv"
	"time"
	"unicode/utf8"

	"github.com/sunder-dev/sunder/checkers/coordination"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/reports/internal/impact"
	"github.com/sunder-dev/sunder/reports/story"
	"github.com/sunder-dev/sunder/reports/view"
)

// Dimensions of a scene.
const (
	sceneWidth  = 1100.0
	sceneLeft   = 64.0
	sceneRight  = sceneWidth - 12
	sceneRow    = 19.0
	sceneBar    = 15.0 // the height of a bar, and the size of a fact's number box
	sceneMargin = 4.0  // between the parts of a mark, and between nodes
)

// scene is the picture of a story. Each node has a lane: the top row shows when it led, and the rows below show the
// story's numbered facts and the node's other faults.
type scene struct {
	drawing
	fold
	h        *history.History
	page     *Page
	story    *story.Story
	names    []string            // lane names, from the top
	rows     map[string][][]mark // by lane
	colour   map[string]int      // by value
	used     map[string]bool     // CSS classes that the legend must explain
	held     []coordination.Tenure
	from, to time.Duration
}

// aroundScene is the time shown before the first fact and after the last.
const aroundScene = 50 * time.Millisecond

// drawScene draws the facts of a story. It returns nil if there are none.
func (p *Page) drawScene(h *history.History, s *story.Story) *drawing {
	if s == nil || len(s.Facts) == 0 || len(p.leaders.nodes) == 0 {
		return nil
	}
	c := &scene{
		h: h, page: p, story: s, names: slices.Clone(p.leaders.nodes), held: p.held(s), from: history.Never,
		rows: map[string][][]mark{}, colour: map[string]int{}, used: map[string]bool{},
	}
	c.W, c.Wide = sceneWidth, 900
	c.Label = "What happened, one row per node; the numbers refer to the sentences above"
	c.measure()
	c.placeFacts()
	c.placeOtherFaults()
	y := 30.0
	for _, name := range c.names {
		y += c.lane(name, y) + 2*sceneMargin
	}
	c.times(y)
	c.H = c.legend(y + 22)
	return &c.drawing
}

// call returns the client call that a fact refers to, if any.
func (c *scene) call(f story.Fact) (history.Op, bool) {
	if f.Index < 0 || f.Index >= c.h.Len() || c.h.Event(f.Index).Process < 0 {
		return history.Op{}, false
	}
	return c.h.Op(c.h.Invocation(f.Index)), true
}

// measure builds the time axis from the times of the facts.
func (c *scene) measure() {
	var points []time.Duration
	for _, f := range c.story.Facts {
		points = append(points, f.At)
		if op, ok := c.call(f); ok && !c.h.Notes().Lasts(op.Call.F) { // a watch may have begun long before
			points = append(points, op.Call.At)
		}
	}
	c.from, c.to = max(0, slices.Min(points)-aroundScene), slices.Max(points)+aroundScene
	points = append(points, c.from, c.to)
	for _, f := range c.page.faults {
		if c.inStory(f) && impact.Until(f) < c.to {
			points = append(points, impact.Until(f))
		}
	}
	c.fold = newFold(points, sceneLeft, sceneRight)
}

// inStory reports whether the story lists a fault among its facts.
func (c *scene) inStory(f history.Fault) bool {
	return slices.ContainsFunc(c.story.Facts, func(fact story.Fact) bool { return fact.Index == f.Index })
}

// lane draws the lane of a node, and returns its height.
func (c *scene) lane(name string, y float64) float64 {
	height := sceneRow * float64(1+len(c.rows[name]))
	c.text(sceneLeft-8, y+14, "name", "end", view.Clip(name, 8))
	c.box(sceneLeft, y, sceneRight-sceneLeft, height, "ground", name)
	c.roles(name, y)
	for i, row := range c.rows[name] {
		for _, m := range row {
			c.mark(m, y+sceneRow*float64(i+1)+2)
		}
	}
	return height
}

// mark draws a mark in a row.
func (c *scene) mark(m mark, y float64) {
	if m.class != "" {
		c.shape(m.from, y, m.to-m.from, m.class, m.title)
	}
	number, label, anchor := m.caption, m.caption+m.captionWidth()-widthOf(m.label), "start"
	if m.before {
		number, label, anchor = m.caption+m.captionWidth()-sceneBar, m.caption+widthOf(m.label), "end"
	}
	if m.number > 0 {
		class := "number"
		if m.culprit {
			class = classCulprit
		}
		c.shape(number, y, sceneBar, class, m.title)
		c.text(number+sceneBar/2, y+11.5, "onnumber", "middle", strconv.Itoa(m.number))
	}
	if m.label != "" {
		c.text(label, y+11.5, "inbar", anchor, m.label)
	}
}

// shape draws a bar, and records its class for the legend.
func (c *scene) shape(x, y, width float64, class, title string) {
	c.used[class] = true
	c.box(x, y, width, sceneBar, class, title)
}

// CSS classes of the shapes that the legend explains.
const (
	classCulprit  = "number culprit"
	classLeader   = "leader"
	classDeposed  = "deposed"
	classSplit    = "leader split"
	classHolder   = "leader holder"
	classShared   = "leader split holder"
	classDead     = "dead"
	classPaused   = "trouble"
	classCut      = "cut"
	classImpaired = "impaired"
)

var sceneLegend = []struct{ class, text string }{
	{classCulprit, "blamed by the proof"}, {classLeader, "leader"}, {classDeposed, "deposed but unaware"},
	{classSplit, "term with two leaders"}, {classHolder, "holds the lock"}, {classShared, "another client holds it too"},
	{classDead, "process killed"}, {classPaused, "paused or down"}, {classCut, "cut off"}, {classImpaired, "other fault"},
}

// legend explains the classes that the picture uses, and returns its lower edge.
func (c *scene) legend(y float64) float64 {
	x := sceneLeft
	for _, entry := range sceneLegend {
		if !c.used[entry.class] {
			continue
		}
		width := sceneBar + sceneMargin + widthOf(entry.text)
		if x+width > sceneRight {
			x, y = sceneLeft, y+sceneRow
		}
		c.box(x, y, sceneBar, sceneBar, entry.class+" legend", entry.text)
		c.text(x+sceneBar+sceneMargin, y+11.5, "tick", "start", entry.text)
		x += width + 3*sceneMargin
	}
	return y + sceneRow
}

// widthOf estimates the width of a label.
func widthOf(label string) float64 { return letterWidth * float64(utf8.RuneCountInString(label)) }

// times labels the points of the axis where there is room, and marks long compressed periods.
func (c *scene) times(y float64) {
	labelled := -100.0
	for i, x := range c.xs {
		c.line(x, 22, x, y-6, "grid")
		if x-labelled >= 66 && x < sceneWidth-40 {
			c.text(x, y+8, "tick", "middle", prose.Seconds(c.points[i]))
			labelled = x
		}
		if i == 0 {
			continue
		}
		if quiet := c.points[i] - c.points[i-1]; quiet >= 2*time.Second && x-c.xs[i-1] > 50 {
			c.text((x+c.xs[i-1])/2, 16, "tick", "middle", fmt.Sprintf("… %.0f s …", quiet.Seconds()))
		}
	}
}

func number(n uint64) string { return strconv.FormatUint(n, 10) }
