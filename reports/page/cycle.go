package page

import (
	"encoding/json"
	"fmt"
	"math"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/consistency"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/reports/view"
)

// Dimensions of the drawing of a dependency cycle.
const (
	cycleWidth  = 1100.0
	cycleRadius = 95.0
	cycleDot    = 17.0
)

const cycleCaption = "An arrow from A to B means that A must precede B. ww: B overwrote or appended to A's write. " +
	"wr: B read A's write. rw: A did not see B's write. The arrows form a cycle, so no serial order exists."

// cycle renders a dependency cycle: a node for each transaction and an arrow for each dependency.
func (p *Page) cycle(of string, data json.RawMessage) error {
	c, err := checking.Decode[consistency.Cycle](data)
	if err != nil {
		return err
	}
	if len(c.Txns) == 0 || len(c.Txns) != len(c.Edges) {
		return fmt.Errorf("the cycle has %d transactions but %d edges", len(c.Txns), len(c.Edges))
	}
	e := Evidence{
		Of: of, Heading: fmt.Sprintf("%s: a dependency cycle of %s", view.Capital(c.Anomaly),
			prose.Count(len(c.Txns), "transaction")),
		Figures: []Figure{{drawing: drawCycle(c), Caption: cycleCaption}},
		Table:   Table{Head: []string{"From", "To", "Kind", "Why"}},
		From:    history.Never,
	}
	for i, edge := range c.Edges {
		e.Table.Rows = append(e.Table.Rows,
			[]string{fmt.Sprintf("T%d", i+1), fmt.Sprintf("T%d", (i+1)%len(c.Txns)+1), edge.Kind, edge.Why})
		e.From = min(e.From, c.Txns[i].Call)
		if c.Txns[i].Return != history.Never {
			e.To = max(e.To, c.Txns[i].Return)
		}
	}
	e.To = max(e.To, e.From+time.Nanosecond)
	p.Add(e)
	return nil
}

func drawCycle(c consistency.Cycle) drawing {
	n := len(c.Txns)
	d := drawing{W: cycleWidth, H: 2*cycleRadius + 80,
		Label: "A cycle of transactions, each of which must precede the next"}
	cx, cy := cycleRadius+60, cycleRadius+40
	at := func(i int) (x, y float64) {
		angle := 2*math.Pi*float64(i)/float64(n) - math.Pi/2
		return cx + cycleRadius*math.Cos(angle), cy + cycleRadius*math.Sin(angle)
	}
	for i, edge := range c.Edges {
		x1, y1 := at(i)
		x2, y2 := at((i + 1) % n)
		// Bend arrows outwards, so that two arrows between the same transactions do not overlap.
		mx, my := (x1+x2)/2, (y1+y2)/2
		dx, dy := x2-x1, y2-y1
		length := math.Hypot(dx, dy)
		px, py := mx+dy/length*26, my-dx/length*26
		ux, uy := x2-px, y2-py
		tip := math.Hypot(ux, uy)
		ux, uy = ux/tip, uy/tip
		ex, ey := x2-ux*cycleDot, y2-uy*cycleDot
		d.Paths = append(d.Paths,
			stroke{fmt.Sprintf("M%.1f %.1fQ%.1f %.1f %.1f %.1f", x1, y1, px, py, ex, ey), "arrow"},
			stroke{fmt.Sprintf("M%.1f %.1fL%.1f %.1fL%.1f %.1fZ",
				ex, ey, ex-9*ux+5*uy, ey-9*uy-5*ux, ex-9*ux-5*uy, ey-9*uy+5*ux), "tip"})
		d.text(px+dy/length*8, py-dx/length*8+4, "heading", "middle", edge.Kind)
	}
	for i, o := range c.Txns {
		x, y := at(i)
		d.box(x-cycleDot, y-cycleDot+4, 2*cycleDot, 2*cycleDot-8, "op", o.Text)
		d.text(x, y+4, "inbar", "middle", fmt.Sprintf("T%d", i+1))
		d.text(2*cycleRadius+150, 40+22*float64(i), "inbar", "start", view.Clip(o.Text, 120))
		d.H = max(d.H, 60+22*float64(i))
	}
	return d
}
