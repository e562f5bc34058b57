package serial

import (
	"fmt"
	"slices"
	"sort"
	"strings"
	"time"
)

// writeTimes decides which read to blame. It never decides whether there is a violation.
//
// The graph takes the order of versions from reads. A wrong read gives a wrong order, and the shortest cycle may hold
// that order against a correct read. But if a write began after another value had been stored, the order of the two
// depends on no later answer. A read that contradicts such an order is the wrong one.
type writeTimes struct {
	*analysis
	// writes has the committed versions of each key, in the order in which their writers began.
	writes [][]int32
	// storedBy is, by version, the transaction that ended first among its writer and its readers.
	storedBy []int32
	// overwrittenBy is, by version of a register, the first one to be stored among those that certainly follow it.
	overwrittenBy []int32
}

// newWriteTimes returns nil if the budget is exceeded.
func (a *analysis) newWriteTimes() *writeTimes {
	const bytesPerVersion, bytesPerKey = 20, 24
	if !a.budget.Reserve(len(a.versions)*bytesPerVersion + len(a.keys)*bytesPerKey) {
		return nil
	}
	t := &writeTimes{a, make([][]int32, len(a.keys)), make([]int32, len(a.versions)), noneSlice(len(a.versions))}
	for v, ver := range a.versions {
		t.storedBy[v] = ver.writer
	}
	for i, x := range a.All {
		for _, o := range x.ops {
			if o.write && a.committed[i] {
				t.writes[o.key] = append(t.writes[o.key], o.version)
			}
			if v := a.observed(int32(i), o); v != none && t.storedBy[v] != none && x.End < t.stored(v) {
				t.storedBy[v] = int32(i)
			}
		}
	}

	for _, writes := range t.writes {
		first := slices.Clone(writes) // first[i] is the first version of writes[i:] to be stored
		for i := len(first) - 2; i >= 0; i-- {
			if t.stored(first[i+1]) <= t.stored(first[i]) { // of one transaction's writes, the last
				first[i] = first[i+1]
			}
		}
		for _, v := range writes {
			if i := sort.Search(len(writes), func(i int) bool { return t.began(writes[i]) > t.stored(v) }); i < len(writes) {
				t.overwrittenBy[v] = first[i]
			}
		}
	}
	return t
}

// began is when the write of a version began, and stored is the time by which it had taken effect.
func (t *writeTimes) began(v int32) time.Duration  { return t.All[t.versions[v].writer].Begin }
func (t *writeTimes) stored(v int32) time.Duration { return t.All[t.storedBy[v]].End }

// refutes reports whether the times of the writes show that an operation of transaction n is a wrong read.
func (t *writeTimes) refutes(n int32, o op) bool {
	if t.registers {
		v := t.observed(n, o)
		return v != none && t.overwrittenBy[v] != none && t.stored(t.overwrittenBy[v]) < t.All[n].Begin
	}
	if !o.answered() || !t.budget.Step(len(t.writes[o.key])) {
		return false
	}

	// An element that was stored before an append began precedes it, and one that was stored before n began is there.
	var latest time.Duration
	has := map[int32]bool{}
	for _, v := range t.elements(o) {
		if t.stored(v) < latest {
			return true
		}
		latest = max(latest, t.began(v))
		has[v] = true
	}
	latest = max(latest, t.All[n].Begin)
	return slices.ContainsFunc(t.writes[o.key], func(v int32) bool { return !has[v] && t.stored(v) < latest })
}

// blame makes the first of a finding's transactions that has a refuted read its culprit.
func (t *writeTimes) blame(f *Finding) {
	for _, n := range slices.Concat(f.Txns, f.Witnesses) {
		if slices.ContainsFunc(t.All[n].ops, func(o op) bool { return t.refutes(int32(n), o) }) {
			f.Culprit = n
			return
		}
	}
}

// explainCycle is like [analysis.explain], but blames a refuted read if the cycle rests on an order of versions.
func (a *analysis) explainCycle(cycle []step) *Finding {
	f := a.explain(cycle)
	if count(cycle, inferred|ww) == 0 {
		return f
	}
	t := a.newWriteTimes()
	if t == nil {
		return f
	}
	if a.registers && f.Anomaly == RealTime {
		if stale := t.staleRead(); stale != nil {
			return stale
		}
	}
	if !a.registers {
		t.addMisorderedRead(f, cycle)
	}
	t.blame(f)
	return f
}

// staleRead returns a finding for the first refuted read of a register, or nil if there is none.
func (t *writeTimes) staleRead() *Finding {
	for i, x := range t.All {
		n := int32(i)
		at := slices.IndexFunc(x.ops, func(o op) bool { return t.refutes(n, o) })
		if at < 0 {
			continue
		}
		old := x.ops[at].version
		newer := t.overwrittenBy[old]
		writer, seer := t.versions[newer].writer, t.storedBy[newer]
		cycle := []step{{n, edge{writer, newer, rw}}}
		if seer != writer {
			cycle = append(cycle, step{writer, edge{seer, newer, wr}})
		}
		f := t.explain(append(cycle, step{seer, edge{n, none, realTime}}))
		f.Culprit = i

		missed := &f.Edges[slices.Index(f.Txns, i)]
		order := fmt.Sprintf(" (%s was there by %.3f s, before the write of %s began at %.3f s)",
			t.versionText(old), t.stored(old).Seconds(), t.versionText(newer), t.began(newer).Seconds())
		f.Why = strings.Replace(f.Why, missed.Why, missed.Why+order, 1)
		missed.Why += order
		f.addWitness(t.versions[old].writer)
		f.addWitness(t.storedBy[old])
		return f
	}
	return nil
}

// addMisorderedRead adds to a finding the first refuted read behind a ww edge of its cycle. Such an edge joins two
// writers, so the read that showed their order is not on the cycle.
func (t *writeTimes) addMisorderedRead(f *Finding, cycle []step) {
	earlier := map[int32]int32{} // by key: the element that such a read has
	for _, s := range cycle {
		if s.kind&ww != 0 {
			key := t.versions[s.version].key
			earlier[key] = t.finalWrite(s.from, key)
		}
	}
	for i, x := range t.All {
		for _, o := range x.ops {
			v, ok := earlier[o.key]
			if ok && o.answered() && slices.Contains(t.elements(o), v) && t.refutes(int32(i), o) {
				f.addWitness(int32(i))
				return
			}
		}
	}
}
