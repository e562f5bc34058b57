package serial

import (
	"cmp"
	"slices"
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
	chain, lock int32
	acquirer    int32
	pending     int32   // releasers that have not run
	releasers   []int32 // nodes that must run before the lock is free
}

// effect is what running a node does to a hold.
type effect struct {
	hold    int32
	acquire bool
}

// constraint says that one hold ends before another begins. It is either a guess, or follows from other constraints.
type constraint struct {
	earlier, later int32
	serial         int           // counts the constraints that were made before it
	guesses        []*constraint // on which it rests, by serial; a guess rests on itself
	reasons        []*constraint // from which it follows
}

// search looks for a topological order of a view in which no two holds of a lock overlap. Such an order is a legal
// execution.
//
// It runs the nodes in an order that is close to real time. Where two holds overlap, it constrains one to precede the
// other, and repairs the order. If both directions close a cycle, it reverses the latest guess on which those cycles
// rest, and keeps all constraints that do not rest on that guess (dynamic backtracking; Ginsberg, 1993). Independent
// parts of a history share no cycle, so their costs add up instead of multiplying. If the cycles rest on no guess,
// there is no order.
//
// The search ends. Group the derived constraints by the latest guess on which they rest: each reversal adds one to a
// group and leaves all earlier groups unchanged, and there are only finitely many pairs of holds.
type search struct {
	*analysis
	view    view
	holds   []hold
	effects lists[effect] // by node; the acquisition of a hold comes before its release
	holder  []int32       // by lock: the hold that has it, or none
	ran     int32         // the number of nodes of the order that have run

	topology
	constraints []*constraint // by serial
	serial      int
	core        []int32 // chains that have no order, after noOrder

	work     int
	reserved int
}

// The effort of a search that is only a shortcut, in nodes and arcs visited: a fixed amount, and one for each node.
const (
	searchEffort        = 1 << 24
	searchEffortPerNode = 1 << 10
)

func (a *analysis) shortEffort(l level) int {
	return searchEffort + a.view(l).size()*searchEffortPerNode
}

// searchOrder searches for an order of the given chains that satisfies level l. The view of l must be acyclic.
func (a *analysis) searchOrder(l level, chains []int32, effort int) (*search, outcome) {
	s := &search{analysis: a, view: a.view(l)}
	defer func() { a.budget.Release(s.reserved) }()
	const bytesPerNode, bytesPerEdge, bytesPerChain = 64, 8, 192
	if !s.reserve(s.view.size()*bytesPerNode + len(s.view.edges)*bytesPerEdge + len(chains)*bytesPerChain) {
		return s, gaveUp
	}
	s.holder = noneSlice(2 * len(a.keys))
	s.addHolds(chains)
	s.sortNodes()
	return s, s.run(effort)
}

func (s *search) reserve(bytes int) bool {
	s.reserved += bytes
	return s.budget.Reserve(bytes)
}

func (s *search) addHolds(chains []int32) {
	v := s.view
	s.holds = make([]hold, 0, len(chains)<<v.shift)
	for _, i := range chains {
		c := &s.chains[i]
		head, tail := s.versions[c.head].writer, s.versions[c.tail].writer
		add := func(lock, acquirer int32, readers []int32) {
			releasers := append(make([]int32, 0, 1+len(readers)), v.commitOf(tail))
			for _, reader := range readers {
				releasers = append(releasers, v.snapshotOf(reader))
			}
			s.holds = append(s.holds, hold{i, lock, acquirer, int32(len(releasers)), releasers})
		}
		if s.registers {
			add(2*c.key, v.commitOf(head), c.readers)
		}
		if v.shift == 1 {
			add(2*c.key+1, v.snapshotOf(head), nil)
		}
	}
	s.effects = newLists(v.size(), func(add func(int32, effect)) {
		for i, h := range s.holds {
			add(h.acquirer, effect{int32(i), true})
			for _, x := range h.releasers {
				add(x, effect{int32(i), false})
			}
		}
	})
}

