package serial

import (
	"cmp"
	"slices"
	"time"
)

// chain is a run of consecutive versions of one key. No read shows its position among the key's other chains. For a
// register, it starts with a blind write, and each further version comes from a transaction that read the one before.
// Under snapshot isolation and above, no other write can come between the two. For a list, it consists of one
// transaction's appends that no read returned.
type chain struct {
	key        int32
	head, tail int32   // versions
	readers    []int32 // transactions that read the tail
	// Among the transactions that wrote or read a version of the chain, earliest ended first and latest began last.
	earliest, latest int32
}

const chainBytes = 128

// orderVersions derives what reads show about the order of each key's versions.
func (a *analysis) orderVersions() {
	a.next, a.chainOf = noneSlice(len(a.versions)), noneSlice(len(a.versions))
	follows := make([]bool, len(a.versions))
	if a.registers {
		a.linkRegisters(follows)
	} else {
		a.linkLists(follows)
	}
	for v, ver := range a.versions {
		if ver.writer == none || !ver.final || !a.committed[ver.writer] || follows[v] || a.keys[ver.key].diverged {
			continue
		}
		if !a.budget.Reserve(chainBytes) {
			return
		}
		c := chain{key: ver.key, head: int32(v), earliest: ver.writer, latest: ver.writer}
		for at := c.head; at != none; at = a.next[at] {
			c.tail, a.chainOf[at] = at, int32(len(a.chains))
		}
		a.chains = append(a.chains, c)
	}
	if a.registers {
		a.addReaders()
	}
	slices.SortFunc(a.chains, func(x, y chain) int {
		return cmp.Or(cmp.Compare(x.key, y.key), cmp.Compare(x.latest, y.latest), cmp.Compare(x.head, y.head))
	})
	for i, c := range a.chains {
		for at := c.head; at != none; at = a.next[at] {
			a.chainOf[at] = int32(i)
		}
	}
	if a.registers && a.level.isolation >= snapshot {
		a.orderByReads()
	}
}

// chainPair is two chains of a key, of which the first precedes the second.
type chainPair struct{ earlier, later int32 }

// readOrder is the read that orders a pair of chains.
type readOrder struct{ reader, version int32 }

// maxWriterOps keeps orderByReads linear: it skips writers with more operations. The search covers those.
const maxWriterOps = 64

// orderByReads orders chains by atomic visibility. If transaction T reads one write of transaction U, T comes after all
// writes of U. So on each key, the chain that T uses is the one that U wrote, or a later one.
func (a *analysis) orderByReads() {
	const pairBytes = 64
	a.readOrders = map[chainPair]readOrder{}
	used := noneSlice(len(a.keys)) // the chain that the transaction uses
	for i, x := range a.All {
		for _, o := range x.ops {
			if o.version != none && a.chainOf[o.version] != none {
				used[o.key] = a.chainOf[o.version]
			}
		}
		for _, o := range x.ops {
			v := a.observed(int32(i), o)
			if v == none || a.versions[v].writer == none {
				continue
			}
			writes := a.All[a.versions[v].writer].ops
			if len(writes) > maxWriterOps || !a.budget.Step(len(writes)) {
				continue
			}
			for _, w := range writes {
				if !w.write || a.chainOf[w.version] == none || used[w.key] == none || used[w.key] == a.chainOf[w.version] {
					continue
				}
				pair := chainPair{a.chainOf[w.version], used[w.key]}
				if _, known := a.readOrders[pair]; !known && a.budget.Reserve(pairBytes) {
					a.readOrders[pair], a.readPairs = readOrder{int32(i), v}, append(a.readPairs, pair)
				}
			}
		}
		for _, o := range x.ops {
			used[o.key] = none
		}
	}
}

// linkRegisters makes each version follow the one that its writer read.
func (a *analysis) linkRegisters(follows []bool) {
	for v, n := range a.replacedBy {
		if n != none && a.budget.Step(len(a.All[n].ops)) {
			a.next[v] = a.finalWrite(n, a.versions[v].key)
			follows[a.next[v]] = true
		}
	}
}

// linkLists makes each committed element follow the one before it in the key's list.
func (a *analysis) linkLists(follows []bool) {
	for _, k := range a.keys {
		if k.diverged {
			continue
		}
		last := k.initial
		for _, v := range a.lists[k.main].elements {
			if a.committed[a.versions[v].writer] {
				a.next[last], follows[v], last = v, true, v
			}
		}
	}
}

// addReaders adds to each chain the transactions that read one of its versions, which includes all later writers.
func (a *analysis) addReaders() {
	for i, x := range a.All {
		n := int32(i)
		for _, o := range x.ops {
			v := a.observed(n, o)
			if v == none || a.chainOf[v] == none {
				continue
			}
			c := &a.chains[a.chainOf[v]]
			c.latest = max(c.latest, n)
			if x.End < a.All[c.earliest].End {
				c.earliest = n
			}
			if v == c.tail && (len(c.readers) == 0 || c.readers[len(c.readers)-1] != n) {
				a.budget.Reserve(elementBytes)
				c.readers = append(c.readers, n)
			}
		}
	}
}

// firstEnd is the time by which the chain had begun for certain, or [history.Never].
func (a *analysis) firstEnd(c *chain) time.Duration { return a.All[c.earliest].End }

// lastBegin is the time until which the chain cannot have been overwritten, if real time is respected.
func (a *analysis) lastBegin(c *chain) time.Duration { return a.All[c.latest].Begin }

// lastKnown returns the end of the versions that follow the initial version of key k.
func (a *analysis) lastKnown(k int) int32 {
	v := a.keys[k].initial
	for a.next[v] != none {
		v = a.next[v]
	}
	return v
}
