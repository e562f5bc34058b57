package checkers

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// registerOp is a read, a write or a compare-and-set. Values start at 1, and 0 means absent.
type registerOp struct {
	f, key     string
	start, end int
	kind       history.Kind
	// mismatch marks a compare-and-set whose comparison failed; reports marks one that returns the value it found.
	mismatch, reports      bool
	expected, value, found int
}

func legalRegisterOps(r *rand.Rand) (ops []registerOp) {
	held, now := make(map[string]int), 1
	for i := range 4 + r.IntN(5) {
		now += r.IntN(3)
		o := registerOp{
			f: oneOf(r, "read", "read", "write", "cas"), key: oneOf(r, "x", "x", "x", "y"), start: max(1, now-r.IntN(3)),
			end: now + r.IntN(3), kind: oneOf(r, ok, ok, ok, ok, history.Info, history.Fail), value: oneOf(r, i+1, i+1, 1),
			reports: r.IntN(2) == 0,
		}
		o.found, o.expected = held[o.key], oneOf(r, held[o.key], held[o.key], r.IntN(4))
		acts := o.kind == ok || o.kind == history.Info && r.IntN(2) == 0
		switch {
		case o.f == "cas" && o.expected != o.found && o.kind == ok:
			o.kind, o.mismatch = history.Fail, true
		case acts && (o.f == "write" || o.f == "cas" && o.expected == o.found):
			held[o.key] = o.value
		}
		ops = append(ops, o)
	}
	return append(ops, registerOp{f: "read", key: "x", start: now + 3, end: now + 3, kind: ok, found: held["x"]})
}

func mutateRegisterOp(r *rand.Rand, o *registerOp) {
	switch r.IntN(8) {
	case 0:
		o.f = oneOf(r, "read", "write", "cas")
	case 1:
		o.key = oneOf(r, "x", "y")
	case 2:
		o.start = 1 + r.IntN(14)
		o.end = o.start + r.IntN(3)
	case 3:
		o.kind = oneOf(r, ok, history.Info, history.Fail)
	case 4:
		o.kind, o.mismatch = history.Fail, !o.mismatch
	case 5:
		o.expected = r.IntN(8)
	case 6:
		o.value = 1 + r.IntN(8)
	case 7:
		o.found = r.IntN(8)
	}
}

func (o registerOp) refused() bool { return o.f == "cas" && o.kind == history.Fail && o.mismatch }

func registerEvents(process int, o registerOp) []history.Event {
	text := func(value int) string {
		if value == 0 {
			return "null"
		}
		return fmt.Sprint(value)
	}
	c := call{f: o.f, key: o.key, node: "n1", start: o.start, end: o.end, kind: o.kind}
	switch o.f {
	case "write":
		c.ask = text(o.value)
	case "cas":
		c.ask = "[" + text(o.expected) + "," + text(o.value) + "]"
	}
	switch {
	case o.refused():
		if c.err = history.Mismatch; o.reports {
			c.tell = text(o.found)
		}
	case o.kind != ok:
		c.err = "timeout"
	case o.f == "read":
		c.tell = text(o.found)
	}
	return callEvents(process, c)
}

// orderExists tries every order of the remaining operations, with and without the indeterminate ones.
func orderExists(ops []registerOp, held map[string]int) bool {
	certain := func(o registerOp) bool { return o.kind == ok || o.refused() }
	if !slices.ContainsFunc(ops, certain) {
		return true
	}
	for i, o := range ops {
		if slices.ContainsFunc(ops, func(p registerOp) bool { return certain(p) && p.end < o.start }) {
			continue
		}
		before, after := held[o.key], held[o.key]
		switch {
		case o.refused() && before != o.expected && (!o.reports || before == o.found):
		case o.f == "read" && o.kind == ok && before == o.found:
		case o.kind != history.Fail && (o.f == "write" || o.f == "cas" && before == o.expected):
			after = o.value
		default:
			continue
		}
		held[o.key] = after
		exists := orderExists(slices.Delete(slices.Clone(ops), i, i+1), held)
		if held[o.key] = before; exists {
			return true
		}
	}
	return false
}

func TestMutationsOfRegisters(t *testing.T) {
	mutationTest[registerOp]{
		checker: "linear", legal: legalRegisterOps, mutate: mutateRegisterOp, events: registerEvents,
		violated: func(ops []registerOp) bool { return !orderExists(ops, map[string]int{}) },
		malformed: func(ops []registerOp) bool {
			return slices.ContainsFunc(ops, func(o registerOp) bool { return o.refused() && o.reports && o.found == o.expected })
		},
	}.run(t)
}

