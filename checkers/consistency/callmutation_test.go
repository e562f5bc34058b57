package consistency

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/sunder-dev/sunder/checkers/internal/checktest"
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
			f: checktest.OneOf(r, "read", "read", "write", "cas"), key: checktest.OneOf(r, "x", "x", "x", "y"), start: max(1, now-r.IntN(3)),
			end: now + r.IntN(3), kind: checktest.OneOf(r, checktest.OK, checktest.OK, checktest.OK, checktest.OK, history.Info, history.Fail), value: checktest.OneOf(r, i+1, i+1, 1),
			reports: r.IntN(2) == 0,
		}
		o.found, o.expected = held[o.key], checktest.OneOf(r, held[o.key], held[o.key], r.IntN(4))
		acts := o.kind == checktest.OK || o.kind == history.Info && r.IntN(2) == 0
		switch {
		case o.f == "cas" && o.expected != o.found && o.kind == checktest.OK:
			o.kind, o.mismatch = history.Fail, true
		case acts && (o.f == "write" || o.f == "cas" && o.expected == o.found):
			held[o.key] = o.value
		}
		ops = append(ops, o)
	}
	return append(ops, registerOp{f: "read", key: "x", start: now + 3, end: now + 3, kind: checktest.OK, found: held["x"]})
}

func mutateRegisterOp(r *rand.Rand, o *registerOp) {
	switch r.IntN(8) {
	case 0:
		o.f = checktest.OneOf(r, "read", "write", "cas")
	case 1:
		o.key = checktest.OneOf(r, "x", "y")
	case 2:
		o.start = 1 + r.IntN(14)
		o.end = o.start + r.IntN(3)
	case 3:
		o.kind = checktest.OneOf(r, checktest.OK, history.Info, history.Fail)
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
	c := checktest.Call{F: o.f, Key: o.key, Node: "n1", Start: o.start, End: o.end, Kind: o.kind}
	switch o.f {
	case "write":
		c.Input = text(o.value)
	case "cas":
		c.Input = "[" + text(o.expected) + "," + text(o.value) + "]"
	}
	switch {
	case o.refused():
		c.Err = history.Mismatch
		if o.reports {
			c.Output = text(o.found)
		}
	case o.kind != checktest.OK:
		c.Err = "timeout"
	case o.f == "read":
		c.Output = text(o.found)
	}
	return checktest.CallEvents(process, c)
}

// orderExists tries every order of the remaining operations, with and without the indeterminate ones.
func orderExists(ops []registerOp, held map[string]int) bool {
	certain := func(o registerOp) bool { return o.kind == checktest.OK || o.refused() }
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
		case o.f == "read" && o.kind == checktest.OK && before == o.found:
		case o.kind != history.Fail && (o.f == "write" || o.f == "cas" && before == o.expected):
			after = o.value
		default:
			continue
		}
		held[o.key] = after
		exists := orderExists(slices.Delete(slices.Clone(ops), i, i+1), held)
		held[o.key] = before
		if exists {
			return true
		}
	}
	return false
}

func TestMutationsOfRegisters(t *testing.T) {
	if testing.Short() {
		t.Skip("slow under the race detector")
	}
	checktest.MutationTest[registerOp]{
		Checker: "linear", Legal: legalRegisterOps, Mutate: mutateRegisterOp, Events: registerEvents,
		Violated: func(ops []registerOp) bool { return !orderExists(ops, map[string]int{}) },
		Malformed: func(ops []registerOp) bool {
			return slices.ContainsFunc(ops, func(o registerOp) bool { return o.refused() && o.reports && o.found == o.expected })
		},
	}.Run(t)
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
		a := answer{client: r.IntN(2), at: at, node: checktest.OneOf(r, "n1", "n1", "n2"), failed: r.IntN(8) == 0}
		a.killed = r.IntN(20) == 0
		if a.killed {
			applied[a.node] = 0
		}
		applied[a.node] += r.Uint64N(3)
		a.revision = 1 + applied[a.node]
		all = append(all, a)
	}
	return all
}

