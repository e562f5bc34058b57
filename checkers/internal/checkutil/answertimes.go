package checkutil

import (
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// AnswerTimes has the times at which each node answered a call successfully, in ascending order.
type AnswerTimes map[string][]time.Duration

// AnswerTimesOf returns the times of the calls that count, or of all calls if counts is nil. Lasting calls never count:
// a watch succeeds when its client ends it, even if the node has sent nothing.
func AnswerTimesOf(h *history.History, counts func(history.Call) bool) AnswerTimes {
	notes := h.Notes()
	times := AnswerTimes{}
	for c := range h.Calls() {
		if c.Kind() == history.OK && !notes.Lasts(c.F()) && (counts == nil || counts(c)) {
			times[c.Node()] = append(times[c.Node()], c.End())
		}
	}
	for _, ends := range times {
		slices.Sort(ends)
	}
	return times
}

// Answered reports whether a node answered at or after from, and before to.
func (a AnswerTimes) Answered(node string, from, to time.Duration) bool {
	ends := a[node]
	next, _ := slices.BinarySearch(ends, from)
	return next < len(ends) && ends[next] < to
}

// KeptAnswering reports whether a node answered in more than half of ten equal parts of a period. The node and the
// clients then ran for most of that time, so a busy machine does not explain why one client got no answer.
func (a AnswerTimes) KeptAnswering(node string, from, to time.Duration) bool {
	const parts = 10
	part, answered := (to-from)/parts, 0
	for i := range time.Duration(parts) {
		if a.Answered(node, from+i*part, from+(i+1)*part) {
			answered++
		}
	}
	return answered > parts/2
}
