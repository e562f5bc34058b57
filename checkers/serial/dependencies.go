package serial

import (
	"slices"
	"sort"

	"github.com/sunder-dev/sunder/harness/history"
)

// builder adds the edges of the graph. It runs twice: first to count each node's edges, then to store them.
type builder struct {
	*analysis
	emit func(from int32, e edge)

	// The chains of key k are chains[firstChain[k]:firstChain[k+1]]. Each chain has an extra vertex, its hub. An edge to
	// it stands for edges to this chain and the key's later chains.
	firstChain []int32
	// known is, by key, the last version that follows the initial one without a gap.
	known []int32
}

// buildGraph returns the dependency graph of the committed transactions, or nil if the budget is exceeded.
//
// A cycle proves a violation, by this argument:
//
//  1. Each value is written to a key once, so a read identifies the transaction that wrote it. The writer precedes the
//     reader (wr).
//  2. Reads also order some versions. A list shows the order of its elements. A transaction that reads a register and
//     then writes it puts its version directly after the one that it read.
//  3. If version v precedes version w, the writer of v precedes the writer of w (ww). So does each reader of v, which
//     would otherwise have seen w or a later version (rw).
//  4. A serial execution that explains the history must follow all these edges, and no order follows a cycle. Weaker
//     models forbid only some cycles; see [view].
//
// The graph has only edges that hold in every such execution. It omits transactions that may not have committed, and an
// edge that rests on an assumption carries it in its [kind], so that models without that assumption ignore it. The
// absence of a cycle is therefore not yet a pass; see [analysis.checkOpenOrders].
func (a *analysis) buildGraph() *graph {
	const edgeBytes, nodeBytes = 12, 4
	nodes := 2*len(a.All) + 2*len(a.chains)
	if !a.budget.Reserve(nodes * nodeBytes) {
		return nil
	}
	b := &builder{analysis: a, firstChain: make([]int32, len(a.keys)+1), known: make([]int32, len(a.keys))}
	for _, c := range a.chains {
		b.firstChain[c.key+1]++
	}
	for k := range a.keys {
		b.firstChain[k+1] += b.firstChain[k]
		b.known[k] = a.lastKnown(k)
	}
	g := &graph{txns: int32(len(a.All)), start: make([]int32, nodes+1)}
	b.emit = func(from int32, _ edge) { g.start[from]++ }
	b.addAll()
	for n := range nodes {
		g.start[n+1] += g.start[n]
	}
	if !a.budget.Reserve(int(g.start[nodes])*edgeBytes) || a.budget.Err() != nil {
		return nil
	}
	g.edges = make([]edge, g.start[nodes])
	b.emit = func(from int32, e edge) {
		g.start[from]--
		g.edges[g.start[from]] = e
	}
	b.addAll()
	if a.budget.Err() != nil {
		return nil
	}
	return g
}

// addAll adds the most informative edges last: the graph stores edges in reverse, and a search tries them in order.
func (b *builder) addAll() {
	b.addTimeEdges()
	b.addChainEdges()
	b.addReadOrders()
	b.addReadEdges()
	b.addWriteEdges()
}

func (b *builder) timeHub(n int) int32    { return int32(len(b.All) + n) }
func (b *builder) chainHub(i int32) int32 { return int32(2*len(b.All)) + i }
func (b *builder) exitHub(i int32) int32  { return b.chainHub(i) + int32(len(b.chains)) }

// add adds an edge, unless it is a loop or touches a transaction that is not known to have committed.
func (b *builder) add(from, to int32, k kind, version int32) {
	txns := int32(len(b.All))
	if from != to && from != none && (from >= txns || b.committed[from]) && (to >= txns || b.committed[to]) {
		b.emit(from, edge{to, version, k})
	}
}

func (b *builder) addTo(from int32, k kind, v int32) { b.add(from, b.versions[v].writer, k, v) }

// addToChains adds edges to the heads of all chains of a key.
func (b *builder) addToChains(from int32, k kind, key int32) {
	if first := b.firstChain[key]; first < b.firstChain[key+1] {
		b.add(from, b.chainHub(first), k, none)
	}
}

// addWriteEdges adds the ww edges of lists. Those of registers would only repeat wr edges.
func (b *builder) addWriteEdges() {
	if b.registers {
		return
	}
	for v, next := range b.next {
		if next != none {
			b.addTo(b.versions[v].writer, ww, next)
		}
	}
	for _, c := range b.chains {
		b.addTo(b.versions[b.known[c.key]].writer, ww, c.head)
	}
}