func TestMutationsOfSessions(t *testing.T) {
	if testing.Short() {
		t.Skip("slow under the race detector")
	}
	// A step's place in the list is its offset in milliseconds, so that no client makes two calls at once.
	type timedAnswer struct {
		answer
		from, to time.Duration
	}
	timed := func(i int, a answer) timedAnswer {
		from := time.Duration(a.at)*time.Second + checktest.Millis(10*i)
		return timedAnswer{a, from, from + checktest.Millis(5)}
	}
	checktest.MutationTest[answer]{
		Checker: "session", Legal: legalAnswers,
		Mutate: func(r *rand.Rand, a *answer) {
			*checktest.OneOf(r, &a.client, &a.at) = 1 + r.IntN(19)
			if r.IntN(2) == 0 {
				*a = answer{r.IntN(2), a.at, checktest.OneOf(r, "n1", "n2"), r.Uint64N(12), r.IntN(4) == 0, r.IntN(8) == 0}
			}
		},
		Events: func(i int, a answer) []history.Event {
			t := timed(i, a)
			if a.killed {
				return checktest.FaultEvents(i, t.from, t.to, history.Impact{Down: []string{a.node}, Killed: []string{a.node}})
			}
			c := checktest.Call{F: "read", Node: a.node, Start: int(t.from / checktest.Millis(1)), End: int(t.to / checktest.Millis(1)), Kind: history.Fail}
			if !a.failed {
				c.Kind, c.Output, c.Revision = checktest.OK, "1", a.revision
			}
			return checktest.CallEvents(a.client, c)
		},
		Violated: func(steps []answer) bool {
			var all []timedAnswer
			for i, a := range steps {
				all = append(all, timed(i, a))
			}
			dated := func(a timedAnswer) bool { return !a.killed && !a.failed && a.revision > 0 }
			return checktest.AnyPair(all, func(a, b timedAnswer) bool {
				return dated(a) && dated(b) && a.client == b.client && a.node == b.node && a.to < b.from &&
					b.revision < a.revision && !slices.ContainsFunc(all, func(k timedAnswer) bool {
					return k.killed && k.node == a.node && k.from <= b.to && a.from <= k.to+5*time.Second
				})
			})
		},
	}.Run(t)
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
		start, key, node := 1000+round*10_000, checktest.OneOf(r, "x", "y"), checktest.OneOf(r, "n1", "n2")
		wait := waitStep{f: await, key: key, node: node, start: start, end: start + 4000, version: uint64(round + 1)}
		if r.IntN(4) > 0 {
			at := start + 1 + r.IntN(3000)
			all = append(all, waitStep{
				f: "write", key: key, node: checktest.OneOf(r, "n1", "n2"), start: at, end: at + 10, version: wait.version + 1,
			})
			wait.woken = r.IntN(4) > 0
			if !wait.woken {
				all = append(all, waitStep{f: history.FClaim, node: "n1", start: at, end: at})
			}
		}
		all = append(all, wait)
	}
	return all
}

func TestMutationsOfWaits(t *testing.T) {
	if testing.Short() {
		t.Skip("slow under the race detector")
	}
	checktest.MutationTest[waitStep]{
		Checker: "wakeup", Legal: legalWaits,
		Mutate: func(r *rand.Rand, s *waitStep) {
			switch r.IntN(5) {
			case 0:
				s.key = checktest.OneOf(r, "x", "y")
			case 1:
				s.node = checktest.OneOf(r, "n1", "n2")
			case 2:
				by := 1 + r.IntN(25_000) - s.start
				s.start, s.end = s.start+by, s.end+by
			case 3:
				s.version = r.Uint64N(5)
			case 4:
				s.woken = !s.woken
			}
		},
		Events: func(i int, s waitStep) []history.Event {
			c := checktest.Call{F: s.f, Key: s.key, Node: s.node, Start: s.start, End: s.end, Kind: checktest.OK}
			switch s.f {
			case history.FClaim:
				return []history.Event{checktest.NoteEvent(checktest.Millis(s.start), history.Observer, s.f, s.node, history.Claim{Term: 1, Source: "log"})}
			case await:
				c.Input = string(checktest.JSON(history.Awaited{Version: s.version, Patience: int64(s.end - s.start)}))
				c.Output = string(checktest.JSON(history.Woken{Woken: s.woken}))
			default:
				c.Input, c.Version = "1", s.version
			}
			return checktest.CallEvents(i, c)
		},
		// Without faults, a client must be woken if any node showed a change a second before the client gave up.
		Violated: func(all []waitStep) bool {
			return checktest.AnyPair(all, func(wait, write waitStep) bool {
				return wait.f == await && !wait.woken && write.f == "write" && write.key == wait.key &&
					write.version > wait.version && checktest.Millis(wait.end-max(write.end, wait.start)) >= maxWakeupDelay &&
					!slices.ContainsFunc(all, func(e waitStep) bool {
						return e.f == history.FClaim && checktest.Millis(wait.start)-2*time.Second <= checktest.Millis(e.start) && e.start <= wait.end
					})
			})
		},
	}.Run(t)
}
