package page

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports/internal/impact"
	"github.com/sunder-dev/sunder/reports/view"
)

// Dimensions of the overview. All its panels share one time axis.
const (
	overviewWidth = 1100.0
	gutter        = 100.0 // for names on the left
	narrowWidth   = 376.0 // a phone of 400 px, without its margins
	rightMargin   = 22.0  // leaves room for half of the last tick label
	overviewRight = overviewWidth - rightMargin
	laneHeight    = 18.0
	panelHeight   = 110.0
	panelGap      = 34.0
	maxBuckets    = 240
	maxBars       = 5000 // with more faults than this, those narrower than a pixel are dropped
)

// overview draws the whole run on one time axis: faults, leaders, service, totals, throughput and latency. seen is the
// time of the violation, or [history.Never].
func (p *Page) overview(h *history.History, seen time.Duration) (drawing, figures) {
	a := axis{0, max(h.End(), time.Millisecond), gutter, overviewRight}
	buckets := fill(h, a)
	const label = "Faults, leaders, outages, throughput and latency over time"
	d := drawing{W: overviewWidth, Label: label, To: a.to.Seconds(), Left: a.left, Right: a.right}
	d.Narrow = &drawing{W: narrowWidth, Label: label}
	for _, d := range []*drawing{&d, d.Narrow} {
		a.right = d.W - rightMargin
		p.drawOverview(d, a, h, seen, buckets)
	}
	return d, figuresOf(buckets)
}

func (p *Page) drawOverview(d *drawing, a axis, h *history.History, seen time.Duration, buckets []bucket) {
	y := 24.0
	y = faultLanes(d, a, y, p.faults)
	top := y
	y = leaderLanes(d, a, y, p.leaders)
	if y > top {
		snapshots(d, a, top, p.leaders.nodes, h.Notes().LoggedSteps)
	}
	y = serviceLanes(d, a, y, p.service)
	y = removalLanes(d, a, y, impact.Removals(h.Notes()))
	for _, t := range p.totals {
		y = totalsPanel(d, a, y, t)
	}
	load := h.End()
	if final, ok := h.Notes().Phase(history.PhaseFinal); ok {
		load = final.From // the burst of final reads would flatten the rest of the curve
	}
	y = throughput(d, a, y, buckets, load)
	y = latency(d, a, y, buckets)
	timeScale(d, a, y)
	for _, p := range h.Notes().Phases {
		if p.From > 0 && p.Phase != history.PhaseEnd {
			d.line(a.x(p.From), 10, a.x(p.From), y, "phase")
		}
	}
	if seen != history.Never {
		d.line(a.x(seen), 10, a.x(seen), y, "seen")
	}
	d.H = y + 24
}

// removalLanes draws a row for each node whose vote the servers took away.
func removalLanes(d *drawing, a axis, y float64, removals []impact.Removal) float64 {
	if len(removals) == 0 {
		return y
	}
	heading(d, y, "Voters that the cluster removed")
	lanes := map[string]float64{}
	for _, r := range removals[:min(len(removals), maxBars)] {
		if _, ok := lanes[r.Node]; !ok {
			lanes[r.Node] = y + laneHeight*float64(len(lanes))
			d.text(gutter-8, lanes[r.Node]+13, "name", "end", view.Clip(r.Node, 15))
		}
		to := min(r.To, a.to)
		d.box(a.x(r.From), lanes[r.Node]+2, a.x(to)-a.x(r.From), laneHeight-4, "fault",
			fmt.Sprintf("%s had no vote from %s to %s", r.Node, view.At(r.From), view.At(to)))
	}
	return y + laneHeight*float64(len(lanes)) + panelGap
}

// mostSnapshots limits the snapshot marks, since more would merge.
const mostSnapshots = 500

// snapshots marks each snapshot installation in the row of its node.
func snapshots(d *drawing, a axis, top float64, nodes []string, steps []history.Observed[history.Step]) {
	marked := 0
	for _, t := range steps {
		lane := slices.Index(nodes, t.Node)
		if t.What.What != history.StepInstalledSnapshot || lane < 0 || marked == mostSnapshots {
			continue
		}
		marked++
		y := top + laneHeight*float64(lane)
		d.line(a.x(t.At), y+2, a.x(t.At), y+laneHeight-2, "snapshot")
	}
}

// timeScale draws the grid lines of an axis down to y, and their labels.
func timeScale(d *drawing, a axis, y float64) {
	for _, t := range a.ticks() {
		d.line(a.x(t), 10, a.x(t), y, "grid")
		d.text(a.x(t), y+14, "tick", "middle", fmt.Sprintf("%g s", t.Seconds()))
	}
}

