package page

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/consistency"
	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/reports/view"
)

// keepTotals keeps the totals of banks or counters for the overview.
func (p *Page) keepTotals(_ string, data json.RawMessage) error {
	t, err := checking.Decode[consistency.Totals](data)
	if err == nil && len(t.Ranges) > 0 {
		p.totals = append(p.totals, t)
	}
	return err
}

// totalsPanel marks the lowest and the highest amount that was read in each period.
func totalsPanel(d *drawing, a axis, y float64, t consistency.Totals) float64 {
	const markHeight, labelHeight = 4, 12
	low, high := t.Ranges[0].Min, t.Ranges[0].Max
	for _, r := range t.Ranges {
		low, high = min(low, r.Min), max(high, r.Max)
	}
	if low == high {
		low, high = low-1, high+1
	}
	place := func(amount int64) float64 { return y + panelHeight*float64(high-amount)/float64(high-low) }
	heading(d, y, view.Clip(t.Of, 40))
	y = legend(d, y, [][2]string{{"p50", "legal reads"}, {"wrong", "wrong reads"}})
	ticks := []int64{low, high}
	// A counter's level is 0, and a bank's is its legal total, which comes first.
	for _, level := range []int64{0, t.Ranges[0].Min} {
		if at := place(level) - y; len(ticks) == 2 && at > labelHeight && at < panelHeight-labelHeight {
			ticks = append(ticks, level)
		}
	}
	for _, amount := range ticks {
		d.line(a.left, place(amount), a.right, place(amount), "grid")
		d.text(gutter-8, place(amount)+4, "tick", "end", fmt.Sprint(amount))
	}
	for _, r := range t.Ranges {
		class, reads := "total", "legal read"
		if r.Wrong {
			class, reads = "total wrong", "wrong read"
		}
		title := fmt.Sprintf("%s at %s: %d to %d", prose.Count(r.Reads, reads), view.At(r.From), r.Min, r.Max)
		for _, amount := range slices.Compact([]int64{r.Min, r.Max}) {
			d.box(a.x(r.From), place(amount)-markHeight/2, a.x(r.From+t.Width)-a.x(r.From), markHeight, class, title)
		}
	}
	return y + panelHeight + panelGap
}