// answer is a client's call at a node, or, if killed is set, a kill of the node. Times are in seconds.
type answer struct {
	client, at int
	node       string
	revision   uint64
	failed     bool
	killed     bool
}

func legalAnswers(r *rand.Rand) (all []answer) {
	applied := make(map[string]uint64)
	for at := 1; at < 20; at++ {
		a := answer{client: r.IntN(2), at: at, node: oneOf(r, "n1", "n1", "n2"), failed: r.IntN(8) == 0}
		if a.killed = r.IntN(20) == 0; a.killed {
			applied[a.node] = 0
		}
		applied[a.node] += r.Uint64N(3)
		a.revision = 1 + applied[a.node]
		all = append(all, a)
	}
	return all
}

func TestMutationsOfSessions(t *testing.T) {
	// A step's place in the list is its offset in milliseconds, so that no client makes two calls at once.
	type timedAnswer struct {
		answer
		from, to time.Duration
	}
	timed := func(i int, a answer) timedAnswer {
		from := time.Duration(a.at)*time.Second + ms(10*i)
		return timedAnswer{a, from, from + ms(5)}
	}
	mutationTest[answer]{
		checker: "session", legal: legalAnswers,
		mutate: func(r *rand.Rand, a *answer) {
			*oneOf(r, &a.client, &a.at) = 1 + r.IntN(19)
			if r.IntN(2) == 0 {
				*a = answer{r.IntN(2), a.at, oneOf(r, "n1", "n2"), r.Uint64N(12), r.IntN(4) == 0, r.IntN(8) == 0}
			}
		},
		events: func(i int, a answer) []history.Event {
			t := timed(i, a)
			if a.killed {
				return faultEvents(i, t.from, t.to, history.Takes{Down: []string{a.node}, Killed: []string{a.node}})
			}
			c := call{f: "read", node: a.node, start: int(t.from / ms(1)), end: int(t.to / ms(1)), kind: history.Fail}
			if !a.failed {
				c.kind, c.tell, c.revision = ok, "1", a.revision
			}
			return callEvents(a.client, c)
		},
		violated: func(steps []answer) bool {
			var all []timedAnswer
			for i, a := range steps {
				all = append(all, timed(i, a))
			}
			dated := func(a timedAnswer) bool { return !a.killed && !a.failed && a.revision > 0 }
			return anyPair(all, func(a, b timedAnswer) bool {
				return dated(a) && dated(b) && a.client == b.client && a.node == b.node && a.to < b.from &&
					b.revision < a.revision && !slices.ContainsFunc(all, func(k timedAnswer) bool {
					return k.killed && k.node == a.node && k.from <= b.to && a.from <= k.to+5*time.Second
				})
			})
		},
	}.run(t)
}

// waitStep is a write that a node acknowledges, a client's wait for a change, or an election. Times are in
// milliseconds.
type waitStep struct {
	f, key, node string
	start, end   int
	version      uint64 // created by the write, or known to the waiting client
	woken        bool
}

func legalWaits(r *rand.Rand) (all []waitStep) {
	for round := range 3 {
		start, key, node := 1000+round*10_000, oneOf(r, "x", "y"), oneOf(r, "n1", "n2")
		wait := waitStep{f: await, key: key, node: node, start: start, end: start + 4000, version: uint64(round + 1)}
		if r.IntN(4) > 0 {
			at := start + 1 + r.IntN(3000)
			all = append(all, waitStep{
				f: "write", key: key, node: oneOf(r, "n1", "n2"), start: at, end: at + 10, version: wait.version + 1,
			})
			if wait.woken = r.IntN(4) > 0; !wait.woken {
				all = append(all, waitStep{f: history.FClaim, node: "n1", start: at, end: at})
			}
		}
		all = append(all, wait)
	}
	return all
}