// moment draws the faults and leaders around a period, to scale, and shades the period.
func moment(faults []history.Fault, l leaders, from, to time.Duration) drawing {
	if to == history.Never {
		to = from
	}
	a := axis{max(from-margin, 0), to + margin, gutter, overviewRight}
	d := drawing{W: overviewWidth, Label: fmt.Sprintf("Faults and leaders from %s to %s", view.At(a.from), view.At(a.to))}
	d.Wide = overviewWidth * 0.8
	d.box(a.x(from), 8, a.x(to)-a.x(from), 0, "range", "the violation, "+view.At(from)+" to "+view.At(to))
	y := faultLanes(&d, a, 24, faults)
	y = leaderLanes(&d, a, y, l) - panelGap + 6
	d.Rects[0].H = round(max(y-8, 0))
	timeScale(&d, a, y)
	d.H = y + 24
	return d
}

// figures are the values that the crosshair shows. Counts are per second and latencies in milliseconds.
type figures struct {
	Width float64   `json:"width"`
	OK    []float64 `json:"ok"`
	Fail  []float64 `json:"fail"`
	Info  []float64 `json:"info"`
	P50   []float64 `json:"p50"`
	P99   []float64 `json:"p99"`
	Max   []float64 `json:"max"`
}

func figuresOf(buckets []bucket) (f figures) {
	ms := func(t time.Duration) float64 { return round(float64(t) / float64(time.Millisecond)) }
	for _, b := range buckets {
		f.Width = b.width.Seconds()
		f.OK = append(f.OK, round(float64(b.ok)/f.Width))
		f.Fail = append(f.Fail, round(float64(b.fail)/f.Width))
		f.Info = append(f.Info, round(float64(b.info)/f.Width))
		var p50, p99, slowest float64
		if n := len(b.latencies); n > 0 {
			p50, p99, slowest = ms(b.latencies[n/2]), ms(b.latencies[n*99/100]), ms(b.latencies[n-1])
		}
		f.P50, f.P99, f.Max = append(f.P50, p50), append(f.P99, p99), append(f.Max, slowest)
	}
	return f
}

func heading(d *drawing, y float64, text string) { d.text(4, y-9, "heading", "start", text) }

// legend labels the curves of a chart, and returns where the chart begins. Each curve is given as a CSS class and a
// name. Labels that do not fit beside the heading go below it.
func legend(d *drawing, y float64, curves [][2]string) float64 {
	x := 240.0
	for _, c := range curves {
		width := 44 + letterWidth*float64(len(c[1]))
		if x+width > d.W {
			x = 4
			y += laneHeight
		}
		d.curve([]float64{x, x + 24}, []float64{y - 13, y - 13}, "key "+c[0])
		d.text(x+30, y-9, "tick", "start", c[1])
		x += width
	}
	return y
}

// laneName returns the family of a fault, such as "partition" for "partition:halves".
func laneName(fault string) string {
	family, _, _ := strings.Cut(fault, ":")
	return family
}

// faultLanes draws a row for each family of faults.
func faultLanes(d *drawing, a axis, y float64, faults []history.Fault) float64 {
	faults = slices.DeleteFunc(slices.Clone(faults), func(f history.Fault) bool { return !a.shows(f.Began, f.Healed) })
	if len(faults) == 0 {
		return y
	}
	heading(d, y, "Faults")
	lanes, drawn := make(map[string]float64), make(map[string]float64) // by row: its y, and the right edge of its last bar
	for _, f := range faults {
		if _, ok := lanes[laneName(f.F)]; !ok {
			lanes[laneName(f.F)] = y + laneHeight*float64(len(lanes))
			d.text(gutter-8, lanes[laneName(f.F)]+13, "name", "end", view.Clip(laneName(f.F), 15))
		}
	}
	for _, f := range faults {
		class, state := "fault", "confirmed"
		if !f.Confirmed {
			class, state = "fault unconfirmed", "NOT confirmed"
		}
		x, end := a.x(f.Began), a.x(f.Healed)
		// A bar within a pixel of the previous one is invisible, unless the picture can be zoomed.
		if f.Confirmed && end < drawn[laneName(f.F)]+1 && (d.To == 0 || len(faults) > maxBars) {
			continue
		}
		drawn[laneName(f.F)] = end
		title := fmt.Sprintf("%s, %s to %s, %s\n%s",
			f.F, view.At(f.Began), view.At(f.Healed), state, view.Clip(detail(f), 400*100/max(len(faults), 100)))
		d.box(x, lanes[laneName(f.F)]+2, end-x, laneHeight-4, class, title)
		if !f.Confirmed {
			d.text(x+2, lanes[laneName(f.F)]+13, "mark", "start", "?")
		}
	}
	return y + laneHeight*float64(len(lanes)) + panelGap
}

// bucket holds the outcomes and latencies of one slice of time.
type bucket struct {
	ok, fail, info int
	latencies      []time.Duration
	middle         time.Duration
	width          time.Duration
}

