package treecheck

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"sort"
	"time"
)

// walk looks for a legal order by following hints. With many writers it is far quicker than the exhaustive search, but
// it cannot show that there is no order.
//
// It extends one order greedily, by the priorities of the calls. At a dead end it changes a few priorities at random
// and tries that stretch again. It keeps the change unless the next dead end is earlier. An order that it completes is
// legal whatever the hints say: the model accepts each call, and no call is placed while one that ended before it began
// is left.
type walk struct {
	*search
	random   *rand.Rand
	calls    []*hinted // those that must be placed, by begin
	spare    []*hinted // the indeterminate calls whose effect no answer shows, by begin
	chosen   []*hinted // those of them that have had a priority
	in       map[*Call]bool
	path     []position
	hopeless bool // the hints leave a call an empty interval

	before deadEnd // the one that the current change is meant to pass
	// record is the deadline of the latest dead end so far, and stalls counts the dead ends since then.
	record time.Duration
	stalls int
}

// position is the end of an order.
type position struct {
	state *state
	last  *hinted
	first int // the first of walk.calls that is not placed
	// deadline is the earliest end of the remaining calls, and open has those that began by then.
	deadline time.Duration
	open     []*hinted
}

// deadEnd has what is needed to return to an order that could not be extended.
type deadEnd struct {
	kept       int // the length of the path that it shares with the current one
	rest       []position
	priorities map[*hinted]time.Duration
}

func (s *search) newWalk(start *state, all sources) *walk {
	w := &walk{search: s, random: rand.New(rand.NewPCG(1, 1)), in: map[*Call]bool{}, path: []position{{state: start}}}
	if !s.budget.Reserve((len(s.completed) + len(s.indeterminate)) * (3*configBytes + keyBytes*len(start.keys))) {
		return w
	}
	for _, h := range s.hints(all) {
		w.hopeless = w.hopeless || h.begin > h.end
		switch {
		case h.end == unbounded:
			h.priority, w.spare = unbounded, append(w.spare, h)
		case h.writes:
			h.priority, w.calls = h.begin+(h.end-h.begin)/2, append(w.calls, h)
		default:
			w.calls = append(w.calls, h)
		}
	}
	return w
}

// run takes some more steps, and reports whether the order is complete.
func (w *walk) run(steps int) bool {
	for ; steps > 0 && !w.hopeless && w.budget.Step(1); steps-- {
		if w.end().first == len(w.calls) {
			return true
		}
		if !w.extend() {
			w.judge()
			w.vary()
		}
	}
	return false
}

func (w *walk) end() *position { return &w.path[len(w.path)-1] }

// judge returns to the previous dead end if that was later. It rarely accepts a setback, to leave a local optimum.
func (w *walk) judge() {
	const setbackOdds = 50
	reached, old := w.end().deadline, w.before
	w.stalls++
	if reached > w.record {
		w.record, w.stalls = reached, 0
	}
	if len(old.rest) == 0 || reached >= old.rest[len(old.rest)-1].deadline || w.random.IntN(setbackOdds) == 0 {
		return
	}
	w.cut(old.kept)
	for _, p := range old.rest {
		w.place(p.last, true)
	}
	w.path = append(w.path, old.rest...)
	for h, priority := range old.priorities {
		h.priority = priority
	}
}

// vary gives new priorities to a few calls near the dead end, and takes back the steps that they may affect.
func (w *walk) vary() {
	at := w.end()
	w.before = deadEnd{kept: len(w.path), priorities: map[*hinted]time.Duration{}}
	for more := true; more; more = w.random.IntN(3) > 0 {
		h := w.suspect()
		if _, changed := w.before.priorities[h]; changed {
			continue
		}
		w.before.priorities[h] = h.priority
		from := h.begin
		switch {
		case h.end != unbounded:
			margin := (h.end - h.begin) / 2
			h.priority = w.between(h.begin-margin, h.end+margin)
		case h.priority != unbounded && w.random.IntN(2) == 0:
			from, h.priority = h.priority, unbounded
		default:
			from = w.between(max(h.begin, w.recent().deadline), at.deadline)
			h.priority = from
			if !slices.Contains(w.chosen, h) {
				w.chosen = append(w.chosen, h)
			}
		}
		for w.before.kept > 1 && w.path[w.before.kept-2].deadline >= from {
			w.before.kept--
		}
	}
	w.before.rest = slices.Clone(w.path[w.before.kept:])
	w.cut(w.before.kept)
}

func (w *walk) between(from, to time.Duration) time.Duration {
	return from + time.Duration(w.random.Float64()*float64(to-from))
}

// recent returns a random position near the end of the path. The longer the walk is stuck, the further back it looks.
func (w *walk) recent() *position {
	most := 24
	for most < w.stalls && w.random.IntN(3) == 0 {
		most *= 2
	}
	return &w.path[max(0, len(w.path)-1-w.random.IntN(most))]
}