func TestMutationsOfWaits(t *testing.T) {
	mutationTest[waitStep]{
		checker: "wakeup", legal: legalWaits,
		mutate: func(r *rand.Rand, s *waitStep) {
			switch r.IntN(5) {
			case 0:
				s.key = oneOf(r, "x", "y")
			case 1:
				s.node = oneOf(r, "n1", "n2")
			case 2:
				by := 1 + r.IntN(25_000) - s.start
				s.start, s.end = s.start+by, s.end+by
			case 3:
				s.version = r.Uint64N(5)
			case 4:
				s.woken = !s.woken
			}
		},
		events: func(i int, s waitStep) []history.Event {
			c := call{f: s.f, key: s.key, node: s.node, start: s.start, end: s.end, kind: ok}
			switch s.f {
			case history.FClaim:
				return []history.Event{noted(ms(s.start), history.Observer, s.f, s.node, history.Claim{Term: 1, Source: "log"})}
			case await:
				c.ask = string(encoded(history.Awaited{Version: s.version, Patience: int64(s.end - s.start)}))
				c.tell = string(encoded(history.Woken{Woken: s.woken}))
			default:
				c.ask, c.version = "1", s.version
			}
			return callEvents(i, c)
		},
		// Without faults, a client must be woken if any node showed a change a second before the client gave up.
		violated: func(all []waitStep) bool {
			return anyPair(all, func(wait, write waitStep) bool {
				return wait.f == await && !wait.woken && write.f == "write" && write.key == wait.key &&
					write.version > wait.version && ms(wait.end-max(write.end, wait.start)) >= promptly &&
					!slices.ContainsFunc(all, func(e waitStep) bool {
						return e.f == history.FClaim && ms(wait.start)-2*time.Second <= ms(e.start) && e.start <= wait.end
					})
			})
		},
	}.run(t)
}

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

func (h hold) from() int    { return h.asked + h.wait }
func (h hold) written() int { return h.from() + 2 + h.writeDelay }
func (h hold) wrote() bool  { return h.granted && h.writes && h.accepted }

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
			lock: oneOf(r, "a", "a", "a", "b"), token: uint64(i + 1), wait: 1 + r.IntN(15), stay: r.IntN(10),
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
		h.lock = oneOf(r, "a", "b")
	case 1:
		h.token = 1 + r.Uint64N(7)
	case 2:
		h.asked = 1 + r.IntN(80)
	case 3, 4:
		*oneOf(r, &h.wait, &h.stay, &h.writeDelay) = 1 + r.IntN(40)
	default:
		flag := oneOf(r, &h.granted, &h.writes, &h.accepted, &h.releases, &h.toldOfEnd)
		*flag = !*flag
	}
}

func holdEvents(process int, h hold) []history.Event {
	acquire := call{f: "acquire", key: h.lock, node: "c1", start: h.asked, end: h.from(), kind: history.Fail}
	if !h.granted {
		return callEvents(process, acquire)
	}
	acquire.kind, acquire.tell = ok, fmt.Sprintf(`{"token":%d}`, h.token)
	events := callEvents(process, acquire)
	if h.writes {
		write := call{f: "write", key: h.lock, node: "c1", ask: fmt.Sprint(process), start: h.from() + 1, end: h.written(), kind: ok}
		if !h.accepted {
			write.kind, write.err = history.Fail, history.Stale
		}
		events = append(append(events, callEvents(process, write)...), noted(ms(h.written()), history.Observer,
			history.FGuarded, "c1", history.Guarded{
				Process: process, Lock: h.lock, Token: h.token, Value: uint64(process), Accepted: h.accepted,
			}))
	}
	switch end := h.written() + 1 + h.stay; {
	case h.releases:
		return append(events, callEvents(process, call{f: "release", key: h.lock, node: "c1", start: end, end: end + 1, kind: ok})...)
	case h.toldOfEnd:
		return append(events, noted(ms(end), history.Observer, history.FLost, "c1",
			history.Lost{Process: process, Lock: h.lock, Token: h.token, At: ms(end)}))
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
	for checker, oracle := range map[string]func(a, b hold, grantedFirst, wroteFirst bool) bool{
		"mutex": func(a, b hold, grantedFirst, wroteFirst bool) bool {
			return max(a.from(), b.from()) < min(a.until(), b.until()) || wroteFirst && !grantedFirst
		},
		"fencing": func(a, b hold, _, wroteFirst bool) bool {
			return a.token == b.token || b.token < a.token && (wroteFirst || a.from() < b.asked)
		},
	} {
		t.Run(checker, mutationTest[hold]{
			checker: checker, legal: legalHolds, mutate: mutateHold, events: holdEvents,
			violated: func(all []hold) bool { return anyHolds(all, oracle) },
		}.run)
	}
}
