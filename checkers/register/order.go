package register

import (
	"cmp"
	"slices"
)

// order returns a linearization as indices into the history. It goes block by block and value by value, and lists each
// value's producer and then its reads in call order.
func (g *graph) order(z *zones) []uint32 {
	next := zeroed(&g.scratch.next, len(g.ops)) // by read: 1 plus the index of the next read of the same value
	first := zeroed(&g.scratch.first, len(g.clusters))
	for i := len(g.ops) - 1; i >= 0; i-- {
		if o := &g.ops[i]; o.Action == Read {
			next[i], first[o.Value] = first[o.Value], int32(i)+1
		}
	}
	order := make([]uint32, 0, len(g.ops))
	for _, one := range z.merged() {
		for v := one.head; ; {
			c := &g.clusters[v]
			if c.producer >= 0 {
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