func (s *search) run(effort int) outcome {
	var next *constraint // a derived constraint that is yet to be added
	for counted := 0; next != nil || int(s.ran) < len(s.order); {
		if !s.budget.Step(s.work-counted) || s.work > effort {
			return gaveUp
		}
		counted = s.work
		if next == nil {
			next = s.advance()
			continue
		}
		reasons, cyclic := s.trace(next.earlier, next.later)
		if !cyclic {
			s.add(next)
			next = nil
			continue
		}
		reasons = append(reasons, next)
		guesses := s.guessesOf(reasons)
		if len(guesses) == 0 {
			s.core = s.chainsOf(reasons)
			return noOrder
		}
		wrong := guesses[len(guesses)-1]
		s.retract(wrong)
		next = &constraint{earlier: wrong.later, later: wrong.earlier, guesses: guesses[:len(guesses)-1], reasons: reasons}
	}
	return orderFound
}

// advance runs the next node. If one of its locks is taken, it orders the two holds instead: it returns the constraint
// that a cycle forces, or else adds a guess.
func (s *search) advance() *constraint {
	s.work++
	effects := s.effects.of(s.order[s.ran])
	for _, e := range effects {
		holder := s.holder[s.holds[e.hold].lock]
		if !e.acquire || holder == none {
			continue
		}
		for _, pair := range [][2]int32{{e.hold, holder}, {holder, e.hold}} {
			if reasons, cyclic := s.trace(pair[0], pair[1]); cyclic {
				return &constraint{earlier: pair[1], later: pair[0], guesses: s.guessesOf(reasons), reasons: reasons}
			}
		}
		guess := &constraint{earlier: holder, later: e.hold}
		guess.guesses = []*constraint{guess}
		s.add(guess)
		return nil
	}
	for _, e := range effects {
		h := &s.holds[e.hold]
		if e.acquire {
			s.holder[h.lock] = e.hold
			continue
		}
		h.pending--
		if h.pending == 0 {
			s.holder[h.lock] = none
		}
	}
	s.ran++
	return nil
}

// rewind reverts the nodes from a position of the order on.
func (s *search) rewind(to int32) {
	for ; s.ran > to; s.ran-- {
		for _, e := range slices.Backward(s.effects.of(s.order[s.ran-1])) {
			if h := &s.holds[e.hold]; e.acquire {
				s.holder[h.lock] = none
			} else {
				s.holder[h.lock] = e.hold
				h.pending++
			}
		}
	}
}

// add adds the constraint for which the last call of trace found no cycle.
func (s *search) add(c *constraint) {
	const constraintBytes, pointerBytes = 96, 8
	s.reserve(constraintBytes + pointerBytes*(cap(c.guesses)+cap(c.reasons))) // it may live on as a reason
	c.serial = s.serial
	s.serial++
	x := s.holds[c.later].acquirer
	s.constraints, s.into[x] = append(s.constraints, c), append(s.into[x], c)
	s.rewind(s.position[x])
	s.moveBefore(x)
}

func bySerial(x, y *constraint) int { return cmp.Compare(x.serial, y.serial) }

// retract removes a guess and all constraints that rest on it. The order stays topological.
func (s *search) retract(guess *constraint) {
	from, _ := slices.BinarySearchFunc(s.constraints, guess, bySerial)
	s.work += len(s.constraints) - from
	kept := s.constraints[:from]
	for _, c := range s.constraints[from:] {
		if !slices.Contains(c.guesses, guess) {
			kept = append(kept, c)
			continue
		}
		x := s.holds[c.later].acquirer
		s.into[x] = slices.DeleteFunc(s.into[x], func(other *constraint) bool { return other == c })
	}
	s.constraints = kept
}

// guessesOf returns the guesses on which any of the constraints rests, by serial.
func (s *search) guessesOf(constraints []*constraint) (guesses []*constraint) {
	for _, c := range constraints {
		guesses = append(guesses, c.guesses...)
	}
	s.work += len(guesses)
	slices.SortFunc(guesses, bySerial)
	return slices.Compact(guesses)
}

// chainsOf returns the chains of some constraints, and of all those from which they follow.
func (s *search) chainsOf(todo []*constraint) (chains []int32) {
	seen := map[*constraint]bool{}
	for ; len(todo) > 0; todo = todo[1:] {
		if c := todo[0]; !seen[c] {
			seen[c], todo = true, append(todo, c.reasons...)
			chains = append(chains, s.holds[c.earlier].chain, s.holds[c.later].chain)
		}
	}
	slices.Sort(chains)
	return slices.Compact(chains)
}
