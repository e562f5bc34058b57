package serial

import (
	"cmp"
	"slices"
)

// step is a transaction of a cycle and its edge to the next one.
type step struct {
	from int32
	edge
}

// cycleEffort is the number of arcs after which shortCycle stops looking for a shorter cycle than the one it has.
const cycleEffort = 1 << 22

// shortCycle returns a short cycle of the view, or nil if it has none.
//
// Every cycle lies within one strongly connected component, and every node of such a component is on a cycle. The first
// search therefore finds one. The others only look for a better one, so [cycleEffort] cannot change the verdict.
func (a *analysis) shortCycle(v view) (best []step) {
	components := a.components(v)
	const bytesPerNode = 24
	defer a.budget.Release(v.size() * bytesPerNode)
	if !a.budget.Reserve(v.size()*bytesPerNode) || len(components) == 0 {
		return nil
	}
	slices.SortStableFunc(components, func(x, y []int32) int { return cmp.Compare(len(x), len(y)) })
	w := &walker{view: v, component: noneSlice(v.size()), parent: noneSlice(v.size()), arc: make([]int32, v.size())}
	for id, nodes := range components {
		for _, x := range nodes {
			w.component[x] = int32(id)
		}
		// A cycle has to go back in time somewhere, most likely from the transaction that began last.
		slices.Sort(nodes)
		for _, x := range slices.Backward(nodes) {
			if !v.isTxn(x) {
				continue
			}
			before := w.work
			cycle := w.cycleThrough(x, len(best))
			if cycle != nil && (best == nil || compareCycles(cycle, best) < 0) {
				best = cycle
			}
			if !a.budget.Step(w.work-before) || best != nil && w.work > cycleEffort {
				return best
			}
		}
	}
	return best
}

// compareCycles prefers short cycles, then those that rest on fewer inferred orders, then those with fewer rw edges.
func compareCycles(x, y []step) int {
	return cmp.Or(cmp.Compare(len(x), len(y)), cmp.Compare(count(x, inferred), count(y, inferred)),
		cmp.Compare(count(x, rw), count(y, rw)))
}

// count returns the number of edges that have one of the kinds k.
func count(cycle []step, k kind) (n int) {
	for _, s := range cycle {
		if s.kind&k != 0 {
			n++
		}
	}
	return n
}

func adjacentRW(cycle []step) bool {
	for i, s := range cycle {
		if s.kind&cycle[(i+1)%len(cycle)].kind&rw != 0 {
			return true
		}
	}
	return false
}

// walker runs breadth-first searches within strongly connected components.
type walker struct {
	view
	component   []int32
	parent, arc []int32 // how the current search reached each node
	work        int
}

// cycleThrough returns a shortest cycle through start, or nil if it is longer than limit. A limit of 0 means no limit.
// Arcs that leave a hub or stay within a transaction do not count toward the length.
func (w *walker) cycleThrough(start int32, limit int) []step {
	var reached []int32
	defer func() {
		for _, x := range reached {
			w.parent[x] = none
		}
	}()
	// expand follows the free or the counted arcs of x.
	expand := func(x int32, free bool) {
		from, to := w.arcs(x)
		w.work += int(to - from)
		for i := from; i < to; i++ {
			y := w.follow(x, i)
			if y != none && w.parent[y] == none && w.component[y] == w.component[start] && w.isFree(x, i) == free {
				w.parent[y], w.arc[y], reached = x, i, append(reached, y)
			}
		}
	}
	expand(start, true)
	layer := append([]int32{start}, reached...)
	for length := 1; len(layer) > 0 && (limit == 0 || length <= limit); length++ {
		first := len(reached)
		for _, x := range layer {
			expand(x, false)
		}
		for i := first; i < len(reached) && w.parent[start] == none; i++ {
			expand(reached[i], true)
		}
		if w.parent[start] != none {
			return simpleCycle(w.path(start))
		}
		layer = reached[first:]
	}
	return nil
}

func (w *walker) isFree(x, arc int32) bool { return !w.isTxn(x) || arc == w.start[x>>w.shift+1] }

// path returns the edges between transactions by which the search came back to start.
func (w *walker) path(start int32) (cycle []step) {
	var arrival edge // the edge into the transaction that is being traced back
	for y := start; ; {
		x, i := w.parent[y], w.arc[y]
		if i != w.start[x>>w.shift+1] {
			e := w.edges[i]
			if w.isTxn(y) {
				arrival = e
			}
			if w.isTxn(x) {
				cycle = append(cycle, step{x >> w.shift, edge{arrival.to, arrival.version, e.kind}})
			}
		}
		y = x
		if y == start {
			slices.Reverse(cycle)
			return cycle
		}
	}
}

// simpleCycle shortens a cycle that visits a transaction twice, once by its snapshot and once by its commit. Of the two
// loops that meet there, at least one has no adjacent rw edges.
//
// The whole cycle has none, so a loop can have them only where it is closed. If both loops did, all four edges at the
// transaction would be rw edges, and adjacent in the whole cycle too.
func simpleCycle(cycle []step) []step {
	seen := make(map[int32]int, len(cycle))
	for j, s := range cycle {
		if i, ok := seen[s.from]; ok {
			if inner := cycle[i:j]; !adjacentRW(inner) {
				return inner
			}
			return simpleCycle(slices.Concat(cycle[:i], cycle[j:]))
		}
		seen[s.from] = j
	}
	return cycle
}
