package page

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/coordination"
	"github.com/sunder-dev/sunder/reports/internal/leadership"
	"github.com/sunder-dev/sunder/reports/story"
	"github.com/sunder-dev/sunder/reports/view"
)

// roles draws the top row of a lane: when the node led, or when its client held a lock.
func (c *scene) roles(name string, y float64) {
	for _, r := range c.page.leaders.reigns {
		if r.Node == name && r.To >= c.from && r.From <= c.to {
			c.reign(r, y)
		}
	}
	for _, one := range c.held {
		if one.Node == name {
			c.tenure(one, y)
		}
	}
}

// reign draws a period of leadership. The node is shown as deposed once another node has won a later term.
func (c *scene) reign(r leadership.Reign, y float64) {
	title := fmt.Sprintf("%s %s, %s to %s", r.Node, r.Label(), view.At(r.From), view.At(r.To))
	class, deposed := classLeader, r.To
	if c.page.leaders.split[r.Term] {
		class = classSplit
	}
	for _, next := range c.page.leaders.reigns {
		if next.Node != r.Node && next.From > r.From && (next.Term > r.Term || r.Term == 0) {
			deposed = min(deposed, next.From)
		}
	}
	from, middle, to := c.x(r.From), c.x(deposed), c.x(r.To)
	if deposed > c.from {
		c.role(from, middle, y, class, title, r.Label(), number(r.Term))
	}
	if deposed < min(r.To, c.to) {
		c.role(middle, to, y, classDeposed, title+"; deposed at "+view.At(deposed),
			"deposed, but believes it "+r.Label(), "deposed")
	}
}

// tenure draws a period in which a client held a lock, and marks any overlap with the next holder.
func (c *scene) tenure(one coordination.Tenure, y float64) {
	title := fmt.Sprintf("%s held %s with token %d, %s to %s",
		client(one), one.Lock, one.Token, view.At(one.From), view.At(one.Until))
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

// role draws a bar in the top row of a lane, with the first label that fits.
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

// held returns the lock tenures whose start is a fact of the story.
func (p *Page) held(s *story.Story) (reported []coordination.Tenure) {
	for _, r := range p.Results {
		for _, a := range r.Attach {
			if a.Kind != coordination.KindTenures {
				continue
			}
			all, err := checking.Decode[coordination.Tenures](a.Data)
			if err != nil {
				continue // the evidence section shows it as raw text
			}
			for _, one := range all.All {
				if slices.ContainsFunc(s.Facts, func(f story.Fact) bool { return f.Index == one.Index }) {
					reported = append(reported, one)
				}
			}
			return reported
		}
	}
	return nil
}
