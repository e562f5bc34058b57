package register

import "math/rand/v2"

// After an unlucky choice, a depth-first search may try millions of orders of the later operations before it revises
// that choice. So a search that is stuck goes back some way, and tries the successors in another order. It loses no
// order by that: it expands the configuration to which it returns again, and forgets all that it has visited. It
// restarts only so often for each return that it reaches, so it still ends.
const (
	restartAfter = 1 << 10 // configurations without progress
	maxRestarts  = 256
)

type restarts struct {
	furthest     uint32 // the latest return that the search has reached
	stuck, count int    // configurations since then or since the last restart, and restarts since then
	forgotten    int    // configurations that were visited before the last restart
	saveFor      uint32 // the return at which it was stuck before the last restart
	saved        uint64 // a bit for each slot; see [explorer.saves]
	random       rand.PCG
}

// restart notes that the search is at return p. It reports whether it has gone back. A search that is limited to few
// configurations has none to spare for that.
func (s *explorer[M]) restart(p uint32) bool {
	r := &s.restarts
	if p > r.furthest {
		r.furthest, r.stuck, r.count = p, 0, 0
	}
	r.stuck++
	if r.stuck < restartAfter || r.count == maxRestarts || !s.hides ||
		s.limits.Configs > 0 && s.limits.Configs <= firstConfigs {
		return false
	}
	r.stuck, r.count, r.forgotten = 0, r.count+1, r.forgotten+s.seen.n
	r.saveFor, r.saved = r.furthest, r.random.Uint64()
	for range 2 { // each bit remains with a probability of one in eight
		r.saved &= r.random.Uint64()
	}
	back := uint32(s.plan.slots) << (r.random.Uint64() % 3)
	top := len(s.stack) - 1
	for top > 0 && (!s.stack[top].entered || s.stack[top].p+back > r.furthest) {
		top--
	}
	s.stack[top].entered = false
	s.stack, s.seen, s.least = s.stack[:top+1], configs[M]{}, leastUses[M]{}
	return true
}

// saves reports whether an operation is tried last since a restart. The return at which the search got stuck usually
// lacks an operation that was open then, but had been used earlier. So each restart saves one in eight of those,
// and every other restart also those that write the missing value.
func (s *explorer[M]) saves(c *config[M], op int32) bool {
	r := &s.restarts
	if c.p >= r.saveFor || s.returnOf[op] <= r.saveFor {
		return false
	}
	want, _ := s.ops[s.returns[r.saveFor]].observes()
	return r.saved>>(s.slotOf[op]%64)&1 == 1 ||
		r.count%2 == 1 && s.ops[op].Value == want && c.p < s.opensAt[s.returns[r.saveFor]]
}

// vary sometimes moves a random successor to the top, after a restart.
func (s *explorer[M]) vary(successors []frame[M]) {
	const odds = 8
	r, n := &s.restarts, uint64(len(successors))
	if r.count == 0 || n < 2 || r.random.Uint64()%odds != 0 {
		return
	}
	// Indeterminate operations are not wasted, because a much later read may need them.
	if i := r.random.Uint64() % n; successors[i].used == successors[n-1].used {
		successors[i], successors[n-1] = successors[n-1], successors[i]
	}
}
