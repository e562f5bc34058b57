package consistency

import (
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

type period struct{ from, to time.Duration }

// answerTimes has the times at which each node answered a call successfully, in ascending order.
type answerTimes map[string][]time.Duration

func answerTimesOf(h *history.History) answerTimes {
	times := answerTimes{}
	for c := range h.Calls() {
		if c.Kind() == history.OK {
			times[c.Node()] = append(times[c.Node()], c.End())
		}
	}
	for _, ends := range times {
		slices.Sort(ends)
	}
	return times
}

// keptAnswering reports whether a node answered in more than half of ten equal parts of a period. The node and the
// clients then ran for most of that time, so a busy machine does not explain why one client was never notified.
func (a answerTimes) keptAnswering(node string, p period) bool {
	const parts = 10
	ends, part, answered := a[node], (p.to-p.from)/parts, 0
	for i := range time.Duration(parts) {
		from := p.from + i*part
		if next, _ := slices.BinarySearch(ends, from); next < len(ends) && ends[next] < from+part {
			answered++
		}
	}
	return answered > parts/2
}
