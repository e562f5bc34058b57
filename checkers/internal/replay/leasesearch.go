package replay

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"slices"
	"sort"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// leaseState is the state of a lease after some of its steps, each placed as early as possible.
type leaseState struct {
	point
	exists  bool
	expiry  time.Duration // the earliest, while it exists
	cause   *call         // set the expiry, or showed that the lease had ended
	next    int           // steps from here on begin too late to be placed yet
	pending []int         // steps before next that are not placed
	grants  uint64        // indeterminate grants that were used: see [leaseSearch.grant]
	revokes int           // number of indeterminate revokes that were used
}

// deadEnd is a state from which a step cannot be placed.
type deadEnd struct {
	state leaseState
	step  leaseStep
}

// leaseSearch looks for a legal order of the steps of a lease, depth first, as a linearizability checker does. Expiries
// and indeterminate calls are inserted only before a step that needs them.
type leaseSearch struct {
	*leaseLog
	timeline *timeline
	visited  map[string]bool
	furthest leaseState
}

// maxLeaseSearch bounds the bytes of the states that a search remembers, beyond one state for each step.
const maxLeaseSearch = 16 << 20

// searchLease returns nil if the steps of a lease have a legal order, and otherwise where the longest order ends.
func searchLease(ctx context.Context, t *timeline, l *leaseLog) (*deadEnd, error) {
	slices.SortStableFunc(l.steps, func(a, b leaseStep) int {
		return cmp.Or(cmp.Compare(a.first.at, b.first.at), cmp.Compare(a.first.slot, b.first.slot))
	})
	s := &leaseSearch{leaseLog: l, timeline: t, visited: map[string]bool{}}
	type frame struct {
		state leaseState
		tried int // of its pending steps
	}
	size := 0 // of the keys of visited
	for stack := []frame{{}}; len(stack) > 0; {
		if err := ctx.Err(); err != nil {
			return nil, fmt.Errorf("there was no time to order the calls on lease %d: %w", l.id, err)
		}
		top := stack[len(stack)-1]
		stack = stack[:len(stack)-1]
		if top.tried == 0 {
			top.state = s.settle(top.state)
			if len(top.state.pending) == 0 {
				return nil, nil
			}
			key := top.state.key()
			if s.visited[key] {
				continue
			}
			size += len(key)
			if size > maxLeaseSearch+64*len(l.steps) {
				return nil, fmt.Errorf("the concurrent calls on lease %d have too many orders to try", l.id)
			}
			s.visited[key] = true
			if s.furthest.pending == nil || top.state.placed() > s.furthest.placed() {
				s.furthest = top.state
			}
		}
		if top.tried+1 < len(top.state.pending) {
			stack = append(stack, frame{top.state, top.tried + 1})
		}
		for _, next := range s.successors(top.state, top.state.pending[top.tried]) {
			stack = append(stack, frame{state: next})
		}
	}
	// The culprit is the most urgent of the steps that the state does not allow.
	i := slices.MinFunc(s.furthest.pending, func(i, j int) int {
		a, b := s.steps[i], s.steps[j]
		switch fits := a.fits(s.furthest.exists); {
		case fits == b.fits(s.furthest.exists):
			return cmp.Or(cmp.Compare(a.last.slot, b.last.slot), cmp.Compare(a.last.at, b.last.at))
		case fits:
			return 1
		}
		return -1
	})
	return &deadEnd{s.furthest, s.steps[i]}, nil
}

func (s leaseState) placed() int { return s.next - len(s.pending) }

func (s leaseState) key() string {
	key := make([]byte, 0, 64)
	for _, n := range []int64{
		int64(s.at), int64(s.slot), int64(s.expiry), int64(s.next), int64(s.grants), int64(s.revokes),
	} {
		key = binary.AppendVarint(key, n)
	}
	for _, i := range s.pending {
		key = binary.AppendUvarint(key, uint64(s.next-i))
	}
	if s.exists {
		key = append(key, 0)
	}
	return string(key)
}

// settle admits the steps that can come next, and places those that change nothing and need no time to pass.
func (s *leaseSearch) settle(state leaseState) leaseState {
	var pending []int
	deadline := history.Never
	admit := func(i int) {
		step := s.steps[i]
		idle := step.kind != stepGranted && step.kind != stepRevoked && (!state.exists || step.expiry <= state.expiry)
		if at, ok := s.timeline.place(state.point, step.window); !ok || at != state.point || !idle ||
			!step.fits(state.exists) {
			pending, deadline = append(pending, i), min(deadline, step.last.at)
		}
	}
	for _, i := range state.pending {
		admit(i)
	}
	for ; state.next < len(s.steps) && s.steps[state.next].first.at <= deadline; state.next++ {
		admit(state.next)
	}
	state.pending = pending
	return state
}

