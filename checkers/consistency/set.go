package consistency

import (
	"container/heap"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/budget"
	"github.com/sunder-dev/sunder/checkers/internal/canonical"
	"github.com/sunder-dev/sunder/checkers/internal/checkutil"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// set checks grow-only sets element by element, as Jepsen's set-full does with linearizable reads: a read has only
// elements whose add was invoked, and it has every element that was known to be present when it began. The check takes
// time linear in the size of the history, and memory linear in the number of elements.
type set struct {
	checking.Options
	model string // see [freshnessOf]
}

// broadcast is the add of Maelstrom's workload of that name. Its checker takes each read as a set, so a message may
// be delivered more than once.
const broadcast = "broadcast"

// noCall is a missing index of an invocation.
const noCall = -1

// member is an element of a set. It refers to calls by the indices of their invocations.
type member struct {
	value canonical.ID
	// adds counts the adds that may have taken effect. add is the first of them, or else the first that failed.
	adds, add int
	// The call witness, which ended at since, shows that the element is present.
	witness int
	since   time.Duration
	// required is set once every further read must have the element.
	required bool
	// lastRead is the latest read that has the element, and copies is how many times it occurs there.
	lastRead, copies int
}

// setState is one set, as far as its reads have been checked.
type setState struct {
	members  map[canonical.ID]*member
	pending  sightings
	required []*member
	// own has the elements that a process learned of at one instant, if the history has ties. They are required in its
	// later reads of that instant, but not yet in those of other processes.
	own map[instant][]ownSighting
}

type instant struct {
	process int
	at      time.Duration
}

type ownSighting struct {
	member *member
	call   int
}

// sighting says that an element is present from some time on.
type sighting struct {
	at     time.Duration
	member *member
}

// sightings implements [heap.Interface], earliest first.
type sightings []sighting

func (s sightings) Len() int { return len(s) }

func (s sightings) Less(i, j int) bool { return s[i].at < s[j].at }

func (s sightings) Swap(i, j int) { s[i], s[j] = s[j], s[i] }

func (s *sightings) Push(x any) { *s = append(*s, x.(sighting)) }

func (s *sightings) Pop() any {
	last := (*s)[len(*s)-1]
	*s = (*s)[:len(*s)-1]
	return last
}

// Estimates of memory in bytes.
const (
	setBytes      = 384
	memberBytes   = 128
	sightingBytes = 32
)

type setCheck struct {
	h      *history.History
	budget *budget.Budget
	values canonical.Table
	sets   map[int]*setState // by key

	fresh *freshness
	write string // the function that adds an element: add or broadcast

	elements, seen, stale, repeated int
	// ambiguous is set if a read has an element twice that was also added twice.
	ambiguous error
}

func (s set) Check(ctx context.Context, h *history.History) checking.Result {
	ctx, cancel := context.WithTimeout(ctx, s.Time)
	defer cancel()
	if initial, _ := canonical.Of(history.ValueOf(s.Initial)); initial != "" && initial != "[]" {
		return checking.Result{Verdict: checking.Unknown,
			Why: "--initial applies to registers, but this history is of sets, which start empty"}
	}
	c := &setCheck{h: h, budget: budget.New(ctx, s.Memory), sets: map[int]*setState{}, write: "add"}
	c.fresh = freshnessOf(h, s.model)
	var found *setViolation
	err := c.loadAdds()
	if err == nil {
		found, err = c.checkReads()
	}
	switch {
	case err != nil:
		return unreadable(h, err)
	case found != nil:
		return withRemarks(checkutil.WithCaveat(h, c.explain(found)), h)
	case c.seen == 0:
		return checking.Result{Reason: checking.TestedTooLittle,
			Why: "nothing that was added was ever read: use a longer run"}
	}
	verb := "were"
	if c.seen == 1 {
		verb = "was"
	}
	holds := "no read lacks one that was known to be present"
	if c.fresh.stale {
		holds = fmt.Sprintf("none was lost (%s allowed)", prose.Count(c.stale, "stale read"))
	}
	if c.repeated > 0 {
		holds += fmt.Sprintf("; reads had %s, which a broadcast allows", prose.Count(c.repeated, "duplicate"))
	}
	tally, unknown := c.fresh.tally(h, c.write, "set")
	if unknown != nil {
		return *unknown
	}
	passed := tally.Passf("of %s, %d %s read, and %s", prose.Count(c.elements, "element"), c.seen, verb, holds)
	return withRemarks(passed, h)
}

func (c *setCheck) setOf(call history.Call) *setState {
	s := c.sets[call.KeyID()]
	if s == nil {
		c.budget.Reserve(setBytes)
		s = &setState{members: map[canonical.ID]*member{}, own: map[instant][]ownSighting{}}
		c.sets[call.KeyID()] = s
	}
	return s
}

// loadAdds records all adds, and rejects operations that a grow-only set does not have.
func (c *setCheck) loadAdds() error {
	for call := range c.h.Calls() {
		switch call.F() {
		case "read", "topology": // Maelstrom's topology only tells a node its neighbors
		case "add", broadcast:
			c.write = call.F()
			if err := c.loadAdd(call); err != nil {
				return fmt.Errorf("event %d: %w", call.Index(), err)
			}
		default:
			return fmt.Errorf("event %d: the checker set has no operation %s, only add and read",
				call.Index(), prose.Quote(call.F()))
		}
		if !c.budget.Step(1) || !c.budget.Reserve(c.values.Growth()) {
			break
		}
	}
	return c.budget.Err()
}

func (c *setCheck) loadAdd(call history.Call) error {
	value, err := c.values.ID(call.Asked().Text())
	if err != nil {
		return err
	}
	if value == canonical.Null {
		return fmt.Errorf("the add to %s has no element", prose.Key(call.Key()))
	}
	if call.Kind() == history.OK {
		if answer, err := c.values.ID(call.Answer().Text()); err != nil || answer != value && answer != canonical.Null {
			return fmt.Errorf("the add of %s is completed as an add of %s",
				c.text(value), prose.Quote(string(call.Answer().Text())))
		}
	}
	s := c.setOf(call)
	m := s.members[value]
	if m == nil {
		c.budget.Reserve(memberBytes)
		m = &member{value: value, add: call.Index(), witness: noCall, since: history.Never, lastRead: noCall}
		s.members[value] = m
		c.elements++
	}
	if call.Kind() != history.Fail {
		m.adds++
		if m.adds == 1 {
			m.add = call.Index()
		}
		c.sight(s, m, call)
	}
	return nil
}

// sight records that an element is present by the end of a call.
func (c *setCheck) sight(s *setState, m *member, call history.Call) {
	if c.h.HasTies() && call.End() <= m.since {
		c.budget.Reserve(2 * sightingBytes)
		at := instant{call.Process(), call.End()}
		s.own[at] = append(s.own[at], ownSighting{m, call.Index()})
	}
	if call.End() < m.since {
		c.budget.Reserve(sightingBytes)
		m.since, m.witness = call.End(), call.Index()
		heap.Push(&s.pending, sighting{m.since, m})
	}
}

// checkReads checks the reads in the order of their invocations, so every read that ended before one began has been
// seen by then.
func (c *setCheck) checkReads() (*setViolation, error) {
	for call := range c.h.Calls() {
		if call.F() != "read" || call.Kind() != history.OK {
			continue
		}
		if found, err := c.checkRead(call); found != nil || err != nil {
			return found, err
		}
	}
	if err := c.budget.Err(); err != nil {
		return nil, err
	}
	return nil, c.ambiguous
}

func (c *setCheck) checkRead(read history.Call) (found *setViolation, err error) {
	s := c.setOf(read)
	for len(s.pending) > 0 && s.pending[0].at < read.Begin() {
		if m := heap.Pop(&s.pending).(sighting).member; !m.required {
			m.required, s.required = true, append(s.required, m)
		}
	}
	required := 0
	err = c.scan(read, func(value canonical.ID) {
		if found != nil {
			return
		}
		m := s.members[value]
		found = c.checkSource(read, value, m)
		if found != nil {
			return
		}
		if m.lastRead == read.Index() {
			found = c.checkCopy(read, m)
			return
		}
		if m.lastRead == noCall {
			c.seen++
		}
		m.lastRead, m.copies = read.Index(), 1
		if m.required {
			required++
		}
		c.sight(s, m, read)
	})
	if found != nil || err != nil {
		return found, err
	}
	if !c.fresh.required(read) {
		if required < len(s.required) {
			c.stale++
		}
		return nil, nil
	}
	if required < len(s.required) {
		i := slices.IndexFunc(s.required, func(m *member) bool { return m.lastRead != read.Index() })
		return c.missing(s.required[i], read)
	}
	return c.checkOwn(s, read)
}

// checkOwn checks that a read has the elements that its process learned of at the instant at which it began.
func (c *setCheck) checkOwn(s *setState, read history.Call) (*setViolation, error) {
	at := instant{read.Process(), read.Begin()}
	earlier := func(o ownSighting) bool { return o.call < read.Index() }
	own := s.own[at]
	for _, o := range own {
		if earlier(o) && o.member.lastRead != read.Index() {
			o.member.witness = o.call
			return c.missing(o.member, read)
		}
	}
	if own != nil {
		c.budget.Step(len(own))
		s.own[at] = slices.DeleteFunc(own, earlier) // the sightings of this read replace them
	}
	return nil, nil
}

// checkSource checks that an add of an element was invoked before the read ended, and did not fail.
func (c *setCheck) checkSource(read history.Call, value canonical.ID, m *member) *setViolation {
	switch {
	case m == nil:
		return &setViolation{checking.PhantomElement, value, "is there, but was never added", noCall, read.Index()}
	case m.adds == 0:
		return &setViolation{checking.FailedElement, value, "is there, although adding it had failed", m.add, read.Index()}
	case read.End() > m.since: // an earlier call has shown the element
	case read.End() < c.h.Call(m.add).Begin() || m.adds == 1 && read.Precedes(c.h.Call(m.add)):
		return &setViolation{checking.PhantomElement, value, "is there, but had not been added yet", m.add, read.Index()}
	}
	return nil
}

// checkCopy handles an element that a read has more than once.
func (c *setCheck) checkCopy(read history.Call, m *member) *setViolation {
	if c.h.Call(m.add).F() == broadcast {
		c.repeated++
		return nil
	}
	m.copies++
	if m.copies > m.adds {
		how := "is there twice"
		if m.copies > 2 {
			how = "is there more often than it was added"
		}
		return &setViolation{checking.DuplicateElement, m.value, how, m.add, read.Index()}
	}
	if c.ambiguous == nil {
		c.ambiguous = fmt.Errorf("event %d: the read has %s twice, but the test also added it twice: add unique elements",
			read.Index(), c.text(m.value))
	}
	return nil
}

// scan calls visit for each element of a read. A result of null is the empty set.
func (c *setCheck) scan(read history.Call, visit func(canonical.ID)) error {
	text := read.Answer().Text()
	if string(text) == "null" {
		return nil
	}
	s := canonical.Scan(text)
	isList := s.Open()
	for isList && s.More() {
		value, err := s.ID(&c.values)
		if err != nil {
			return fmt.Errorf("event %d: %w", c.h.Op(read.Index()).Return.Index, err)
		}
		if !c.budget.Step(1) || !c.budget.Reserve(c.values.Growth()) {
			return c.budget.Err()
		}
		visit(value)
	}
	if !isList || !s.Done() {
		return fmt.Errorf("event %d: a set is read as a list, not as %s",
			c.h.Op(read.Index()).Return.Index, prose.Quote(string(text)))
	}
	return nil
}
