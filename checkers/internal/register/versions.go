package register

// Versions add a second order of the blocks, so a cycle may mix steps by version with steps by real time. The zone test
// still decides, after one pass over the blocks that have versions:
//
//  1. Every write increases the version, so the ranges of versions of two blocks must not overlap.
//  2. Whatever must precede a block must also precede all blocks with higher versions. Each block therefore takes the
//     latest last call among the blocks up to it. If its first return is before the last call of a lower block, real
//     time contradicts the versions.
//  3. A step by real time, followed by any steps by version, is now a single step by real time. Versions alone have no
//     cycle, so every cycle becomes one of real time, which [zones.overlap] finds.

// rangedZone is a block with its first and last known version, or 0 if it has none.
type rangedZone struct {
	zone
	low, high uint64
}

// take adds the version of the block's next value. If the versions do not increase, it leaves high < low.
func (r *rangedZone) take(version uint64) {
	switch {
	case r.low == 0:
		r.low, r.high = version, version
	case r.high < r.low: // already marked as illegal
	case version <= r.high:
		r.low, r.high = 1, 0
	default:
		r.high = version
	}
}

// byVersion sorts blocks by version and propagates their last calls. It returns the values of blocks whose versions or
// times contradict that order.
func (g *graph) byVersion(blocks []rangedZone) (bad []Value) {
	sortAlmostSorted(blocks, func(r *rangedZone) int64 { return int64(r.low ^ 1<<63) }) // unsigned order
	for i := 1; i < len(blocks); i++ {
		before, b := &blocks[i-1], &blocks[i]
		if b.low <= before.high {
			return g.valuesOf(before.head, b.head)
		}
		if b.first < before.last { // an operation of b returned before one of an earlier block was called
			return g.valuesOf(before.byLast, b.head)
		}
		if before.last > b.last {
			b.last, b.byLast = before.last, before.byLast
		}
	}
	return nil
}
