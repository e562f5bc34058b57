package checkers

import (
	"slices"
	"time"

	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/harness/history"
)

// Starved explains why a run got too little CPU time. It returns "" if it got enough, or if that was not recorded.
func Starved(h *history.History) string { return excuse.For(h).Cause(excuse.AnyNode, excuse.Starved) }

// starvedOut is like [Starved], for an outage that never ended. A busy machine explains such an outage only if the
// nodes or the clients could not run, or if the run did not record whether they could.
func starvedOut(h *history.History) string { return excuse.For(h).Cause(excuse.AnyNode, excuse.NoCPU) }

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
func (a answerTimes) keptAnswering(node string, period interval) bool {
	const parts = 10
	ends, part, answered := a[node], (period.to-period.from)/parts, 0
	for i := range time.Duration(parts) {
		from := period.from + i*part
		if next, _ := slices.BinarySearch(ends, from); next < len(ends) && ends[next] < from+part {
			answered++
		}
	}
	return answered > parts/2
}
