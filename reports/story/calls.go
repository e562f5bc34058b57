package story

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/serial"
	"github.com/sunder-dev/sunder/harness/history"
)

// calls tells of calls that contradict each other, as the checker shows them: each was answered at a time. Last says
// what the impossible answer was; empty leaves it at what was asked for.
func (t *teller) calls(c Class, headline, last string) *Story {
	var shown []checkers.TimelineOp
	for _, a := range t.result.Attach {
		if a.Kind != checkers.KindTimeline {
			continue
		}
		if line, err := checkers.Decode[checkers.Timeline](a.Data); err == nil {
			shown = line.Ops
			break
		}
	}
	shown = slices.DeleteFunc(shown, func(o checkers.TimelineOp) bool {
		return o.Index < 0 || o.Index >= t.h.Len() || t.h.Event(o.Index).Kind != history.Invoke
	})
	if len(shown) == 0 {
		return nil
	}
	from, to := history.Never, time.Duration(0)
	var nodes []string
	for _, o := range shown {
		op := t.h.Op(o.Index)
		when, index, verb := op.Return.At, op.Return.Index, "answered"
		if op.Return.At == history.Never {
			when, index, verb = op.Call.At, op.Call.Index, "was asked for"
		}
		if o.Culprit && o.Return < when { // a watch goes on after it was wrong
			when = o.Return
		}
		if to = max(to, when); !t.notes.Lasts(op.Call.F) {
			from = min(from, op.Call.At)
		}
		nodes = append(nodes, op.Call.Node)
		if o.Culprit && last != "" {
			t.add(when, index, "At %s, %s.", seconds(when), last)
			continue
		}
		t.add(when, index, "%s %s \"%s\" at %s.", at(op), verb, o.Text, seconds(when))
	}
	from = min(from, to)
	t.around(from, to, append(t.ledIn(from, to), nodes...))
	t.elections(from, to)
	return t.story(c, headline)
}

// sentence is what the checker says, after the class.
func (t *teller) sentence(c Class) string {
	return capital(string(c)) + ": " + strings.TrimSuffix(t.result.Why, ".") + "."
}

// revisions tells of an answer of a store with revisions that cannot be.
func (t *teller) revisions() *Story {
	c := WrongAnswer
	if strings.Contains(t.result.Why, " answered from revision ") {
		c = StaleRead
	}
	return t.calls(c, t.sentence(c), "")
}

// watch tells of a watch that was not sent what happened.
func (t *teller) watch() *Story {
	last := t.result.Why
	if i := strings.LastIndex(t.result.Why, " ("); i > 0 { // the guarantee that is broken
		last = t.result.Why[:i]
	}
	return t.calls(BrokenWatch, capital(string(BrokenWatch))+": "+last+".", last)
}

// anomaly returns the checker's classification of the violation. Results of earlier versions have none.
func (t *teller) anomaly() checkers.Anomaly {
	for _, a := range t.result.Attach {
		if a.Kind != checkers.KindTimeline {
			continue
		}
		if line, err := checkers.Decode[checkers.Timeline](a.Data); err == nil && line.Anomaly != nil {
			return *line.Anomaly
		}
	}
	return checkers.Anomaly{Why: t.result.Why}
}

// transactions tells of transactions that violate their consistency model.
func (t *teller) transactions() *Story {
	if headline, ok := t.behind(); ok {
		return t.calls(StaleRead, headline, "")
	}
	a, title := t.anomaly(), capital(string(NotSerializable))
	if len(a.Violates) > 0 && !slices.Contains(a.Violates, serial.Serializable) {
		title += " in real-time order"
		if slices.Contains(a.Violates, serial.StrongSessionSerializable) {
			title = capital(string(NotSerializable)) + " in session order"
		}
	}
	return t.calls(NotSerializable, title+": "+a.Why+".", "")
}