func fill(h *history.History, a axis) []bucket {
	width := max((a.to-a.from)/maxBuckets, 100*time.Millisecond)
	buckets := make([]bucket, int((a.to-a.from)/width)+1)
	for i := range buckets {
		buckets[i].width, buckets[i].middle = width, width*time.Duration(i)+width/2
	}
	notes := h.Notes()
	for op := range h.Calls() {
		end := op.End()
		if end == history.Never {
			end = op.Begin()
		}
		b := &buckets[min(int(end/width), len(buckets)-1)]
		switch op.Kind() {
		case history.OK:
			b.ok++
			if !notes.Lasts(op.F()) {
				b.latencies = append(b.latencies, end-op.Begin())
			}
		case history.Fail:
			b.fail++
		default:
			b.info++
		}
	}
	for i := range buckets {
		slices.Sort(buckets[i].latencies)
	}
	return buckets
}

// throughput draws operations per second by outcome, scaled to the peak before the time load.
func throughput(d *drawing, a axis, y float64, buckets []bucket, load time.Duration) float64 {
	most := 1.0
	for _, b := range buckets {
		if b.middle+b.width/2 > load {
			break
		}
		most = max(most, float64(max(b.ok, b.fail, b.info))/b.width.Seconds())
	}
	most = niceCeiling(most)
	heading(d, y, "Operations per second")
	y = legend(d, y, [][2]string{{"ok", "ok"}, {"fail", "fail: refused or mismatch"},
		{"info", "info: indeterminate"}})
	bottom := y + panelHeight
	for _, share := range []float64{0, 0.5, 1} {
		d.line(a.left, bottom-panelHeight*share, a.right, bottom-panelHeight*share, "grid")
		d.text(gutter-8, bottom-panelHeight*share+4, "tick", "end", fmt.Sprintf("%g", most*share))
	}
	for _, c := range []struct {
		name, class string
		count       func(bucket) int
	}{
		{"ok", "curve ok", func(b bucket) int { return b.ok }},
		{"fail", "curve fail", func(b bucket) int { return b.fail }},
		{"info", "curve info", func(b bucket) int { return b.info }},
	} {
		var xs, ys []float64
		for _, b := range buckets {
			xs = append(xs, a.x(b.middle))
			ys = append(ys, bottom-panelHeight*min(1.05, float64(c.count(b))/b.width.Seconds()/most))
		}
		d.curve(xs, ys, c.class)
	}
	return bottom + panelGap
}

// latency draws quantiles of successful operations on a logarithmic scale.
func latency(d *drawing, a axis, y float64, buckets []bucket) float64 {
	low, high := math.Inf(1), 0.0
	for _, b := range buckets {
		if n := len(b.latencies); n > 0 {
			low, high = min(low, b.latencies[n/2].Seconds()), max(high, b.latencies[n-1].Seconds())
		}
	}
	heading(d, y, "Latency of ok operations")
	y = legend(d, y, [][2]string{{"p50", "median"}, {"p99", "99th percentile"}, {"max", "slowest"}})
	bottom := y + panelHeight
	if high == 0 {
		d.text(a.left+8, y+panelHeight/2, "tick", "start", "no operation succeeded")
		return bottom
	}
	from, to := math.Floor(math.Log10(max(low, 1e-6))), math.Ceil(math.Log10(max(high, 1e-6)))
	to = max(to, from+1)
	place := func(seconds float64) float64 {
		return bottom - panelHeight*(math.Log10(max(seconds, 1e-6))-from)/(to-from)
	}
	for p := from; p <= to; p++ {
		d.line(a.left, place(math.Pow(10, p)), a.right, place(math.Pow(10, p)), "grid")
		d.text(
			gutter-8,
			place(math.Pow(10, p))+4,
			"tick",
			"end",
			time.Duration(math.Pow(10, p)*float64(time.Second)).String(),
		)
	}
	for _, c := range []struct {
		class string
		pick  func([]time.Duration) time.Duration
	}{
		{"curve p50", func(t []time.Duration) time.Duration { return t[len(t)/2] }},
		{"curve p99", func(t []time.Duration) time.Duration { return t[len(t)*99/100] }},
		{"curve max", func(t []time.Duration) time.Duration { return t[len(t)-1] }},
	} {
		var xs, ys []float64
		for _, b := range buckets {
			xs = append(xs, a.x(b.middle))
			if len(b.latencies) == 0 {
				ys = append(ys, math.NaN())
			} else {
				ys = append(ys, place(c.pick(b.latencies).Seconds()))
			}
		}
		d.curve(xs, ys, c.class)
	}
	return bottom
}

// niceCeiling returns the next 1, 2 or 5 times a power of ten.
func niceCeiling(x float64) float64 {
	power := math.Pow(10, math.Floor(math.Log10(x)))
	for _, m := range []float64{1, 2, 5, 10} {
		if x <= m*power {
			return m * power
		}
	}
	return 10 * power
}