// successors returns the states in which a step has been placed next, the most promising one last.
func (s *leaseSearch) successors(state leaseState, i int) (next []leaseState) {
	step := s.steps[i]
	var before []leaseState
	switch {
	case state.exists && (!step.fits(true) || step.kind == stepStaleRenew):
		before = s.end(state, step)
	case !step.fits(state.exists):
		before = s.grant(state)
	}
	if step.fits(state.exists) {
		before = append(before, state)
	}
	for _, one := range before {
		at, ok := s.timeline.place(one.point, step.window)
		if step.kind == stepRevoked {
			// A revoke takes effect as the change that deleted the lease's keys, or else in the state at its revision.
			from := point{max(one.at, step.first.at), max(one.slot, step.first.slot)}
			at = s.endPoint(from)
			ok = at.within(step.last)
		}
		if !ok || slices.ContainsFunc(state.pending, func(j int) bool { return !at.within(s.steps[j].last) }) {
			continue
		}
		one.point = at
		one.pending = slices.DeleteFunc(slices.Clone(state.pending), func(j int) bool { return j == i })
		switch {
		case step.kind == stepRevoked:
			one.exists, one.expiry, one.cause = false, 0, step.call
		case step.kind == stepGranted || one.exists && step.expiry > one.expiry:
			one.exists, one.expiry, one.cause = true, step.expiry, step.call
		}
		next = append(next, one)
	}
	return next
}

// end returns the states in which the lease has expired, or an indeterminate revoke has ended it, before a step.
func (s *leaseSearch) end(state leaseState, step leaseStep) (next []leaseState) {
	expired := state
	expired.exists, expired.expiry, expired.cause = false, 0, step.call
	expired.point = s.endPoint(point{max(state.at, state.expiry), state.slot})
	if state.revokes < len(s.revokes) { // they differ only in when they begin, so the first is the best
		revoked := expired
		revoked.point = s.endPoint(point{max(state.at, s.revokes[state.revokes].first.at), state.slot})
		revoked.revokes++
		if revoked.point != expired.point {
			next = append(next, revoked)
		}
	}
	return append(next, expired)
}

// endPoint returns the earliest point, not before p, at which the lease can end. That is either a state in which the
// lease has no keys, or the change that deleted its keys.
func (s *leaseSearch) endPoint(p point) point {
	t := s.timeline
	// The run that p is in, or the first after it; the change that follows a run counts as part of it.
	i := sort.Search(len(s.held), func(i int) bool { return changeSlot(s.held[i].to+1) >= p.slot })
	for _, run := range s.held[i:] {
		if at := t.state(p); at.slot < changeSlot(run.from) {
			return at
		}
		after := changeSlot(run.to + 1)
		if at := max(p.at, t.begins(after)); run.deleted && at <= t.ends(after) {
			return point{at, after}
		}
		p.slot = after
	}
	return t.state(p)
}

// fewGrants is the most indeterminate grants of one lease that the search tracks individually.
const fewGrants = 4

// grant returns the states in which an indeterminate grant has started the lease. state.grants has a bit for each used
// grant. With more than fewGrants it is a count instead: the grants are used in order, each with the earliest expiry of
// any. This allows at least the orders that the exact method allows.
func (s *leaseSearch) grant(state leaseState) (next []leaseState) {
	use := func(g leaseStep, used uint64) {
		one := state
		one.point, _ = s.timeline.place(state.point, g.window) // the window has no end
		one.exists, one.expiry, one.cause, one.grants = true, g.expiry, g.call, used
		next = append(next, one)
	}
	switch {
	case len(s.grants) <= fewGrants:
		for i, g := range slices.Backward(s.grants) {
			if state.grants>>i&1 == 0 {
				use(g, state.grants|1<<i)
			}
		}
	case state.grants < uint64(len(s.grants)):
		g := slices.MinFunc(s.grants, func(a, b leaseStep) int { return cmp.Compare(a.expiry, b.expiry) })
		g.window = s.grants[state.grants].window
		use(g, state.grants+1)
	}
	return next
}
