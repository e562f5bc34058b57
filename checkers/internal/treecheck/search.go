// Package treecheck decides whether the calls on one tree of keys are linearizable, against a sequential model of
// Consul's key-value store and sessions.
//
// The search is Wing and Gong's, with Lowe's cache of visited configurations. It is best-first: a depth-first search
// tries every subset of the indeterminate calls at each dead end, and most dead ends come from the order of two
// completed calls. Its cost is exponential in the number of concurrent writes, so it takes turns with a [walk], which
// finds most legal orders quickly.
package treecheck

import (
	"cmp"
	"container/heap"
	"encoding/binary"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/checkers/internal/budget"
	"github.com/sunder-dev/sunder/harness/history/kvtree"
)

// Call is a request with its answer.
type Call struct {
	ID         int
	Begin, End time.Duration
	Request    kvtree.Request
	// Answer is nil if the call is indeterminate: it may take effect at any time after Begin, or never. Such a call must
	// be a write, and must not create a session.
	Answer *kvtree.Answer
	// IgnoreIndex leaves the index of a read unchecked.
	IgnoreIndex bool
	// OverlooksParents requires the index of a listing to ignore the delete of a shorter prefix. Otherwise it may or not.
	OverlooksParents bool
	// Previous is the call of the same client that ended just when this one began, if there is one. It comes first.
	Previous *Call
}

// Steady reports whether one leader served without faults throughout a period.
type Steady func(from, to time.Duration) bool

// Violation describes the call at which every legal order gets stuck.
type Violation struct {
	// Culprit is the first call, by completion, whose answer no order explains.
	Culprit *Call
	// Changes are the last calls in a longest legal order that changed the culprit's keys and sessions.
	Changes []*Call
	// Entries are the culprit's keys after that order. An index that is not known is 0.
	Entries []kvtree.Entry
	// OnlyIndex reports that the culprit is a read whose answer is correct after that order, except for its index.
	OnlyIndex bool
	// Wrong is set instead of Entries if the culprit returned a value that no order allows. Changes then has its last
	// write and a call that overwrote it, or nothing if the value was never written.
	Wrong *kvtree.Entry
}

// config is a legal order of some calls.
type config struct {
	state  *state
	parent *config
	last   *Call
	next   int   // the first completed call that is not in the order
	ahead  []int // the completed calls after next that are in it, ascending
	used   []int // the indeterminate calls that are in it, ascending
	serial int
}

// penalty is the number of completed calls that the search backtracks over before it tries another indeterminate call.
const penalty = 16

func (c *config) score() int { return c.next + len(c.ahead) - penalty*len(c.used) }

// queue is a heap of configurations: the highest score first, and of those the newest.
type queue []*config

func (q queue) Len() int      { return len(q) }
func (q queue) Swap(i, j int) { q[i], q[j] = q[j], q[i] }
func (q *queue) Push(c any)   { *q = append(*q, c.(*config)) }

func (q queue) Less(i, j int) bool {
	return cmp.Or(cmp.Compare(q[i].score(), q[j].score()), cmp.Compare(q[i].serial, q[j].serial)) > 0
}

func (q *queue) Pop() any {
	c := (*q)[len(*q)-1]
	*q = (*q)[:len(*q)-1]
	return c
}

type search struct {
	budget        *budget.Budget
	steady        Steady
	completed     []*Call // by End
	indeterminate []*Call
	concurrent    [][]int // for each completed call, itself and the later ones that began before its end
	queue         queue
	best          *config // the longest order so far
	// visited records, for each state and set of completed calls, the sets of indeterminate calls that led there.
	visited map[string][][]int
	serial  int
	scratch scratch
}

// Check returns nil if the calls are linearizable. Its result means nothing if the budget is exceeded.
func Check(b *budget.Budget, calls []*Call, steady Steady) *Violation {
	before := b.Used()
	defer func() { b.Release(b.Used() - before) }()
	s := search{budget: b, steady: steady, visited: map[string][][]int{}}
	names := s.load(calls)
	s.best = &config{state: newState(names)}
	s.queue = queue{s.best}
	all := s.sources(names)
	if wrong := s.wrongValue(all); wrong != nil {
		s.run(explainEffort)
		if len(s.queue) > 0 || !b.Step(0) {
			return wrong
		}
		return s.violation() // it may be earlier, and says what the tree held
	}
	turn := len(calls) + 1
	for w := s.newWalk(s.best.state, all); len(s.queue) > 0; {
		if w.run(s.walkSteps()*turn) || s.run(turn) || !b.Step(0) {
			return nil
		}
	}
	return s.violation()
}

// explainEffort is the number of configurations that the search may expand once a violation is certain.
const explainEffort = 1 << 11

// walkSteps returns the number of steps that the walk takes for each configuration that the search expands. The more
// calls are open at once, the less likely the search is to finish: it is about 4 for 6 calls, and 40 for 20.
func (s *search) walkSteps() int {
	open := 0
	for _, calls := range s.concurrent {
		open += len(calls)
	}
	open /= max(1, len(s.concurrent))
	return min(2+open*open/10, 64)
}

