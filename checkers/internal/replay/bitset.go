package replay

import (
	"math/bits"
	"slices"
)

// bitSet is an immutable bit set of indices into plan.indeterminate.
type bitSet []uint64

func (p bitSet) has(i int) bool { return i/64 < len(p) && p[i/64]>>(i%64)&1 == 1 }

func (p bitSet) with(i int) bitSet {
	more := make(bitSet, max(len(p), i/64+1))
	copy(more, p)
	more[i/64] |= 1 << (i % 64)
	return more
}

// and returns the intersection.
func (p bitSet) and(other bitSet) bitSet {
	both := slices.Clone(p[:min(len(p), len(other))])
	for i := range both {
		both[i] &= other[i]
	}
	return both
}

func (p bitSet) count() (n int) {
	for _, word := range p {
		n += bits.OnesCount64(word)
	}
	return n
}
