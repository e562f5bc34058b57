package serial

import (
	"cmp"
	"slices"
)

// lists stores a list for each node, back to back.
type lists[T any] struct {
	start []int32
	items []T
}

// newLists calls fill twice: to count the items, and to store them.
func newLists[T any](nodes int, fill func(add func(node int32, item T))) lists[T] {
	l := lists[T]{start: make([]int32, nodes+2)}
	fill(func(x int32, _ T) { l.start[x+2]++ })
	for x := range nodes {
		l.start[x+2] += l.start[x+1]
	}
	l.items = make([]T, l.start[nodes+1])
	fill(func(x int32, item T) {
		l.items[l.start[x+1]] = item
		l.start[x+1]++
	})
	return l
}

func (l lists[T]) of(x int32) []T { return l.items[l.start[x]:l.start[x+1]] }

// topology keeps a topological order of a view while a search adds constraints to it (Marchetti-Spaccamela, Nanni and
// Rohnert, 1996). A constraint stands for arcs from the releasers of one hold to the acquirer of another.
type topology struct {
	order        []int32
	position     []int32 // by node: its index in order
	predecessors lists[int32]
	into         [][]*constraint // by node

	visits  []visit // of the last trace
	visited []bool  // by node
	later   []visit // visits that rest on a guess, and are put off
	moved   []int32
}

// visit is a node that trace has reached, from an earlier visit or from none. by is nil for an arc of the view.
type visit struct {
	node, from int32
	by         *constraint
}

// sortNodes finds the first order. It takes the transactions as they ended, each after all nodes that must precede
// it. Hubs that lead to no transaction are left out.
func (s *search) sortNodes() {
	v := s.view
	s.work += v.size() + len(v.edges)
	s.predecessors = newLists(v.size(), func(add func(int32, int32)) {
		for x := range int32(v.size()) {
			for i, end := v.arcs(x); i < end; i++ {
				if y := v.follow(x, i); y != none {
					add(y, x)
				}
			}
		}
	})
	s.order, s.position = make([]int32, 0, v.size()), noneSlice(v.size())
	s.into, s.visited = make([][]*constraint, v.size()), make([]bool, v.size())
	byEnd := make([]int32, len(s.All))
	for n := range byEnd {
		byEnd[n] = int32(n)
	}
	slices.SortFunc(byEnd, func(m, n int32) int { return cmp.Or(cmp.Compare(s.All[m].End, s.All[n].End), int(m-n)) })
	type frame struct{ node, next int32 }
	var stack []frame
	for _, n := range byEnd {
		for stack = append(stack, frame{v.commitOf(n), 0}); len(stack) > 0; {
			switch f := &stack[len(stack)-1]; {
			case s.position[f.node] != none:
				stack = stack[:len(stack)-1]
			case int(f.next) < len(s.predecessors.of(f.node)):
				f.next++
				stack = append(stack, frame{s.predecessors.of(f.node)[f.next-1], 0})
			default:
				s.position[f.node], s.order = int32(len(s.order)), append(s.order, f.node)
			}
		}
	}
}

// trace reports whether it would close a cycle if one hold had to end before another begins, and returns the
// constraints on such a cycle. It walks back from the releasers of the earlier hold. A path from the acquirer of the
// later one cannot pass through a node before it in the order, so the walk stops there. Constraints that rest on
// guesses are followed last, so that the cycle rests on few.
func (s *search) trace(earlier, later int32) (reasons []*constraint, cyclic bool) {
	for _, v := range s.visits {
		s.visited[v.node] = false
	}
	s.visits, s.later = s.visits[:0], s.later[:0]
	goal := s.holds[later].acquirer
	reach := func(v visit) {
		s.work++
		if !s.visited[goal] && !s.visited[v.node] && s.position[v.node] >= s.position[goal] {
			s.visited[v.node], s.visits = true, append(s.visits, v)
		}
	}
	for _, x := range s.holds[earlier].releasers {
		reach(visit{x, none, nil})
	}
	for next, resumed := int32(0), 0; !s.visited[goal]; {
		if int(next) == len(s.visits) {
			if resumed == len(s.later) {
				return nil, false
			}
			reach(s.later[resumed])
			resumed++
			continue
		}
		y := s.visits[next].node
		for _, x := range s.predecessors.of(y) {
			reach(visit{x, next, nil})
		}
		for _, c := range s.into[y] {
			for _, x := range s.holds[c.earlier].releasers {
				if len(c.guesses) == 0 {
					reach(visit{x, next, c})
				} else {
					s.later = append(s.later, visit{x, next, c})
				}
			}
		}
		next++
	}
	for i := int32(len(s.visits) - 1); i != none; i = s.visits[i].from {
		if c := s.visits[i].by; c != nil {
			reasons = append(reasons, c)
		}
	}
	return reasons, true
}

// moveBefore moves the nodes that the last trace visited to just before node x, and keeps their order. They include
// all of their predecessors after x, so the order stays topological.
func (s *search) moveBefore(x int32) {
	first, last := s.position[x], int32(none)
	for _, v := range s.visits {
		last = max(last, s.position[v.node])
	}
	free := last
	place := func(y int32) {
		s.order[free], s.position[y] = y, free
		free--
		s.work++
	}
	s.moved = s.moved[:0]
	for i := last; i >= first; i-- {
		if y := s.order[i]; s.visited[y] {
			s.moved = append(s.moved, y)
		} else {
			place(y)
		}
	}
	for _, y := range s.moved {
		place(y)
	}
}
