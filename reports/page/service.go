package page

import (
	"cmp"
	"fmt"
	"time"

	"github.com/sunder-dev/sunder/checkers/liveness"
	"github.com/sunder-dev/sunder/reports/view"
)

// mostOutages limits the outages that are drawn in one row. The longest are kept.
const mostOutages = 300

// serviceLanes draws a row for each member and one for the cluster, with the times at which it acknowledged writes, and
// its outages. A row is empty while no client tried to write.
func serviceLanes(d *drawing, a axis, y float64, service *liveness.Service) float64 {
	members := service.Members()
	if len(members) == 0 {
		return y
	}
	heading(d, y, "Who served writes")
	y = legend(d, y, [][2]string{{"served", "served"}, {"outage", "outage"}})
	for _, member := range append(members, "") {
		name := cmp.Or(member, "the cluster")
		d.text(gutter-8, y+13, "name", "end", view.Clip(name, 15))
		d.line(a.left, y+laneHeight, a.right, y+laneHeight, "grid")

		// Writes that are less than a second or two pixels apart make one bar.
		apart := max(time.Second, (a.to-a.from)/500)
		for writes := service.Writes(member); len(writes) > 0; {
			n := 1
			for n < len(writes) && writes[n]-writes[n-1] <= apart {
				n++
			}
			from, to := writes[0], writes[n-1]
			d.box(a.x(from), y+5, a.x(to)-a.x(from), laneHeight-10, "served",
				fmt.Sprintf("%s acknowledged %d writes from %s to %s", name, n, view.At(from), view.At(to)))
			writes = writes[n:]
		}

		for _, o := range service.Outages(member, mostOutages) {
			d.box(a.x(o.From), y+2, a.x(o.To())-a.x(o.From), laneHeight-4, "outage",
				fmt.Sprintf("%s took no write for %s from %s on, %s", name, o.Duration(), view.At(o.From), o.Cause()))
		}
		y += laneHeight
	}
	return y + panelGap
}
