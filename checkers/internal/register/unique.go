package register

import (
	"math"
	"slices"

	"github.com/anishathalye/porcupine"

	"github.com/sunder-dev/sunder/checkers/checking"
)

// earliest is earlier than any time.
const earliest = math.MinInt64

// cluster summarizes the operations on one value.
type cluster struct {
	firstReturn, lastCall int64  // of the reads that saw it
	version               uint64 // 0 if unknown
	producer              int32  // index of the operation that wrote it, or one of the constants below
	next                  Value  // the value that a compare-and-set replaced it with, or Absent
	effective             bool   // its write certainly took effect
	hasPrevious, visited  bool
}

const (
	initially int32 = -1 // the initial value
	unwritten int32 = -2
)

// unique decides linearizability in near-linear time, if every value is written only once and differs from the initial
// value. It returns false if that is not so, or if the history has a Differ.
//
// It is the zone test of Gibbons and Korach (SIAM J. Comput. 26, 1997), extended to compare-and-sets and indeterminate
// operations:
//
//  1. An indeterminate operation took effect if its value was observed, as did those that it built on. The others can
//     be dropped: in a legal order, anything between such an operation and the next write would observe its value.
//  2. A value never returns once it is replaced. In a legal order, its write, its reads, and at most one
//     compare-and-set that replaces it are therefore consecutive. Compare-and-sets link values into chains, called
//     blocks, and a legal order is a sequence of whole blocks.
//  3. The order within a block is fixed, except among the reads of one value. It respects real time unless an operation
//     returned before an earlier one was called ([graph.block]).
//  4. Block A must precede block B exactly if an operation of A returned before one of B was called, that is, if A's
//     first return is before B's last call. The blocks have an order unless this relation has a cycle.
//  5. In a cycle, let A be the block with the earliest first return, and Z the one before it. Z's last call is after
//     the first return of its own predecessor, and so after A's. A must therefore precede Z too.
//
// It is thus enough to look for two blocks that must each precede the other, which [zones.overlap] does by sorting.
func (d decider) unique(ops []Op, versioned bool) (Decision, bool) {
	s := scratches.Get().(*scratch)
	defer scratches.Put(s)
	g := graph{ops: ops, clusters: zeroed(&s.clusters, values(ops)), versioned: versioned, scratch: s}
	if !g.findWriters() {
		return Decision{}, false
	}
	zones, conflict := g.arrange()
	out := Decision{Result: decided(conflict == nil), Engine: checking.UniqueEngine, conflict: conflict}
	if versioned {
		out.Engine = checking.VersionedEngine
	}
	switch {
	case conflict == nil:
		if d.witness {
			out.Order = g.order(zones)
		}
	case versioned:
		out.ByValue = true
		plain := graph{ops: ops, clusters: g.clusters, scratch: s}
		plain.findWriters()
		if _, values := plain.arrange(); values != nil {
			out.conflict = values
		} else {
			out.setCause(porcupine.Ok)
		}
	default:
		out.ByValue = true
	}
	return out, true
}

// graph holds the clusters of a history and the links between them.
type graph struct {
	ops       []Op
	clusters  []cluster
	versioned bool
	inOrder   bool // ops are sorted by call
	effective int  // number of effective clusters
	scratch   *scratch
}

// arrange returns the blocks in a legal order, or else values whose operations alone are illegal.
func (g *graph) arrange() (*zones, []Value) {
	if bad := g.observe(); bad != nil {
		return nil, bad
	}
	zones := &zones{all: zeroed(&g.scratch.zones, g.effective), right: g.effective}
	var ranged []rangedZone
	visited := 0
	for v := range g.clusters {
		c := &g.clusters[v]
		if !c.effective || c.hasPrevious {
			continue
		}
		z, n, bad := g.block(Value(v))
		if bad != nil {
			return nil, bad
		}
		visited += n
		if g.versioned && z.high < z.low {
			return nil, g.valuesOf(Value(v))
		}
		if z.high != 0 {
			if ranged == nil {
				ranged = make([]rangedZone, 0, g.effective)
			}
			ranged = append(ranged, z)
			continue
		}
		zones.add(z.zone)
	}
	if visited < g.effective {
		return nil, g.cycle()
	}
	if bad := g.byVersion(ranged); bad != nil {
		return nil, bad
	}
	for i := range ranged {
		zones.add(ranged[i].zone)
	}
	if a, b, ok := zones.overlap(); ok {
		return nil, g.valuesOf(a.head, a.byLast, b.head, b.byLast)
	}
	return zones, nil
}

// findWriters finds the write of each value. It returns false if that is not unique.
func (g *graph) findWriters() bool {
	for v := range g.clusters {
		g.clusters[v] = cluster{firstReturn: Never, lastCall: earliest, producer: unwritten}
	}
	g.clusters[Absent].producer = initially
	g.clusters[Absent].effective = true
	g.effective = 1
	g.inOrder = true
	last := int64(earliest)
	for i := range g.ops {
		o := &g.ops[i]
		g.inOrder = g.inOrder && o.Call >= last
		last = o.Call
		if o.Action == Differ {
			return false
		}
		value, installs := o.installs()
		if !installs {
			continue
		}
		c := &g.clusters[value]
		if c.producer != unwritten {
			return false
		}
		c.producer = int32(i)
		if !o.indeterminate() {
			c.effective = true
			g.effective++
			if g.versioned {
				c.version = o.Version
			}
		}
	}
	return true
}

