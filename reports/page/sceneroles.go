package page

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/reports/story"
	"github.com/sunder-dev/sunder/reports/view"
)

// roles draws the top row of a lane: when the node led, or its client held a lock.
func (c *scene) roles(name string, y float64) {
	for _, r := range c.page.leaders.reigns {
		if r.node == name && r.to >= c.from && r.from <= c.to {
			c.reign(r, y)
		}
	}
	for _, one := range c.held {
		if one.Node == name {
			c.tenure(one, y)
		}
	}
}

// reign draws that a node believed itself to be the leader. It is deposed once another node has won a later term.
func (c *scene) reign(r reign, y float64) {
	title := fmt.Sprintf("%s %s, %s to %s", r.node, r.words(), view.At(r.from), view.At(r.to))
	class, deposed := classLeader, r.to
	if c.page.leaders.split[r.term] {
		class = classSplit
	}
	for _, next := range c.page.leaders.reigns {
		if next.node != r.node && next.from > r.from && (next.term > r.term || r.term == 0) {
			deposed = min(deposed, next.from)
		}
	}
	from, middle, to := c.x(r.from), c.x(deposed), c.x(r.to)
	if deposed > c.from {
		c.role(from, middle, y, class, title, r.words(), number(r.term))
	}
	if deposed < min(r.to, c.to) {
		c.role(middle, to, y, classDeposed, title+"; deposed at "+view.At(deposed),
			"deposed, but believes it "+r.words(), "deposed")
	}
}

// tenure draws that a client held a lock, and when another client held it too.
func (c *scene) tenure(one checkers.Tenure, y float64) {
	title := fmt.Sprintf("%s held %s with token %d, %s to %s", client(one), one.Lock, one.Token, view.At(one.From),
		view.At(one.Until))
	shared := one.Until
	for _, next := range c.held {
		if next.Lock == one.Lock && next.From > one.From {
			shared = min(shared, next.From)
		}
	}
	lock := view.Clip(one.Lock, 20)
	c.role(c.x(one.From), c.x(shared), y, classHolder, title,
		fmt.Sprintf("holds %s, token %d", lock, one.Token), "holds "+lock, lock)
	if shared < one.Until {
		c.role(c.x(shared), c.x(one.Until), y, classShared, title+", and another client from "+view.At(shared)+" on",
			"still holds "+lock)
	}
}

// role draws a bar in the top row of a lane, with the first of some labels that fits.
func (c *scene) role(from, to, y float64, class, title string, labels ...string) {
	c.shape(from, y+2, to-from, class, title)
	text := map[string]string{classLeader: "onleader", classHolder: "onleader"}[class]
	for _, label := range labels {
		if widthOf(label)+10 <= to-from {
			c.text(from+5, y+13.5, cmp.Or(text, "inbar"), "start", label)
			return
		}
	}
}

// held returns the tenures whose beginning a story tells.
func (p *Page) held(s *story.Story) (told []checkers.Tenure) {
	for _, r := range p.Results {
		for _, a := range r.Attach {
			if a.Kind != checkers.KindTenures {
				continue
			}
			all, err := checkers.Decode[checkers.Tenures](a.Data)
			if err != nil {
				continue // the evidence says so
			}
			for _, one := range all.All {
				if slices.ContainsFunc(s.Facts, func(f story.Fact) bool { return f.Index == one.Index }) {
					told = append(told, one)
				}
			}
			return told
		}
	}
	return nil
}
