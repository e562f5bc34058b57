package page

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/coordination"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports/internal/leadership"
	"github.com/sunder-dev/sunder/reports/view"
)

// reigns returns the reigns of a history. Those that never ended last until its end.
func reigns(h *history.History) []leadership.Reign {
	all := leadership.Reigns(h.Notes())
	for i := range all {
		all[i].To = min(all[i].To, h.End())
		all[i].Claimed = min(all[i].Claimed, h.End())
	}
	return all
}

// leaders is the leadership history that the nodes reported.
type leaders struct {
	nodes  []string
	sites  map[string]int // by node, from 1; empty if there is one site
	reigns []leadership.Reign
	split  map[uint64]bool // terms with more than one leader
}

func leadersOf(h *history.History) leaders {
	l := leaders{reigns: reigns(h), split: make(map[uint64]bool)}
	if test, ok := h.Test(); ok {
		l.nodes, l.sites = test.Nodes, make(map[string]int)
		for i, site := range test.Sites {
			for _, n := range site {
				l.sites[n] = i + 1
			}
		}
		return l
	}
	seen := make(map[string]bool) // the history has no list of nodes
	for _, r := range l.reigns {
		seen[r.Node] = true
	}
	l.nodes = sortedKeys(seen)
	return l
}

// leaderLanes draws a row for each node, with a bar for each term that it led.
func leaderLanes(d *drawing, a axis, y float64, l leaders) float64 {
	if len(l.nodes) == 0 || len(l.reigns)+len(l.sites) == 0 { // the target does not report leaders
		return y
	}
	heading(d, y, "Leader of term")
	lane := make(map[string]float64)
	for i, n := range l.nodes {
		lane[n] = y + laneHeight*float64(i)
		d.text(gutter-8, lane[n]+13, "name", "end", view.Clip(n, 12))
		class := "grid"
		if i+1 < len(l.nodes) && l.sites[n] != l.sites[l.nodes[i+1]] {
			class = "site"
		}
		d.line(a.left, lane[n]+laneHeight, a.right, lane[n]+laneHeight, class)
		if site := l.sites[n]; site > 0 && (i == 0 || l.sites[l.nodes[i-1]] != site) {
			d.text(4, lane[n]+13, "tick", "start", fmt.Sprintf("site %d", site))
		}
	}
	drawn := make(map[string]float64) // by node: the right edge of its last bar
	for _, r := range l.reigns {
		top, known := lane[r.Node]
		if !known || !a.shows(r.From, r.To) {
			continue
		}
		// A bar within a pixel of the previous one is invisible, unless the picture can be zoomed.
		hidden := a.x(r.To) < drawn[r.Node]+1 && (d.To == 0 || len(l.reigns) > maxBars)
		if hidden && !l.split[r.Term] {
			continue
		}
		drawn[r.Node] = a.x(r.To)

		class, title := "", fmt.Sprintf("%s %s, %s to %s", r.Node, r.Label(), view.At(r.From), view.At(r.Claimed))
		if l.split[r.Term] {
			class, title = " split", title+" — and so does another node"
		}
		x, end := a.x(r.From), a.x(r.Claimed)
		if a.x(r.To) > end+1 {
			d.box(end, top+laneHeight/2-1, a.x(r.To)-end, 2, "dead",
				fmt.Sprintf("%s has a successor, and was not seen to step down until %s", r.Node, view.At(r.To)))
		}
		if !a.shows(r.From, r.Claimed) {
			continue
		}
		d.box(x, top+2, end-x, laneHeight-4, "leader"+class, title)
		if text := fmt.Sprint(r.Term); end-x > 7*float64(len(text))+4 {
			d.text(x+3, top+13, "onleader"+class, "start", text)
		}
	}
	return y + laneHeight*float64(len(l.nodes)) + panelGap
}

// claims renders each term that had more than one leader.
func (p *Page) claims(of string, data json.RawMessage) error {
	claims, err := checking.Decode[[]coordination.Claim](data)
	if err != nil {
		return err
	}
	for len(claims) > 0 {
		term := claims[0].Term
		n := slices.IndexFunc(claims, func(c coordination.Claim) bool { return c.Term != term })
		if n < 0 {
			n = len(claims)
		}
		e := Evidence{
			Of: of, Heading: fmt.Sprintf("Term %d has %d leaders", term, n),
			Table: Table{Head: []string{"Node", "Claimed at", "Source", "Event"}}, From: claims[0].At, To: claims[n-1].At,
		}
		for _, c := range claims[:n] {
			e.Table.Rows = append(e.Table.Rows, []string{c.Node, view.At(c.At), c.Source, fmt.Sprint(c.Index)})
		}
		p.leaders.split[term] = true
		p.Add(e)
		claims = claims[n:]
	}
	return nil
}
