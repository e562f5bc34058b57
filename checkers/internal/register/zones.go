package register

import (
	"cmp"
	"slices"
)

// zone is the interval from a block's first return to its last call. head is the block's first value. With versions,
// the last call may come from an earlier block, whose first value is byLast.
type zone struct {
	first, last  int64
	head, byLast Value
}

// forward reports whether an operation of the block returned before another one was called.
func (z *zone) forward() bool { return z.first < z.last }

// zones holds forward zones at the left end of all, and backward zones at the right end.
type zones struct {
	all         []zone
	left, right int
}

func (z *zones) add(one zone) {
	if one.forward() {
		z.all[z.left] = one
		z.left++
	} else {
		z.right--
		z.all[z.right] = one
	}
}

// overlap finds two zones that must each precede the other: two forward zones that overlap, or a backward zone within a
// forward one. If there are none, it leaves the forward zones sorted by start and the backward zones by end, for
// [zones.merged].
//
// A and B must each precede the other if A.first < B.last and B.first < A.last. Two backward zones cannot: with last <=
// first in both, that would give A.first < A.first. Among forward zones sorted by start, any overlap implies one
// between neighbors. Without one, they are sorted by end too, so each backward zone needs only one comparison.
func (z *zones) overlap() (a, b zone, found bool) {
	forward, backward := z.all[:z.left], z.all[z.right:]
	slices.Reverse(backward) // restore insertion order, which the stable sort keeps for ties
	sortAlmostSorted(forward, func(z *zone) int64 { return z.first })
	sortAlmostSorted(backward, func(z *zone) int64 { return z.last })
	for i := 1; i < len(forward); i++ {
		if forward[i].first < forward[i-1].last {
			return forward[i-1], forward[i], true
		}
	}
	for n, b := range z.merged() {
		// Among the forward zones that begin before b ends, the last one ends last.
		if !b.forward() && n > 0 && forward[n-1].last > b.first {
			return forward[n-1], *b, true
		}
	}
	return zone{}, zone{}, false
}

// merged yields the zones in a legal order, after [zones.overlap] has sorted them: each backward zone follows the
// forward zones that begin before it ends. It also yields the number of forward zones so far.
//
// The order is legal if no zone B comes after a zone A although B.first < A.last. There are four cases:
//
//   - Both are forward. They are sorted and do not overlap, so A.last <= B.first.
//   - Both are backward. They are sorted by last call, so A.last <= B.last <= B.first.
//   - Only A is backward. The merge puts B after it only if A.last <= B.first.
//   - Only B is backward. The merge puts it after A only if A.first < B.last. With B.first < A.last, it would lie
//     within A, which overlap has ruled out.
func (z *zones) merged() func(yield func(forwardBefore int, one *zone) bool) {
	return func(yield func(int, *zone) bool) {
		forward, n := z.all[:z.left], 0
		for i := z.right; i < len(z.all); i++ {
			b := &z.all[i]
			for ; n < len(forward) && forward[n].first < b.last; n++ {
				if !yield(n, &forward[n]) {
					return
				}
			}
			if !yield(n, b) {
				return
			}
		}
		for ; n < len(forward); n++ {
			if !yield(n, &forward[n]) {
				return
			}
		}
	}
}

// sortAlmostSorted is a stable insertion sort, which is fast because zones are found almost in order. It falls back to
// a general sort after too many moves.
func sortAlmostSorted[Z any](zones []Z, key func(*Z) int64) {
	moves := 8 * len(zones)
	for i := 1; i < len(zones); i++ {
		k := key(&zones[i])
		if key(&zones[i-1]) <= k {
			continue
		}
		one, j := zones[i], i
		for ; j > 0 && key(&zones[j-1]) > k && moves > 0; j-- {
			zones[j] = zones[j-1]
			moves--
		}
		zones[j] = one
		if moves == 0 {
			sortAny(zones, key)
			return
		}
	}
}

// sortAny is a stable sort by key.
func sortAny[Z any](zones []Z, key func(*Z) int64) {
	type placed struct {
		key   int64
		place int32
	}
	order := make([]placed, len(zones))
	for i := range zones {
		order[i] = placed{key(&zones[i]), int32(i)}
	}
	slices.SortFunc(order,
		func(a, b placed) int { return cmp.Or(cmp.Compare(a.key, b.key), cmp.Compare(a.place, b.place)) })
	sorted := make([]Z, len(zones))
	for i, p := range order {
		sorted[i] = zones[p.place]
	}
	copy(zones, sorted)
}
