package liveness

import (
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// isWrite reports whether a call asks for a change.
func isWrite(notes *history.Notes, c history.Call) bool {
	var value []byte
	if asked := c.Asked(); asked.Literal() { // a number is no transaction, and its text would be allocated
		value = asked.Text()
	}
	return !notes.Lasts(c.F()) && !notes.OnlyReads(c.F(), value)
}

// needsQuorum reports whether a call is a write that only a leader with a quorum can complete. A leader renews a lease
// by itself, and the holder of a lock writes to a resource outside the cluster.
func needsQuorum(notes *history.Notes, c history.Call) bool {
	guarded := c.F() == "write" && byHolder(notes, c)
	return c.F() != "keepalive" && !guarded && isWrite(notes, c)
}

// byHolder reports whether a call was made by a process that competes for locks.
func byHolder(notes *history.Notes, c history.Call) bool {
	t := notes.Test
	return t != nil && slices.Contains(t.Companions, c.Node()) &&
		(slices.Contains(t.Operations, "acquire") || slices.Contains(t.Operations, "campaign"))
}

// writeTimes says when a cluster accepted writes. Downtime is a gap between two of these times.
type writeTimes struct {
	// done is sorted. It also has the start and the end of the load, or is nil if no write succeeded.
	done []time.Duration
	// lastTry is the start of the last write. From then on, the load is only winding down.
	lastTry time.Duration
}

// writesOf returns the times of the calls that count as writes, until the load ended or reached its limit on writes.
// A pause of the clients leaves no gap.
func writesOf(h *history.History, counts func(*history.Notes, history.Call) bool) (w writeTimes) {
	notes := h.Notes()
	load, _ := notes.Phase(history.PhaseLoad)
	end := h.End()
	if p, ok := notes.Phase(history.PhaseRecover); ok {
		end = p.From
	}
	if loadCutShort(notes) { // the clients may have stopped long before the last event
		end = lastCalled(h, end)
	}
	end = min(end, limitReached(h))
	for c := range h.Calls() {
		if c.Begin() > end || !counts(notes, c) {
			continue
		}
		w.lastTry = max(w.lastTry, c.Begin())
		if c.Kind() == history.OK && c.End() <= end {
			w.done = append(w.done, c.End())
		}
	}
	if w.done == nil {
		return w
	}
	w.done = append(w.done, load.From, end)
	var pauses []interval
	for _, f := range notes.Faults {
		if f.Impact.Idle && !f.Nothing {
			pauses = append(pauses, interval{f.Began, min(f.Healed, end)})
		}
	}
	return w.filled(pauses)
}

// servedWrites returns the times that bound the downtime. A leader without a quorum goes on renewing leases, so a write
// that needs no quorum counts only while no client has tried in vain one that does.
func servedWrites(h *history.History) writeTimes {
	all, commits := writesOf(h, isWrite), writesOf(h, needsQuorum)
	if commits.done == nil {
		return all
	}
	served := commits.done
	for _, idle := range commits.idleGaps(h, needsQuorum) {
		from, _ := slices.BinarySearch(all.done, idle.from+1)
		to, _ := slices.BinarySearch(all.done, idle.to)
		served = append(served, all.done[from:to]...)
	}
	slices.Sort(served)
	return writeTimes{served, all.lastTry}
}

// filled returns the times as if writes had succeeded throughout some periods.
func (w writeTimes) filled(periods []interval) writeTimes {
	const step = 10 * time.Millisecond
	w.done = slices.Clone(w.done)
	for _, p := range periods {
		for at := p.from; at <= p.to; at += step {
			w.done = append(w.done, at)
		}
	}
	slices.Sort(w.done)
	return w
}

// idleGaps returns the part of each gap before a client tried to write. A write that the cluster refused because of the
// state of a key or lease was served, so it does not count as a try.
func (w writeTimes) idleGaps(h *history.History, counts func(*history.Notes, history.Call) bool) (idle []interval) {
	notes := h.Notes()
	test, _ := h.Test()
	refusals := []string{history.Mismatch, history.Taken, history.Gone}
	tried := slices.Clone(w.done) // by the index of a gap's end
	for c := range h.Calls() {
		if !counts(notes, c) || slices.Contains(refusals, c.Err()) {
			continue
		}
		end := c.End()
		if c.Kind() == history.Info {
			end = c.Begin() + test.OpTimeout
		}
		first, _ := slices.BinarySearch(w.done, c.Begin())
		for i := max(first, 1); i < len(w.done) && w.done[i-1] < end; i++ {
			tried[i] = min(tried[i], c.Begin())
		}
	}
	for i := 1; i < len(w.done); i++ {
		if tried[i] > w.done[i-1] {
			idle = append(idle, interval{w.done[i-1], tried[i]})
		}
	}
	return idle
}

// downtime returns the longest time without a write that overlaps a fault, or that lies between its heal and the next
// fault: a node that returns can depose the leader.
func (w writeTimes) downtime(f history.Fault, later []history.Fault) interval {
	if len(later) > 0 {
		// The gap that contains the start of the next fault belongs to that.
		next, _ := slices.BinarySearch(w.done, later[0].Began)
		return longestGap(w.done, interval{f.Began, max(f.Healed, w.done[max(0, next-1)]-1)})
	}
	last := w.done[len(w.done)-2]
	longest := longestGap(w.done, interval{f.Began, max(f.Healed, last-1)})
	if w.lastTry-last > longest.to-longest.from && w.lastTry > f.Began { // an outage that lasts to the end
		return interval{last, w.lastTry}
	}
	return longest
}

// longestGap returns the longest interval between two successive times that overlaps a period.
func longestGap(times []time.Duration, during interval) (longest interval) {
	first, _ := slices.BinarySearch(times, during.from)
	for i := max(first, 1); i < len(times) && times[i-1] <= during.to; i++ {
		if times[i]-times[i-1] > longest.to-longest.from {
			longest = interval{times[i-1], times[i]}
		}
	}
	return longest
}