// behind says that a transaction did not see what had been written when it began: of a circle that has one such read,
// and one transaction that had ended before it.
func (t *teller) behind() (headline string, ok bool) {
	for _, a := range t.result.Attach {
		c, err := checkers.Decode[checkers.Cycle](a.Data)
		if a.Kind != checkers.KindCycle || err != nil || len(c.Txns) != len(c.Edges) {
			continue
		}
		reads, times, reader := 0, 0, -1
		for i, e := range c.Edges {
			before := c.Edges[(i+len(c.Edges)-1)%len(c.Edges)]
			switch e.Kind {
			case "realtime":
				times++
			case "rw":
				reads++
				if before.Kind == "realtime" {
					reader = i
				}
			}
		}
		if reads != 1 || times != 1 || reader < 0 {
			continue
		}
		e, late, ended := c.Edges[reader], c.Txns[reader], c.Txns[(reader+len(c.Txns)-1)%len(c.Txns)]
		return fmt.Sprintf("Stale read: %s read key %s at %s without %s, which had been written by %s.", quoted(late.Node),
			quoted(e.Key), seconds(late.Return), quoted(e.Value), seconds(ended.Return)), true
	}
	return "", false
}

// element tells of an element of a set.
func (t *teller) element() *Story {
	c := Violation
	switch t.anomaly().Name {
	case checkers.LostElement:
		c = LostWrite
	case checkers.StaleElement:
		c = StaleRead
	case checkers.FailedElement:
		c = DirtyRead
	case checkers.PhantomElement, checkers.DuplicateElement:
		c = Phantom
	}
	return t.calls(c, t.sentence(c), "")
}

// panicked tells of a node that logged that something is badly wrong with it.
func (t *teller) panicked() *Story {
	for _, a := range t.notes.Alarms {
		if len(t.result.Ops) == 0 || a.Index != t.result.Ops[0] {
			continue
		}
		t.around(a.At-2*before, a.At, []string{a.Node})
		t.elections(a.At-2*before, a.At)
		const most = 160 // of the line: it says what is wrong
		said := strings.TrimRight(clipped(a.What.Line, most), ".…")
		t.add(a.At, a.Index, "%s logged at %s: %s.", quoted(a.Node), seconds(a.At), said)
		return t.story(Panic, fmt.Sprintf("%s: at %s, %s logged \"%s\".", capital(quoted(a.What.What)), seconds(a.At),
			quoted(a.Node), strings.TrimPrefix(said, a.What.What+": ")))
	}
	return nil
}

// diverged tells of nodes whose states differ: who is odd, and who led when.
func (t *teller) diverged() *Story {
	for _, a := range t.result.Attach {
		if a.Kind != checkers.KindStates {
			continue
		}
		seen, err := checkers.Decode[[]checkers.Sighting](a.Data)
		if err != nil || len(seen) < 2 {
			continue
		}
		byHash := map[string][]string{}
		var order []string
		at, index, from := seen[0].At, seen[0].Index, seen[0].At
		for _, s := range seen {
			if byHash[s.Hash] == nil {
				order = append(order, s.Hash)
			}
			byHash[s.Hash] = append(byHash[s.Hash], quoted(s.Node))
			from = min(from, s.At)
			if s.At > at {
				at, index = s.At, s.Index
			}
		}
		if len(order) < 2 {
			continue
		}
		odd := order[len(order)-1] // the checker has them last
		others := []string{}
		for _, hash := range order[:len(order)-1] {
			others = append(others, byHash[hash]...)
		}
		verb := "differs"
		if len(byHash[odd]) > 1 {
			verb = "differ"
		}
		t.around(from-2*before, at, byHash[odd])
		t.elections(from-2*before, at)
		t.add(at, index, "The states were seen to differ at %s.", seconds(at))
		return t.story(DivergedState,
			fmt.Sprintf("Diverged state: %s %s from %s at %s, seen at %s.", names(byHash[odd]), verb,
				names(others), quoted(seen[0].Place), seconds(at)))
	}
	return t.plain(DivergedState)
}

// names lists names in a sentence.
func names(all []string) string {
	if len(all) == 1 {
		return all[0]
	}
	return strings.Join(all[:len(all)-1], ", ") + " and " + all[len(all)-1]
}