// run expands up to n more configurations, and reports whether it has found a legal order.
func (s *search) run(n int) bool {
	for ; n > 0 && len(s.queue) > 0 && s.budget.Step(1); n-- {
		if s.queue[0].next == len(s.completed) {
			return true
		}
		c := heap.Pop(&s.queue).(*config)
		if cmp.Or(cmp.Compare(c.next, s.best.next), cmp.Compare(c.score(), s.best.score())) > 0 {
			s.best = c
		}
		s.expand(c)
	}
	return false
}

// violation describes where an exhausted search got stuck.
func (s *search) violation() *Violation {
	v := s.best.violation(s.completed[s.best.next])
	lenient := *v.Culprit
	lenient.IgnoreIndex = true
	v.OnlyIndex = len(s.step(s.best.state, &lenient)) > 0
	return v
}

// waits reports whether the previous call of the same client is not in an order yet.
func (s *search) waits(c *config, call *Call) bool {
	return call.Previous != nil && slices.ContainsFunc(s.concurrent[c.next], func(i int) bool {
		return s.completed[i] == call.Previous && !slices.Contains(c.ahead, i)
	})
}

// load sorts the calls and returns the names of their keys.
func (s *search) load(calls []*Call) (names []string) {
	for _, c := range calls {
		for _, op := range c.Request.Ops {
			names = append(names, op.Key)
		}
		if c.Answer == nil {
			s.indeterminate = append(s.indeterminate, c)
		} else {
			s.completed = append(s.completed, c)
		}
	}
	slices.SortStableFunc(s.completed, func(a, b *Call) int { return cmp.Compare(a.End, b.End) })
	s.concurrent = make([][]int, len(s.completed))
	for j, c := range s.completed {
		for i := j; i >= 0 && s.completed[i].End >= c.Begin && s.budget.Reserve(2*wordBytes); i-- {
			s.concurrent[i] = append(s.concurrent[i], j)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// expand queues the orders that are one call longer than c.
func (s *search) expand(c *config) {
	var reads, writes []*config
	for _, i := range slices.Backward(s.concurrent[c.next]) { // the last one that is queued is tried first
		if slices.Contains(c.ahead, i) || s.waits(c, s.completed[i]) {
			continue
		}
		call := s.completed[i]
		for _, next := range s.step(c.state, call) {
			switch child := c.completing(i, call, next); {
			case call.Request.Writes() && !call.Answer.Refused():
				writes = append(writes, child)
			case next.equal(c.state): // it constrains nothing, so no other order can do better
				s.push(child)
				return
			default:
				reads = append(reads, child)
			}
		}
	}
	for _, child := range append(writes, reads...) {
		s.push(child)
	}
	for i, call := range s.indeterminate {
		if call.Begin > s.completed[c.next].End || slices.Contains(c.used, i) || s.waits(c, call) {
			continue
		}
		for _, next := range s.step(c.state, call) {
			s.push(&config{state: next, parent: c, last: call, next: c.next, ahead: c.ahead, used: with(c.used, i)})
		}
	}
}

func (s *search) step(from *state, call *Call) []*state {
	work := len(from.keys) * len(call.Request.Ops)
	return step(from, &s.scratch, call, s.steady, func() bool { return s.budget.Step(work) })
}

// completing returns the order that ends with completed call i.
func (c *config) completing(i int, call *Call, s *state) *config {
	child := &config{state: s, parent: c, last: call, next: c.next, ahead: with(c.ahead, i), used: c.used}
	for len(child.ahead) > 0 && child.ahead[0] == child.next {
		child.next, child.ahead = child.next+1, child.ahead[1:]
	}
	return child
}

// with returns a copy of a sorted set with one more element.
func with(set []int, i int) []int {
	at, _ := slices.BinarySearch(set, i)
	return slices.Concat(set[:at], []int{i}, set[at:])
}

// These are upper estimates of memory.
const (
	wordBytes   = 8
	configBytes = 512
	keyBytes    = 192
)

// push queues a configuration, unless the same one was reached with a subset of its indeterminate calls.
func (s *search) push(c *config) {
	id := binary.AppendUvarint(binary.AppendUvarint(nil, uint64(c.next)), uint64(len(c.ahead)))
	for _, i := range c.ahead {
		id = binary.AppendUvarint(id, uint64(i))
	}
	id = c.state.encode(id)
	earlier := s.visited[string(id)]
	s.budget.Step(len(earlier))
	for _, used := range earlier {
		if !slices.ContainsFunc(used, func(i int) bool { return !slices.Contains(c.used, i) }) {
			return
		}
	}
	s.budget.Reserve(configBytes + len(id) + keyBytes*len(c.state.keys) +
		wordBytes*(len(c.ahead)+len(c.used)+len(c.state.sessions)))
	s.visited[string(id)] = append(earlier, c.used)
	s.serial++
	c.serial = s.serial
	heap.Push(&s.queue, c)
}