// addReadEdges adds the edges of reads.
//
// A reader precedes the writers of all later versions, but one rw edge to the next version is enough: the later writers
// follow from there. After the last version whose position is known, any chain of the key may come next, so the reader
// gets an edge to all of them.
func (b *builder) addReadEdges() {
	for i, x := range b.All {
		if !b.budget.Step(len(x.ops)) {
			return
		}
		n := int32(i)
		for _, o := range x.ops {
			v := b.observed(n, o)
			if v == none {
				continue
			}
			b.add(b.versions[v].writer, n, wr, v)
			if b.level.isolation < snapshot {
				continue
			}
			if b.next[v] != none {
				b.addTo(n, rw, b.next[v])
			}
			switch {
			case b.registers && b.isInitial(v):
				b.addToChains(n, rw, o.key)
			case v != b.known[o.key]:
			case b.registers:
				b.addToChains(n, rw|byChain, o.key)
			case b.replacedBy[v] != n:
				b.addToChains(n, rw, o.key)
			default: // n appended to this key too, so an edge to the hub would lead back to n; add direct edges
				for _, c := range b.chains[b.firstChain[o.key]:b.firstChain[o.key+1]] {
					b.addTo(n, rw, c.head)
				}
			}
		}
	}
}

// addChainEdges adds the hubs of the chains, and the edges for the known order of a register's chains.
func (b *builder) addChainEdges() {
	for k := range b.keys {
		first, end := b.firstChain[k], b.firstChain[k+1]
		for i := first; i < end; i++ {
			if i+1 < end {
				b.add(b.chainHub(i), b.chainHub(i+1), 0, none)
			}
			b.addTo(b.chainHub(i), 0, b.chains[i].head)
		}
		if b.registers {
			b.addToChains(b.versions[b.known[k]].writer, ww|byChain, int32(k))
			b.orderByClock(first, end)
		}
	}
}

// addReadOrders adds an edge for each pair of chains whose order a read has shown. A chain's exit hub leads to every
// chain that follows it in such a pair.
func (b *builder) addReadOrders() {
	linked := make([]bool, len(b.chains))
	for _, p := range b.readPairs {
		if !linked[p.earlier] {
			linked[p.earlier] = true
			b.addAfter(&b.chains[p.earlier], b.exitHub(p.earlier), byRead, none)
		}
		b.addTo(b.exitHub(p.earlier), 0, b.chains[p.later].head)
	}
}

// addAfter adds edges from the writer and the readers of a chain's last version.
func (b *builder) addAfter(c *chain, to int32, basis kind, version int32) {
	b.add(b.versions[c.tail].writer, to, ww|basis, version)
	for _, reader := range c.readers {
		b.add(reader, to, rw|basis, version)
	}
}

// orderByClock orders the chains of one register by real time.
//
//  1. Chains do not interleave: the register holds all versions of one before any version of another.
//  2. If a transaction that used chain A ended before one that used chain B began, the register held a version of A
//     before one of B. All of A then precedes all of B.
//  3. Such a pair exists exactly if A's first end is before B's last begin. The chains are sorted by their last begin,
//     so the successors of A are a suffix of the list, without A itself.
//
// One hub stands for the part of the suffix after A. The part before A needs direct edges, because its hubs lead to A.
func (b *builder) orderByClock(first, end int32) {
	contradiction := false
	for i := first; i < end && b.budget.Step(1); i++ {
		c := &b.chains[i]
		from := first + int32(sort.Search(int(end-first), func(j int) bool {
			return b.lastBegin(&b.chains[first+int32(j)]) > b.firstEnd(c)
		}))
		if after := max(from, i+1); after < end {
			b.addAfter(c, b.chainHub(after), byClock, none)
		}
		// Without a contradiction, each chain is in this range of at most one other chain. One contradiction is enough
		// for a cycle, and more could make the graph quadratic.
		for j := from; j < i && !contradiction && b.budget.Step(len(c.readers)); j++ {
			other := &b.chains[j]
			b.addAfter(c, b.versions[other.head].writer, byClock, other.head)
			contradiction = b.firstEnd(other) < b.lastBegin(c)
		}
	}
}

// addTimeEdges adds the process and real-time edges. Transactions are sorted by begin, so those that began after one
// ended are a suffix of the list. Each transaction has a time hub, and an edge to it stands for edges to the suffix
// that starts there. An indeterminate transaction has no end, so no real-time edge leaves it.
func (b *builder) addTimeEdges() {
	for n, x := range b.All {
		if !b.budget.Step(1) {
			return
		}
		if n+1 < len(b.All) {
			b.add(b.timeHub(n), b.timeHub(n+1), 0, none)
		}
		b.add(b.timeHub(n), int32(n), 0, none)
		if x.Kind != history.OK {
			continue
		}
		span := 1 // the next transaction to begin is usually near
		for n+span < len(b.All) && b.All[n+span].Begin <= x.End {
			span *= 2
		}
		near := b.All[n:min(n+span, len(b.All))]
		if later := n + sort.Search(len(near), func(i int) bool { return near[i].Begin > x.End }); later < len(b.All) {
			b.add(int32(n), b.timeHub(later), realTime, none)
		}
	}
	next := map[int]int32{} // by process
	for n, x := range slices.Backward(b.All) {
		if b.committed[n] {
			if to, ok := next[x.Process]; ok {
				b.add(int32(n), to, process, none)
			}
			next[x.Process] = int32(n)
		}
	}
}
