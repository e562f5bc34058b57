package register

import (
	"cmp"
	"slices"
)

// order returns a linearization as indices into the history, once [graph.arrange] has found no conflict.
//
// It lists the blocks in the order of [zones.merged], each block's values along their chain, and for each value its
// producer and then its reads. That order is legal for a register: every read follows the write of its value with no
// other write between them, and every compare-and-set follows the last read of the value that it replaces.
//
// It also respects real time. Between blocks, merged shows that, and between a block's values and their producers,
// [graph.block] has checked it. That leaves the reads of one value. A read that returned before another was called was
// also called before it, so the order of their calls is enough.
//
// Indeterminate operations whose value was never observed belong to no block, and are left out.
func (g *graph) order(z *zones) []uint32 {
	// The reads of each value are a linked list, which needs no allocation per value: first has its head, and next the
	// successor of each read. A link is 1 plus an index, so that the zeroed tables begin as empty lists. Prepending from
	// the end of the history leaves each list in the history's order.
	next := zeroed(&g.scratch.next, len(g.ops))
	first := zeroed(&g.scratch.first, len(g.clusters))
	for i := len(g.ops) - 1; i >= 0; i-- {
		if o := &g.ops[i]; o.Action == Read {
			next[i] = first[o.Value]
			first[o.Value] = int32(i) + 1
		}
	}

	order := make([]uint32, 0, len(g.ops))
	for _, one := range z.merged() {
		for v := one.head; ; {
			c := &g.clusters[v]
			if c.producer >= 0 { // the initial value has none
				order = append(order, uint32(c.producer))
			}

			from := len(order)
			for read := first[v]; read != 0; read = next[read-1] {
				order = append(order, uint32(read-1))
			}
			if !g.inOrder {
				slices.SortFunc(order[from:], func(a, b uint32) int { return cmp.Compare(g.ops[a].Call, g.ops[b].Call) })
			}

			if c.next == Absent {
				break
			}
			v = c.next
		}
	}
	return order
}
