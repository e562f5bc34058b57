package coordination

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/sunder-dev/sunder/checkers/internal/checktest"
	"github.com/sunder-dev/sunder/harness/history"
)

// hold is one client's use of a lock: it acquires it, may write to the guarded resource, and may release it or learn
// that it has lost it. Times are in milliseconds, each relative to the previous one.
type hold struct {
	lock                string
	token               uint64
	asked, wait, stay   int
	granted             bool
	writes, accepted    bool
	writeDelay          int // the time that the write takes to reach the resource
	releases, toldOfEnd bool
}

func (h hold) from() int { return h.asked + h.wait }

func (h hold) written() int { return h.from() + 2 + h.writeDelay }

func (h hold) wrote() bool { return h.granted && h.writes && h.accepted }

// until returns the last time at which the client is known to have believed that it held the lock.
func (h hold) until() int {
	switch end := h.written() + 1 + h.stay; {
	case h.writes && !h.accepted:
		return h.from() + 1
	case h.releases || h.toldOfEnd:
		return end
	case h.writes:
		return h.from() + 1
	}
	return h.from()
}

func legalHolds(r *rand.Rand) (all []hold) {
	now := 20
	for i := range 3 + r.IntN(4) {
		h := hold{
			lock: checktest.OneOf(r, "a", "a", "a", "b"), token: uint64(i + 1), wait: 1 + r.IntN(15), stay: r.IntN(10),
			granted: r.IntN(8) > 0, writes: r.IntN(4) > 0, accepted: true, writeDelay: r.IntN(3), releases: r.IntN(2) == 0,
			toldOfEnd: r.IntN(2) == 0,
		}
		h.asked = now - h.wait
		now = h.written() + 3 + h.stay
		all = append(all, h)
	}
	return all
}

func mutateHold(r *rand.Rand, h *hold) {
	switch r.IntN(7) {
	case 0:
		h.lock = checktest.OneOf(r, "a", "b")
	case 1:
		h.token = 1 + r.Uint64N(7)
	case 2:
		h.asked = 1 + r.IntN(80)
	case 3, 4:
		*checktest.OneOf(r, &h.wait, &h.stay, &h.writeDelay) = 1 + r.IntN(40)
	default:
		flag := checktest.OneOf(r, &h.granted, &h.writes, &h.accepted, &h.releases, &h.toldOfEnd)
		*flag = !*flag
	}
}

func holdEvents(process int, h hold) []history.Event {
	acquire := checktest.Call{F: "acquire", Key: h.lock, Node: "c1", Start: h.asked, End: h.from(), Kind: history.Fail}
	if !h.granted {
		return checktest.CallEvents(process, acquire)
	}
	acquire.Kind, acquire.Output = checktest.OK, fmt.Sprintf(`{"token":%d}`, h.token)
	events := checktest.CallEvents(process, acquire)
	if h.writes {
		write := checktest.Call{F: "write", Key: h.lock, Node: "c1", Input: fmt.Sprint(process), Start: h.from() + 1, End: h.written(), Kind: checktest.OK}
		if !h.accepted {
			write.Kind, write.Err = history.Fail, history.Stale
		}
		events = append(append(events, checktest.CallEvents(process, write)...), checktest.NoteEvent(checktest.Millis(h.written()), history.Observer,
			history.FGuarded, "c1", history.Guarded{
				Process: process, Lock: h.lock, Token: h.token, Value: uint64(process), Accepted: h.accepted,
			}))
	}
	switch end := h.written() + 1 + h.stay; {
	case h.releases:
		return append(events, checktest.CallEvents(process, checktest.Call{F: "release", Key: h.lock, Node: "c1", Start: end, End: end + 1, Kind: checktest.OK})...)
	case h.toldOfEnd:
		return append(events, checktest.NoteEvent(checktest.Millis(end), history.Observer, history.FLost, "c1",
			history.Lost{Process: process, Lock: h.lock, Token: h.token, At: checktest.Millis(end)}))
	}
	return events
}

// anyHolds reports whether two granted holds of one lock satisfy a condition. wroteFirst means that the resource
// accepted a write from each, and a's first. Simultaneous events are ordered as in the list.
func anyHolds(all []hold, holds func(a, b hold, grantedFirst, wroteFirst bool) bool) bool {
	for i, a := range all {
		for j, b := range all {
			before := func(x, y int) bool { return x < y || x == y && i < j }
			if i != j && a.granted && b.granted && a.lock == b.lock &&
				holds(a, b, before(a.from(), b.from()), a.wrote() && b.wrote() && before(a.written(), b.written())) {
				return true
			}
		}
	}
	return false
}

func TestMutationsOfLocks(t *testing.T) {
	if testing.Short() {
		t.Skip("slow under the race detector")
	}
	for checker, oracle := range map[string]func(a, b hold, grantedFirst, wroteFirst bool) bool{
		"mutex": func(a, b hold, grantedFirst, wroteFirst bool) bool {
			return max(a.from(), b.from()) < min(a.until(), b.until()) || wroteFirst && !grantedFirst
		},
		"fencing": func(a, b hold, _, wroteFirst bool) bool {
			return a.token == b.token || b.token < a.token && (wroteFirst || a.from() < b.asked)
		},
	} {
		t.Run(checker, checktest.MutationTest[hold]{
			Checker: checker, Legal: legalHolds, Mutate: mutateHold, Events: holdEvents,
			Violated: func(all []hold) bool { return anyHolds(all, oracle) },
		}.Run)
	}
}
