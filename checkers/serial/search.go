package serial

import (
	"cmp"
	"math/bits"
	"slices"
	"time"
)

type outcome uint8

const (
	gaveUp outcome = iota
	orderFound
	noOrder
)

// hold is the time for which a chain excludes the other chains of its key, modeled as a lock.
//
// Under serializability, a register's chain holds the lock from its first write until its last version has been read
// for the last time. Snapshot isolation adds a second lock, from the snapshot of the first writer to the commit of the
// last, because concurrent transactions must not write the same key.
type hold struct {
	lock    int32
	pending int32 // nodes that must run before the lock is free
	depth   int32 // of the choice that acquired it
	due     time.Duration
}

// effect is what running a node does to a hold.
type effect struct {
	node, hold int32
	acquire    bool
}

// choice is a point at which the search picks a node that acquires locks.
type choice struct {
	node  int32
	trail int   // the length of the trail before the choice
	open  int32 // holds that it acquired and that are not released
	// retry is the choice to revise if the state after this one is a dead end. Later choices are skipped: they have
	// released every lock that they acquired, so they cannot have caused the dead end.
	retry int32
}

// search looks for a topological order of a view in which no two holds of a lock overlap. Such an order is a legal
// execution. Nodes that acquire nothing run as soon as they can; the others are tried depth first.
type search struct {
	*analysis
	view    view
	holds   []hold
	effects []effect // ordered by node, acquisitions first
	first   []int32  // the effects of node x are effects[first[x]:first[x+1]]
	busy    []bool   // by lock

	waiting []int32 // by node: predecessors that have not run
	ready   []int32 // nodes that acquire locks and wait for no predecessor
	place   []int32 // by node: its index in ready
	trail   []int32 // nodes that have run
	choices []choice
	state   [2]uint64 // hash of the set of nodes that have run
	failed  map[[2]uint64]struct{}

	work     int
	reserved int
	furthest int32 // the latest transaction that was chosen
}

// The effort of a search, in arcs and candidates examined: a fixed amount, and an amount for each node.
const (
	searchEffort        = 1 << 24
	searchEffortPerNode = 1 << 8
)

// searchOrder searches for an order of the given chains that satisfies level l. The view of l must be acyclic.
func (a *analysis) searchOrder(l level, chains []int32) (*search, outcome) {
	s := &search{analysis: a, view: a.view(l), failed: map[[2]uint64]struct{}{}}
	defer func() { a.budget.Release(s.reserved) }()
	const bytesPerNode, bytesPerChain = 20, 256
	size := s.view.size()
	if !s.reserve(size*bytesPerNode + len(chains)*bytesPerChain) {
		return s, gaveUp
	}
	s.first, s.waiting, s.place = make([]int32, size+1), make([]int32, size), make([]int32, size)
	s.trail, s.busy = make([]int32, 0, size), make([]bool, 2*len(a.keys))
	s.addHolds(chains)
	for x := range int32(size) {
		s.successors(x, func(y int32) { s.waiting[y]++ })
	}
	for x := range int32(size) {
		if s.waiting[x] == 0 {
			s.enable(x)
		}
	}
	s.runFrom(0)
	return s, s.run(searchEffort + size*searchEffortPerNode)
}

func (s *search) reserve(bytes int) bool {
	s.reserved += bytes
	return s.budget.Reserve(bytes)
}

func (s *search) addHolds(chains []int32) {
	v := s.view
	for _, i := range chains {
		c := &s.chains[i]
		head, tail := s.versions[c.head].writer, s.versions[c.tail].writer
		add := func(lock, acquirer int32, readers []int32) {
			id := int32(len(s.holds))
			s.holds = append(s.holds, hold{lock: lock, pending: int32(1 + len(readers)), due: s.firstEnd(c)})
			s.effects = append(s.effects, effect{acquirer, id, true}, effect{v.commitOf(tail), id, false})
			for _, reader := range readers {
				s.effects = append(s.effects, effect{v.snapshotOf(reader), id, false})
			}
		}
		if s.registers {
			add(2*c.key, v.commitOf(head), c.readers)
		}
		if v.shift == 1 {
			add(2*c.key+1, v.snapshotOf(head), nil)
		}
	}
	slices.SortFunc(s.effects, func(x, y effect) int {
		if x.node == y.node && x.acquire != y.acquire {
			if x.acquire {
				return -1
			}
			return 1
		}
		return cmp.Compare(x.node, y.node)
	})
	for _, e := range s.effects {
		s.first[e.node+1]++
	}
	for x := range v.size() {
		s.first[x+1] += s.first[x]
	}
}

func (s *search) effectsOf(x int32) []effect { return s.effects[s.first[x]:s.first[x+1]] }

func (s *search) acquires(x int32) bool { return len(s.effectsOf(x)) > 0 && s.effectsOf(x)[0].acquire }

