package consistency

import (
	"context"
	"fmt"
	"slices"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/budget"
	"github.com/sunder-dev/sunder/checkers/internal/checkutil"
	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// sequential checks sequential consistency (Lamport 1979): the operations on all keys have one legal order that
// respects the order of each session. A session is a process's run of answered calls at one node, without a restart of
// that node, because a client that reconnects tells the server nothing about what it has seen.
//
// Deciding this is NP-complete even with unique values (Gibbons and Korach 1997). The checker first collects
// constraints that every legal order must obey, because a cycle among them is a short proof. Without one, it searches.
type sequential struct{ checking.Options }

func (s sequential) Check(ctx context.Context, h *history.History) checking.Result {
	ctx, cancel := context.WithTimeout(ctx, s.WithDefaults().Time)
	defer cancel()
	return checkutil.Limited(ctx, s.Options, h, func(b *budget.Budget, h *history.History) checking.Result {
		return s.check(ctx, b, h)
	})
}

func (s sequential) check(ctx context.Context, b *budget.Budget, h *history.History) checking.Result {
	a, err := accessesOf(b, h, s.Initial)
	if err != nil {
		return checking.Unknownf("%v", err)
	}
	tookEffect, violation := a.effective()
	if violation != nil {
		return *violation
	}
	g := newPrecedence(a)
	ops, readBack := 0, 0
	for i, c := range a.all {
		if !tookEffect[i] {
			continue
		}
		ops++
		if c.saw != none && a.versions[c.saw].writer != none {
			readBack++
		}
		if c.saw != none && c.wrote != none {
			if other := g.successor[c.saw]; other != none {
				return a.violation(checking.LostUpdate, fmt.Sprintf("two compare-and-sets replaced the value %s of %s, which was "+
					"written once", a.text(c.saw), prose.Key(c.Key())), a.versions[other].writer, i)
			}
			g.successor[c.saw] = c.wrote
		}
	}
	g.findChains(tookEffect)
	g.orderValues(tookEffect)
	excuses := excuse.For(h)
	sessions := g.orderSessions(b, tookEffect, excuses)
	tally, proof := checking.NewTally(ops, "operation", excuses.Take()), g.cycle(b)
	if proof == nil && b.Step(0) {
		proof, err = a.searchOrder(ctx, sessions, s.Memory)
	}
	if err != nil {
		return tally.WithUndecided(tally.Checked).Unknownf("%s", prose.Printable(err.Error()))
	}
	if proof != nil {
		return a.violation(checking.NotSequential, fmt.Sprintf("%s have no order that is legal and keeps the order of each "+
			"client's calls at one node", prose.Count(len(proof), "operation")), proof...)
	}
	if readBack == 0 {
		return checking.Unknownf("no value that was written was ever read back, so %s proved nothing: use a longer run",
			prose.Count(ops, "operation")).Because(checking.TestedTooLittle)
	}
	return tally.Passf("%s have an order that is legal and keeps the order of each session", prose.Count(ops, "operation"))
}

// precedence is a graph of what must come before what. Its vertices are the accesses, followed by the end of each
// version: the moment after its write and all its reads, and before the next write of the key.
type precedence struct {
	*accesses
	edges [][]precedes
	// Compare-and-sets join versions into chains that no other write can interrupt. These are indexed by version.
	successor, head, tail []int
}

// precedes is an edge. If it follows from the order in which a session saw two versions, because has the two accesses.
type precedes struct {
	to      int
	because [2]int
	session bool // it joins successive accesses of a session
}

func newPrecedence(a *accesses) *precedence {
	n := len(a.versions)
	g := &precedence{accesses: a, edges: make([][]precedes, len(a.all)+n), successor: slices.Repeat([]int{none}, n)}
	for v := range n {
		g.head, g.tail = append(g.head, v), append(g.tail, v)
	}
	return g
}

func (g *precedence) end(version int) int { return len(g.all) + version }

func (g *precedence) add(from, to int) {
	g.edges[from] = append(g.edges[from], precedes{to, [2]int{none, none}, false})
}

func (g *precedence) findChains(tookEffect []bool) {
	for first, v := range g.versions {
		if v.writer != none && (!tookEffect[v.writer] || g.all[v.writer].saw != none) {
			continue
		}
		chain := []int{first}
		for next := g.successor[first]; next != none; next = g.successor[next] {
			chain = append(chain, next)
		}
		for _, member := range chain {
			g.head[member], g.tail[member] = first, chain[len(chain)-1]
		}
	}
}

// orderValues adds the edges that follow from the values alone.
func (g *precedence) orderValues(tookEffect []bool) {
	for i, c := range g.all {
		if !tookEffect[i] {
			continue
		}
		g.add(i, g.end(c.last()))
		switch {
		case c.saw == none:
			if initial, seen := g.ids[valueOfKey{key: c.KeyID()}]; seen {
				g.add(g.end(g.tail[initial]), i)
			}
		case c.wrote != none:
			g.add(g.end(c.saw), i)
		case g.versions[c.saw].writer != none:
			g.add(g.versions[c.saw].writer, i)
		}
	}
}

// orderSessions adds the order of each session's accesses, and of the versions that it saw. It returns a
// number for the session of each access that took effect, and none for the others.
func (g *precedence) orderSessions(b *budget.Budget, tookEffect []bool, excuses *excuse.Ledger) []int {
	numbers := slices.Repeat([]int{none}, len(g.all))
	type session struct {
		last     history.Call
		previous int         // access
		byKey    map[int]int // the last access to each key
	}
	sessions := map[int]*session{}
	next := 0
	for call := range checkutil.Budgeted(b, checkutil.CallBytes, g.h.Calls()) {
		s := sessions[call.Process()]
		if s == nil || s.last.Node() != call.Node() || s.last.Kind() != history.OK && s.last.Err() != history.Mismatch ||
			excuses.Excuses(call.Index(), call.Node(), s.last.Begin(), call.End(), excuse.Restart) {
			s = &session{previous: none, byKey: map[int]int{}}
			sessions[call.Process()] = s
		}
		s.last = call
		if next == len(g.all) || g.all[next].Index() != call.Index() {
			continue
		}
		i := next
		next++
		if !tookEffect[i] {
			continue
		}
		numbers[i] = i
		if s.previous != none {
			numbers[i] = numbers[s.previous]
			g.edges[s.previous] = append(g.edges[s.previous], precedes{to: i, session: true})
		}
		if before, ok := s.byKey[call.KeyID()]; ok {
			g.orderVersions(before, i)
		}
		s.previous, s.byKey[call.KeyID()] = i, i
	}
	return numbers
}

// orderVersions adds that the version of one access precedes that of a later one, and so does its whole chain. Within
// a chain, and for the initial version, the order is known already.
func (g *precedence) orderVersions(earlier, later int) {
	old, young := g.all[earlier].last(), g.all[later].last()
	if writer := g.versions[g.head[young]].writer; g.head[old] != g.head[young] && writer != none {
		from := g.end(g.tail[old])
		g.edges[from] = append(g.edges[from], precedes{writer, [2]int{earlier, later}, false})
	}
}

// cycle returns the accesses that prove a cycle, in the order of their invocations, or nil if there is no cycle.
func (g *precedence) cycle(b *budget.Budget) []int {
	const unseen, open, closed = 0, 1, 2
	type frame struct{ vertex, edge int }
	state := make([]uint8, len(g.edges))
	for root := range g.edges {
		if state[root] != unseen {
			continue
		}
		state[root] = open
		for stack := []frame{{root, 0}}; len(stack) > 0 && b.Step(1); {
			top := &stack[len(stack)-1]
			if top.edge == len(g.edges[top.vertex]) {
				state[top.vertex], stack = closed, stack[:len(stack)-1]
				continue
			}
			to := g.edges[top.vertex][top.edge].to
			top.edge++
			switch state[to] {
			case open:
				return g.shortestCycle(to)
			case unseen:
				state[to], stack = open, append(stack, frame{to, 0})
			}
		}
	}
	return nil
}

// shortestCycle returns the accesses that prove the shortest cycle through a vertex, which must be on one.
func (g *precedence) shortestCycle(start int) (proof []int) {
	reached := map[int]precedes{} // by vertex: the edge that led to it, reversed
	for queue := []int{start}; len(queue) > 0; queue = queue[1:] {
		for _, e := range g.edges[queue[0]] {
			if _, ok := reached[e.to]; !ok {
				reached[e.to], queue = precedes{queue[0], e.because, e.session}, append(queue, e.to)
			}
		}
		if _, ok := reached[start]; ok {
			break
		}
	}
	for at, done := start, false; !done; done = at == start {
		e := reached[at]
		// Calls that only lie between two others of their session add nothing to the proof.
		if !e.session {
			proof = append(proof, at, e.to, e.because[0], e.because[1])
		}
		at = e.to
	}
	proof = slices.DeleteFunc(proof, func(i int) bool { return i == none || i >= len(g.all) })
	slices.Sort(proof)
	return slices.Compact(proof)
}
