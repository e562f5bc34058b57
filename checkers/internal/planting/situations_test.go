//go:build integration

package planting

import (
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// aftermath is how long after an event a violation counts as just after it.
const aftermath = 500 * time.Millisecond

// A period is the time just after an event of a node.
type period struct {
	node     string
	from, to time.Duration
}

// A situation is a kind of event after which excuses apply.
type situation struct {
	name    string
	periods func(*history.Notes) []period
	// checkers are those that have excuses, and a recorded run with such events.
	checkers string
	// belowGoal is like the variable of that name.
	belowGoal map[string]int
}

var situations = []situation{
	{
		"elections", afterElections, "kv lease log monotonic stored tree wakeup watch wire",
		map[string]int{"kv": 85, "lease": 66, "stored": 75, "wakeup": 58},
	},
	{
		"errors", afterErrors, "kv lease log stored tree wakeup watch wire",
		map[string]int{"stored": 54},
	},
	{
		"members", afterChangesOfMembers, "kv lease log monotonic stored tree wakeup watch wire",
		map[string]int{"monotonic": 89, "stored": 5},
	},
}

// afterElections leaves out the elections of the launch, which no call follows.
func afterElections(n *history.Notes) (all []period) {
	load, _ := n.Phase(history.PhaseLoad)
	for _, c := range n.Claims {
		if c.At > load.From {
			all = append(all, period{c.Node, c.At, c.At + aftermath})
		}
	}
	return all
}

// afterErrors has the faults in which a disk returns errors, from their start.
func afterErrors(n *history.Notes) (all []period) {
	for _, f := range n.Faults {
		for _, node := range f.Impact.Disk {
			if f.Confirmed && (slices.Contains(f.Impact.Erring, node) || slices.Contains(f.Impact.Down, node)) {
				all = append(all, period{node, f.Began, f.Healed + aftermath})
			}
		}
	}
	return all
}

// afterChangesOfMembers has the replacements, from the removal of a member until its successor has joined.
func afterChangesOfMembers(n *history.Notes) (all []period) {
	for i := 1; i < len(n.Memberships); i++ {
		before, m := n.Memberships[i-1], n.Memberships[i]
		for _, node := range m.What.Nodes {
			if !slices.Contains(before.What.Nodes, node) {
				all = append(all, period{node, before.At, m.At + aftermath})
			}
		}
	}
	return all
}

// narrow returns copies of those sites that have the situation, in which violations are planted only then.
func (c situation) narrow(sites []*site) (narrowed []*site) {
	for _, s := range sites {
		copied := *s
		if copied.focus = c.periods(s.notes); copied.focus != nil {
			narrowed = append(narrowed, &copied)
		}
	}
	return narrowed
}

// inFocus reports whether a violation is at a time at which the site wants it.
func (s *site) inFocus(v *violation) bool {
	at := v.time()
	return s.focus == nil || slices.ContainsFunc(s.focus, func(p period) bool { return p.from <= at && at <= p.to })
}

// spot returns a random node and time: just after an event of that node, if the site has a focus.
func (s *site) spot(r *rand.Rand) (node string, at time.Duration) {
	if s.focus == nil {
		return s.other(r), s.moment(r)
	}
	p := pick(r, s.focus)
	return p.node, p.from + time.Duration(r.Int64N(int64(p.to-p.from)))
}

// crash returns a planter of a panic that no fault has caused, and of the exit that follows.
func crash(messages ...string) planter {
	return func(r *rand.Rand, s *site) *violation {
		node, at := s.spot(r)
		log := strings.Split("panic: "+pick(r, messages)+"\n\ngoroutine 7 [running]:\n"+
			"example.com/store.(*Store).apply(0xc000012345)\n\texample.com/store/store.go:40 +0x55", "\n")
		exit := observed(at+5*time.Millisecond, node, history.FExit, history.Exit{Log: log})
		exit.Err = "the process exited unexpectedly"
		return adding(observed(at, node, history.FAlarm, history.Alarm{What: "panic", Line: log[0]}), exit)
	}
}

var (
	runtimeError = crash("runtime error: invalid memory address or nil pointer dereference",
		"runtime error: index out of range [3] with length 3")
	unrelatedPanic = crash("entry 112 conflict with committed entry [committed(118)]",
		"freepages: failed to get all reachable pages (page 14: multiple references)")
)