func (s *search) successors(x int32, visit func(int32)) {
	from, to := s.view.arcs(x)
	s.work += int(to-from) + 1
	for i := from; i < to; i++ {
		if y := s.view.follow(x, i); y != none {
			visit(y)
		}
	}
}

// enable schedules a node whose predecessors have all run.
func (s *search) enable(x int32) {
	if s.acquires(x) {
		s.addReady(x)
	} else {
		s.trail = append(s.trail, x)
	}
}

func (s *search) addReady(x int32) { s.place[x], s.ready = int32(len(s.ready)), append(s.ready, x) }

func (s *search) removeReady(x int32) {
	last := s.ready[len(s.ready)-1]
	s.ready[s.place[x]], s.place[last] = last, s.place[x]
	s.ready = s.ready[:len(s.ready)-1]
}

// toggle adds a node to the hash of the state, or removes it.
func (s *search) toggle(x int32) {
	for i, seed := range [...]uint64{0x9e3779b97f4a7c15, 0xd1b54a32d192ed03} {
		hi, lo := bits.Mul64((uint64(x)+1)*seed, (uint64(x)+seed)*0xbf58476d1ce4e5b9)
		s.state[i] ^= hi ^ lo
	}
}

// runFrom runs the nodes of the trail from index i on, and all that become free to run without acquiring a lock.
func (s *search) runFrom(i int) {
	for ; i < len(s.trail); i++ {
		x := s.trail[i]
		s.toggle(x)
		for _, e := range s.effectsOf(x) {
			if h := &s.holds[e.hold]; e.acquire {
				s.busy[h.lock], h.depth = true, int32(len(s.choices)-1)
				s.choices[h.depth].open++
			} else if h.pending--; h.pending == 0 {
				s.busy[h.lock] = false
				s.choices[h.depth].open--
			}
		}
		s.successors(x, func(y int32) {
			if s.waiting[y]--; s.waiting[y] == 0 {
				s.enable(y)
			}
		})
	}
}

// undo reverts the last choice and returns its node.
func (s *search) undo() int32 {
	c := s.choices[len(s.choices)-1]
	for _, x := range slices.Backward(s.trail[c.trail:]) {
		s.toggle(x)
		s.successors(x, func(y int32) {
			if s.waiting[y]++; s.waiting[y] == 1 && s.acquires(y) {
				s.removeReady(y)
			}
		})
		for _, e := range slices.Backward(s.effectsOf(x)) {
			if h := &s.holds[e.hold]; e.acquire {
				s.busy[h.lock] = false
			} else if h.pending++; h.pending == 1 {
				s.busy[h.lock] = true
				s.choices[h.depth].open++
			}
		}
	}
	s.trail, s.choices = s.trail[:c.trail], s.choices[:len(s.choices)-1]
	s.addReady(c.node)
	return c.node
}

// compare orders the candidates of a choice: first those whose writes were seen or acknowledged first.
func (s *search) compare(x, y int32) int {
	return cmp.Or(cmp.Compare(s.holds[s.effectsOf(x)[0].hold].due, s.holds[s.effectsOf(y)[0].hold].due), cmp.Compare(x, y))
}

// candidate returns the first ready node after the given one whose locks are free, or none.
func (s *search) candidate(after int32) int32 {
	best := int32(none)
	s.work += len(s.ready)
	for _, x := range s.ready {
		if (after == none || s.compare(x, after) > 0) && (best == none || s.compare(x, best) < 0) &&
			!slices.ContainsFunc(s.effectsOf(x), func(e effect) bool { return e.acquire && s.busy[s.holds[e.hold].lock] }) {
			best = x
		}
	}
	return best
}

func (s *search) choose(x int32) {
	s.furthest = max(s.furthest, x>>s.view.shift)
	s.removeReady(x)
	s.choices = append(s.choices, choice{node: x, trail: len(s.trail)})
	s.trail = append(s.trail, x)
	s.runFrom(len(s.trail) - 1)
	retry := int32(len(s.choices) - 1)
	for retry != none && s.choices[retry].open == 0 {
		if s.work++; retry == 0 {
			retry = none
		} else {
			retry = s.choices[retry-1].retry
		}
	}
	s.choices[len(s.choices)-1].retry = retry
}

func (s *search) run(effort int) outcome {
	const bytesPerState = 48
	tried := int32(none)
	for counted := 0; len(s.trail) < s.view.size(); {
		if !s.budget.Step(s.work-counted) || s.work > effort {
			return gaveUp
		}
		counted = s.work
		if _, failed := s.failed[s.state]; !failed {
			if x := s.candidate(tried); x != none {
				s.choose(x)
				tried = none
				continue
			}
		}
		if len(s.choices) == 0 || s.choices[len(s.choices)-1].retry == none {
			return noOrder
		}
		for retry := int(s.choices[len(s.choices)-1].retry); len(s.choices) > retry; {
			if _, known := s.failed[s.state]; !known {
				s.failed[s.state] = struct{}{}
				s.reserve(bytesPerState)
			}
			tried = s.undo()
		}
	}
	return orderFound
}
