package serial

// kind says why an edge exists. The zero kind is an edge that leaves a hub.
type kind uint8

const (
	ww       kind = 1 << iota // the target overwrote the source's version
	wr                        // the target read the source's version
	rw                        // the target overwrote the version that the source read
	process                   // one client ran the source and then the target
	realTime                  // the source ended before the target began

	// A ww or rw edge has one of these if no read shows the order of its two versions.
	byChain // the order holds unless a write came between a read and a write of one transaction
	byRead  // the order holds if a transaction sees all or nothing of another
	byClock // the order holds if real time is respected

	inferred = byChain | byRead | byClock
)

func (k kind) String() string {
	return map[kind]string{ww: "ww", wr: "wr", rw: "rw", process: "process", realTime: "realtime"}[k&^inferred]
}

// edge leads to a later transaction or to a hub.
type edge struct {
	to      int32
	version int32 // that the target wrote (ww, rw) or read (wr)
	kind    kind
}

// graph is the dependency graph. Its first nodes are the transactions. The others are hubs, which keep its size
// linear where many transactions precede many others: a path through hubs stands for one edge, of the kind with which
// it entered them.
type graph struct {
	txns  int32
	start []int32 // the edges of node n are edges[start[n]:start[n+1]]
	edges []edge
}

// view presents the dependency graph for one model. The view has a cycle exactly if the dependency graph has a cycle
// that the model forbids.
//
// For most models, it only hides the kinds of edges that the model ignores. Snapshot isolation allows a cycle with two
// rw edges in a row, as in write skew. Its view splits node n into two events, the snapshot 2n and the commit 2n+1:
//
//  1. A transaction takes its snapshot before it commits.
//  2. An rw edge says that the source missed the target's write. It leads from a snapshot to a commit.
//  3. Every other edge says that the source was visible to the target. It leads from a commit to a snapshot.
//
// Each arc means "happened before", so a cycle is impossible in a correct system. An rw edge ends at a commit, which no
// rw edge leaves. All other pairs of edges connect, directly or through step 1. The cycles of the view are therefore
// those without two rw edges in a row.
type view struct {
	*graph
	allowed kind
	shift   int // 1 if nodes are split
}

func (a *analysis) view(l level) view {
	const all = ww | wr | rw | byChain | byRead
	v := view{graph: a.graph}
	v.allowed = [...]kind{uncommitted: ww, committed: ww | wr, snapshot: all, serial: all}[l.isolation]
	v.allowed |= [...]kind{sessionOrder: process, realTimeOrder: process | realTime | byClock}[l.ordering]
	if l.isolation == snapshot {
		v.shift = 1
	}
	return v
}

func (v view) size() int { return (len(v.start) - 1) << v.shift }

func (v view) isTxn(x int32) bool { return x>>v.shift < v.txns }

// snapshotOf and commitOf return the nodes of transaction n, which are the same unless nodes are split.
func (v view) snapshotOf(n int32) int32 { return n << v.shift }
func (v view) commitOf(n int32) int32   { return n<<v.shift + int32(v.shift) }

// arcs returns the range of numbers to pass to follow for node x. With split nodes, the last one stands for the arc
// from a snapshot to its commit.
func (v view) arcs(x int32) (from, to int32) {
	n := x >> v.shift
	return v.start[n], v.start[n+1] + int32(v.shift)
}

// follow returns the node to which arc i of node x leads, or none if the view does not have that arc.
func (v view) follow(x, i int32) int32 {
	half := x & int32(v.shift)
	if i == v.start[x>>v.shift+1] {
		if half == 0 && v.isTxn(x) {
			return x + 1
		}
		return none
	}
	switch e := v.edges[i]; {
	case e.kind&^v.allowed != 0:
		return none
	case v.shift == 0:
		return e.to
	case e.kind == 0:
		return e.to<<1 + half
	case e.kind&rw != 0 && half == 0:
		return e.to<<1 + 1
	case e.kind&rw == 0 && half == 1:
		return e.to << 1
	}
	return none
}

// components returns the strongly connected components that have more than one node (Tarjan, 1972).
func (a *analysis) components(v view) (all [][]int32) {
	const bytesPerNode = 32
	defer a.budget.Release(v.size() * bytesPerNode)
	if !a.budget.Reserve(v.size() * bytesPerNode) {
		return nil
	}
	type frame struct{ node, arc, end, index int32 }
	const finished = 1<<31 - 1
	var (
		low    = make([]int32, v.size()) // 0 until the node is visited
		frames []frame
		stack  []int32
		count  int32
	)
	visit := func(x int32) {
		count++
		from, to := v.arcs(x)
		low[x], stack, frames = count, append(stack, x), append(frames, frame{x, from, to, count})
	}
	// Every cycle has a transaction. Most edges lead to later ones, so starting from the last keeps the stack shallow.
	for root := v.txns<<v.shift - 1; root >= 0; root-- {
		if low[root] == 0 {
			visit(root)
		}
		for len(frames) > 0 {
			if !a.budget.Step(1) {
				return nil
			}
			f := &frames[len(frames)-1]
			if f.arc < f.end {
				to := v.follow(f.node, f.arc)
				if to != none && low[to] == 0 {
					visit(to) // the arc is looked at again afterwards
					continue
				}
				f.arc++
				if to != none {
					low[f.node] = min(low[f.node], low[to])
				}
				continue
			}
			if low[f.node] == f.index {
				from := len(stack) - 1
				for stack[from] != f.node {
					from--
				}
				if len(stack)-from > 1 {
					all = append(all, append([]int32(nil), stack[from:]...))
				}
				for _, x := range stack[from:] {
					low[x] = finished
				}
				stack = stack[:from]
			}
			frames = frames[:len(frames)-1]
		}
	}
	return all
}
