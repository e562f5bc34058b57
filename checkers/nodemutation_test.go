package checkers

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/sunder-dev/sunder/checkers/internal/checktest"
	"github.com/sunder-dev/sunder/checkers/internal/checkutil"
	"github.com/sunder-dev/sunder/harness/history"
)

// nodeStep is an observation of a node, or a fault on it.
type nodeStep struct {
	what     string // a kind of note, or a fault: "kill", "erase", "disk error"
	node     string
	at       time.Duration
	length   time.Duration // of a fault
	role     string
	term     uint64
	vague    bool
	position uint64 // applied index or revision
	hash     string
}

func (o nodeStep) isFault() bool { return o.length > 0 }

// covers reports whether o is one of the given faults on node, and was active at some time in the interval.
func (o nodeStep) covers(node string, from, to time.Duration, faults ...string) bool {
	return slices.Contains(faults, o.what) && o.node == node && o.at <= to && from <= o.at+o.length
}

// legalObservations simulates a cluster that elects leaders and replicates a log, under faults.
func legalObservations(r *rand.Rand) (all []nodeStep) {
	term, leader, position := uint64(1), "n1", uint64(1)
	terms := make(map[string]uint64)
	for at := time.Second; at < 8*time.Second; at += time.Duration(100+r.IntN(500)) * time.Millisecond {
		o := nodeStep{what: history.FStatus, node: checktest.OneOf(r, checktest.NodesUnderTest...), at: at, role: "follower"}
		o.node = checktest.OneOf(r, o.node, leader)
		position += r.Uint64N(4) / 3
		switch r.IntN(18) {
		case 0:
			term, leader = term+1, o.node
			o.what = history.FClaim
		case 1:
			o.what = history.FHash
		case 2:
			o.what, o.length = checktest.OneOf(r, "kill", "erase", "disk error"), 50*time.Millisecond
			if o.what == "erase" {
				terms[o.node] = 0
			}
			if o.what == "disk error" {
				all = append(all, nodeStep{what: history.FAlarm, node: o.node, at: at + time.Millisecond, term: 1, hash: diskError})
			}
		}
		if o.what != "erase" && (o.node == leader || r.IntN(2) == 0) {
			terms[o.node] = term
		}
		if o.node == leader {
			o.role = "leader"
		}
		o.term, o.position, o.hash = max(1, terms[o.node]), position, fmt.Sprint("h", position)
		all = append(all, o)
	}
	for _, node := range checktest.NodesUnderTest {
		all = append(all, nodeStep{
			what: history.FStatus, node: node, at: 10 * time.Second, role: "follower", term: term,
			position: position + 1, hash: "last",
		})
	}
	return all
}

func mutateObservation(r *rand.Rand, o *nodeStep) {
	switch r.IntN(9) {
	case 0, 8:
		o.node = checktest.OneOf(r, checktest.NodesUnderTest...)
	case 1:
		o.at = time.Duration(1+r.IntN(9000))*time.Millisecond + time.Microsecond // never ties with another step
	case 2:
		o.role = checktest.OneOf(r, "leader", "leader", "follower")
	case 3:
		o.term = 1 + r.Uint64N(4)
	case 4:
		o.vague = true
	case 5:
		o.position = r.Uint64N(5)
	case 6:
		o.hash = fmt.Sprint("h", r.IntN(5))
	case 7:
		if o.isFault() {
			o.what = checktest.OneOf(r, "kill", "erase", "disk error")
		} else {
			o.what = checktest.OneOf(r, history.FStatus, history.FClaim, history.FHash, history.FAlarm, history.FAlarm)
		}
	}
}

