package replay

import (
	"math"
	"sort"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// slot is a position in the order of revisions. Slot 2r is the change that made revision r, and slot 2r+1 is the state
// that lasts until the next change. Calls that make no revision take effect in a state.
type slot int64

func changeSlot(revision int64) slot { return slot(2 * min(revision, math.MaxInt64/4)) }
func stateSlot(revision int64) slot  { return changeSlot(revision) + 1 }

func (s slot) revision() int64 { return int64(s / 2) }

// point is where a call takes effect: at a time and in a slot. Neither decreases along a legal order.
type point struct {
	at   time.Duration
	slot slot
}

// within reports whether p is no later than q, both in time and in the order of revisions.
func (p point) within(q point) bool { return p.at <= q.at && p.slot <= q.slot }

// window is the earliest and the latest point at which a call can take effect.
type window struct{ first, last point }

// timeline bounds when each revision was made. Some answers, such as refusals and keep-alives, carry no revision; the
// timeline orders their calls relative to the others. Its last revision is a placeholder for those that no answer has
// shown.
//
// If the store is correct, revision r was made between notBefore[r] and notAfter[r], both included. Revisions are made
// in order, so neither slice decreases, and binary searches can find the revisions of a time. The bounds may be wider
// than the truth, which can only let a call pass that tighter ones would refuse.
type timeline struct {
	notBefore, notAfter []time.Duration // by revision
}

// newTimeline takes the bounds from the answers, and from the indeterminate calls that made the given changes.
// An unsure change counts only after revision since.
//
// A revision was made no later than the first answer that showed it, and no earlier than the call that made it began.
// A linearizable call that was answered from revision r took effect before r+1 was made, so it began before that too.
func newTimeline(p *plan, changes []*change, since int64) *timeline {
	t := &timeline{notBefore: make([]time.Duration, len(p.firstShown)), notAfter: p.firstShown}
	raise := func(revision int64, at time.Duration) { t.notBefore[revision] = max(t.notBefore[revision], at) }
	for _, c := range p.calls {
		switch {
		case !c.ordered() || c.serializable():
		case c.changes():
			raise(c.Revision, c.Begin)
		default:
			raise(c.Revision+1, c.Begin)
		}
	}
	for _, c := range changes {
		if c.By.Kind == history.Info && (!c.Unsure || c.Revision > since) {
			raise(c.Revision, c.By.Begin)
		}
	}
	for i := 1; i < len(t.notBefore); i++ {
		raise(int64(i), t.notBefore[i-1])
	}
	return t
}

// unseen returns the placeholder for revisions that no answer has shown.
func (t *timeline) unseen() int64 { return int64(len(t.notBefore)) - 1 }

// ends returns the latest time at which the store can be in a slot. The next slot's revision is r for the change that
// made r, and r+1 for the state after it, so both end when that revision was made.
func (t *timeline) ends(s slot) time.Duration {
	if next := (s + 1).revision(); next < t.unseen() {
		return t.notAfter[next]
	}
	return history.Never
}

// begins returns the earliest time at which the store can be in a slot.
func (t *timeline) begins(s slot) time.Duration { return t.notBefore[min(s.revision(), t.unseen())] }

// in returns the window of a call that took effect in a known slot.
func (t *timeline) in(c call, s slot) window {
	return window{point{max(c.Begin, t.begins(s)), s}, point{min(c.End, t.ends(s)), s}}
}

// during returns the window of a call that took effect in any state that overlaps it. The last of those is
// the state before the first revision that cannot have been made by the call's end.
func (t *timeline) during(c call) window {
	after := sort.Search(len(t.notBefore), func(r int) bool { return t.notBefore[r] > c.End })
	return window{t.state(point{c.Begin, 0}), point{c.End, stateSlot(int64(after) - 1)}}
}

// state returns the earliest point in a state that is not before p.
//
// Such a state has at least p's revision, and can last until p's time. The ends of states do not decrease, so a binary
// search finds the first one. If there is none, the search ends at the placeholder, whose state never ends.
func (t *timeline) state(p point) point {
	lowest := max(p.slot.revision(), firstRevision)
	lastsUntilP := func(i int) bool { return t.ends(stateSlot(lowest+int64(i))) >= p.at }
	s := stateSlot(lowest + int64(sort.Search(int(t.unseen()-lowest), lastsUntilP)))
	return point{max(p.at, t.begins(s)), s}
}

// place returns the earliest point of a window that is not before p, and whether there is one.
//
// The earliest point is the only one that a search must try. Whatever can follow a later point can follow it too,
// because points constrain their successors only from below.
func (t *timeline) place(p point, w window) (point, bool) {
	p = point{max(p.at, w.first.at), max(p.slot, w.first.slot)}

	// Taking the time and the slot from different points may pair a state with a time at which it was over, or land on
	// a change. A call that takes effect in a state then moves on to the next one that is possible.
	if inState := w.first.slot%2 == 1; inState && p != w.first {
		p = t.state(p)
	}
	return p, p.within(w.last)
}