// observe applies the reads and the completed compare-and-sets. It returns the values involved in a contradiction.
func (g *graph) observe() (bad []Value) {
	for i := range g.ops {
		o := &g.ops[i]
		switch {
		case o.Action == Read:
			c := &g.clusters[o.Value]
			if !g.markEffective(o.Value) {
				return g.ancestors(o.Value)
			}
			c.firstReturn, c.lastCall = min(c.firstReturn, o.Return), max(c.lastCall, o.Call)
			if g.versioned && o.Version != 0 {
				if c.version != 0 && c.version != o.Version {
					return []Value{o.Value}
				}
				c.version = o.Version
			}
		case o.Action == Swap && !o.indeterminate():
			if !g.link(o) {
				return g.ancestors(o.Value)
			}
		}
	}
	return nil
}

// markEffective marks an observed value and its predecessors as effective. It returns false if that is impossible.
func (g *graph) markEffective(v Value) bool {
	for {
		c := &g.clusters[v]
		if c.effective {
			return true
		}
		if c.producer == unwritten {
			return false
		}
		c.effective = true
		g.effective++
		o := &g.ops[c.producer]
		if o.Action != Swap {
			return true
		}
		if !g.chain(o) {
			return false
		}
		v = o.Old
	}
}

// link chains a compare-and-set's new value to its old value, and marks the old value as effective.
func (g *graph) link(o *Op) bool { return g.chain(o) && g.markEffective(o.Old) }

// chain only chains the two values. It returns false if another compare-and-set has replaced the old value.
func (g *graph) chain(o *Op) bool {
	from := &g.clusters[o.Old]
	if from.next != Absent {
		return false
	}
	from.next = o.Value
	g.clusters[o.Value].hasPrevious = true
	return true
}

// ancestors returns v and its predecessors in the chain. If the chain forks, it stops there and adds the other branch.
func (g *graph) ancestors(v Value) []Value {
	list := []Value{v}
	for {
		p := g.clusters[v].producer
		if p < 0 || g.ops[p].Action != Swap {
			return list
		}
		maker := &g.ops[p]
		v = maker.Old
		if slices.Contains(list, v) {
			return list
		}
		list = append(list, v)
		if next := g.clusters[v].next; next != maker.Value && next != Absent {
			return append(list, next)
		}
	}
}

// block returns the zone and the length of the block that starts at head. If the block contradicts real time, it
// returns the values involved.
//
// It walks the chain in the only legal order, and keeps the latest call so far in z.last. The order contradicts real
// time exactly if an operation returned before that call. A value's reads can be in any order among themselves, so they
// are compared with z.last before their own calls raise it. Intervals are closed, so equal times are no contradiction.
func (g *graph) block(head Value) (z rangedZone, length int, bad []Value) {
	z.zone = zone{first: Never, last: earliest, head: head, byLast: head}
	latest := head // the value that z.last comes from
	for v := head; ; {
		length++
		c := &g.clusters[v]
		c.visited = true
		call, ret := int64(earliest), int64(earliest)
		if c.producer >= 0 {
			call, ret = g.ops[c.producer].Call, g.ops[c.producer].Return
		}
		early := ret < z.last
		z.first = min(z.first, ret, c.firstReturn)
		if call > z.last {
			z.last, latest = call, v
		}
		if early || c.firstReturn < z.last {
			return z, length, g.between(latest, v)
		}
		if c.lastCall > z.last {
			z.last, latest = c.lastCall, v
		}
		if c.version != 0 {
			z.take(c.version)
		}
		if c.next == Absent {
			return z, length, nil
		}
		v = c.next
	}
}

// between returns the values of a block from one to another.
func (g *graph) between(from, to Value) []Value {
	list := []Value{from}
	for from != to {
		from = g.clusters[from].next
		list = append(list, from)
	}
	return list
}

// valuesOf returns all values of the blocks that begin with the given ones.
func (g *graph) valuesOf(heads ...Value) []Value {
	slices.Sort(heads)
	var list []Value
	for _, v := range slices.Compact(heads) {
		for list = append(list, v); g.clusters[v].next != Absent; list = append(list, v) {
			v = g.clusters[v].next
		}
	}
	return list
}

// cycle returns values whose compare-and-sets form a cycle.
func (g *graph) cycle() []Value {
	v := Value(slices.IndexFunc(g.clusters, func(c cluster) bool { return c.effective && !c.visited }))
	var list []Value
	for ; !g.clusters[v].visited; v = g.clusters[v].next {
		g.clusters[v].visited = true
		list = append(list, v)
	}
	return list
}