func observationEvents(i int, o nodeStep) []history.Event {
	node := []string{o.node}
	var e history.Event
	switch o.what {
	case "kill":
		return checktest.FaultEvents(i, o.at, o.at+o.length, history.Impact{Down: node})
	case "erase":
		return checktest.FaultEvents(i, o.at, o.at+o.length, history.Impact{Down: node, Erased: node})
	case "disk error":
		return checktest.FaultEvents(i, o.at, o.at+o.length, history.Impact{Down: node, Disk: node})
	case history.FClaim:
		e = checktest.NoteEvent(o.at, history.Observer, o.what, o.node, history.Claim{Term: o.term, Source: "log"})
	case history.FHash:
		e = checktest.NoteEvent(o.at, history.Observer, o.what, o.node, history.Hash{Revision: o.position, Sum: fmt.Sprint("sum", o.hash)})
	case history.FAlarm:
		e = checktest.NoteEvent(o.at, history.Observer, o.what, o.node, history.Alarm{What: "panic", Line: "panic: oh dear: " + o.hash})
	default:
		e = checktest.NoteEvent(o.at, history.Observer, o.what, o.node,
			history.Status{Role: o.role, Term: o.term, Vague: o.vague, Applied: o.position, Hash: o.hash})
	}
	return []history.Event{e}
}

// inOrder sorts observations by time, as in a history.
func inOrder(all []nodeStep) []nodeStep {
	all = slices.Clone(all)
	slices.SortStableFunc(all, func(a, b nodeStep) int { return int(a.at - b.at) })
	return all
}

func twoLeadersOfATerm(all []nodeStep) bool {
	claims := func(o nodeStep) bool {
		return o.what == history.FClaim || o.what == history.FStatus && o.role == "leader" && !o.vague
	}
	return checktest.AnyPair(all, func(a, b nodeStep) bool { return claims(a) && claims(b) && a.term == b.term && a.node != b.node })
}

func twoLeadersAtOnce(all []nodeStep) bool {
	all = inOrder(all)
	leads := func(o nodeStep) bool { return o.what == history.FStatus && o.role == "leader" }
	for i, first := range all {
		for k := i + 1; k < len(all) && leads(first); k++ {
			last := all[k]
			if !leads(last) || last.node != first.node {
				continue
			}
			interrupted := slices.ContainsFunc(all[i:k+1], func(o nodeStep) bool {
				return o.node == first.node && o.what == history.FStatus && (o.role != "leader" || o.term != first.term)
			}) || slices.ContainsFunc(all, func(o nodeStep) bool {
				return o.node == first.node && o.isFault() && first.at < o.at && o.at <= last.at
			})
			if !interrupted && slices.ContainsFunc(all, func(o nodeStep) bool {
				return leads(o) && o.node != first.node && first.at+checkutil.MaxStatusDelay <= o.at && o.at <= last.at-checkutil.MaxStatusDelay
			}) {
				return true
			}
		}
	}
	return false
}

func termFalls(all []nodeStep) bool {
	all = inOrder(all)
	for i, a := range all {
		for _, b := range all[i+1:] {
			if a.what == history.FStatus && b.what == a.what && a.node == b.node && !a.vague && !b.vague && b.term < a.term &&
				!slices.ContainsFunc(all, func(o nodeStep) bool { return o.covers(a.node, a.at, b.at, "erase") }) {
				return true
			}
		}
	}
	return false
}

func statesDiffer(all []nodeStep) bool {
	return checktest.AnyPair(all, func(a, b nodeStep) bool {
		return (a.what == history.FStatus && a.hash != "" && b.hash != "" || a.what == history.FHash) && a.what == b.what &&
			a.position > 0 && a.position == b.position && a.hash != b.hash
	})
}

// diskError is the hash of an alarm that names the error of its disk.
const diskError = "input/output error"

func unexcusedAlarm(all []nodeStep) bool {
	return slices.ContainsFunc(all, func(a nodeStep) bool {
		failed := slices.ContainsFunc(all, func(o nodeStep) bool { return o.covers(a.node, a.at, a.at, "disk error") })
		return a.what == history.FAlarm && (!failed || a.hash != diskError)
	})
}

func TestMutationsOfObservations(t *testing.T) {
	if testing.Short() {
		t.Skip("slow under the race detector")
	}
	for checker, oracle := range map[string]func([]nodeStep) bool{
		"leader": twoLeadersOfATerm, "leader:single": twoLeadersAtOnce, "monotonic": termFalls, "state": statesDiffer,
		"log": unexcusedAlarm,
	} {
		t.Run(checker, checktest.MutationTest[nodeStep]{
			Checker: checker, Legal: legalObservations, Mutate: mutateObservation, Events: observationEvents, Violated: oracle,
		}.Run)
	}
}