// suspect returns a random call that may be to blame for the dead end.
func (w *walk) suspect() *hinted {
	at := w.end()
	begun := sort.Search(len(w.spare), func(i int) bool { return w.spare[i].begin > at.deadline })
	switch choice := w.random.IntN(8); {
	case choice == 0 && begun > 0: // the n-th newest, with a probability of about 1/n²
		return w.spare[max(0, begun-int(1/(1-w.random.Float64())))]
	case choice == 1:
		return slices.MinFunc(at.open, func(a, b *hinted) int { return cmp.Compare(a.end, b.end) })
	case choice > 2:
		if h := w.recent().last; h != nil {
			return h
		}
	}
	return at.open[w.random.IntN(len(at.open))]
}

// cut shortens the path to n positions.
func (w *walk) cut(n int) {
	for _, p := range w.path[n:] {
		w.place(p.last, false)
	}
	w.path = w.path[:n]
}

func (w *walk) place(h *hinted, placed bool) { h.placed, w.in[h.Call] = placed, placed }

// lookahead is the number of calls beyond the open ones whose answers a step must leave possible.
const lookahead = 48

// extend places one more call, if any fits.
func (w *walk) extend() bool {
	at := w.end()
	// The calls are sorted by begin, and a call's narrowed interval lies within its real one. So deadline is no
	// later than the real end of any remaining call, and the open calls really began by then.
	coming := make([]*hinted, 0, 2*lookahead)
	deadline, open := unbounded, 0
	for _, h := range w.calls[at.first:] {
		if len(coming) == open+lookahead {
			break
		}
		if h.placed {
			continue
		}
		coming = append(coming, h)
		if h.begin <= deadline {
			deadline, open = min(deadline, h.end), len(coming)
		}
	}
	w.budget.Step(len(coming))
	at.deadline, at.open = deadline, slices.Clone(coming[:open])
	for _, h := range w.ready(at) {
		w.place(h, true)
		if after := w.try(at.state, h, coming); after != nil {
			next := position{state: after, last: h, first: at.first}
			for next.first < len(w.calls) && w.calls[next.first].placed {
				next.first++
			}
			w.path = append(w.path, next)
			return true
		}
		w.place(h, false)
	}
	return false
}

// ready returns the calls that may come next, by priority.
func (w *walk) ready(at *position) []*hinted {
	ready := slices.DeleteFunc(slices.Concat(at.open, w.chosen), func(h *hinted) bool {
		return h.placed || h.end == unbounded && max(h.begin, h.priority) > at.deadline ||
			h.Previous != nil && !w.in[h.Previous] ||
			slices.ContainsFunc(h.after, func(before *hinted) bool { return !before.placed })
	})
	slices.SortFunc(ready, func(a, b *hinted) int { return cmp.Compare(a.priority, b.priority) })
	return ready
}

// try returns a state after a call in which the coming calls can still get their answers, or nil.
func (w *walk) try(from *state, h *hinted, coming []*hinted) *state {
	states := w.step(from, h.Call)
	w.random.Shuffle(len(states), func(i, j int) { states[i], states[j] = states[j], states[i] })
	for _, next := range states {
		fits := true
		for _, e := range h.wrote {
			k := next.key(e.Key)
			fits = fits && next.bind(k.modify, e.Modify) && next.bind(k.create, e.Create) && k.session == e.Session &&
				k.locks == e.Locks
		}
		if fits && (next.equal(from) || !slices.ContainsFunc(coming, func(c *hinted) bool { return w.spoils(next, h, c) })) {
			return next
		}
	}
	return nil
}

// spoils reports whether the state after the last call rules out the answer of a call that is yet to be placed. Later
// changes have indices above the floor, so whatever the answer shows up to the floor must be in the state already.
func (w *walk) spoils(s *state, last, h *hinted) bool {
	if h.placed {
		return false
	}
	lacks := func(v version, index uint64) bool {
		return index > 0 && index <= s.floor && (v == 0 || index < s.indices[v-1].lo || index > s.indices[v-1].hi)
	}
	for _, seen := range h.saw {
		k := s.key(seen.Key)
		if k == nil || lacks(k.modify, seen.Modify) || lacks(k.create, seen.Create) ||
			seen.writer != nil && seen.writer.placed && seen.writer != last && last.writes && last.overwrites(seen.Key) {
			return true
		}
	}
	for _, e := range h.wrote {
		if e.Modify <= s.floor || lacks(s.key(e.Key).create, e.Create) {
			return true
		}
	}
	return h.showsIndex() && h.Answer.Index <= s.floor && len(w.step(s, h.Call)) == 0
}
