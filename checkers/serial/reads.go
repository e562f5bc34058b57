package serial

import (
	"fmt"
	"slices"

	"github.com/sunder-dev/sunder/harness/history"
)

// readChecker is the first step of an analysis, which finds the anomalies that need no graph.
type readChecker struct{ *analysis }

// wants reports whether an anomaly that violates isolation i should be recorded.
func (a readChecker) wants(anomaly Anomaly, i isolation) bool {
	return a.level.isolation >= i && a.found[anomaly] == nil
}

func (a readChecker) record(anomaly Anomaly, i isolation, why string, txns ...int32) {
	a.found[anomaly] = newFinding(anomaly, level{i, anyOrder}, why, txns...)
}

// checkReads records the anomalies, and determines which transactions committed.
func (a readChecker) checkReads() {
	a.committed, a.replacedBy = make([]bool, len(a.All)), noneSlice(len(a.versions))
	for n, x := range a.All {
		a.committed[n] = x.Kind == history.OK
	}
	lastList := noneSlice(len(a.versions))
	for i := range a.lists {
		if !a.budget.Step(len(a.lists[i].elements)) {
			return
		}
		a.checkList(int32(i), lastList)
	}
	states := make([]keyState, len(a.keys))
	for n, x := range a.All {
		if !a.budget.Step(len(x.ops)) {
			return
		}
		if x.Kind == history.OK {
			a.checkTxn(int32(n), states)
		}
	}
}

// checkSource checks that a version that was read has a writer that may have committed.
func (a readChecker) checkSource(reader, v int32) {
	ver := a.versions[v]
	switch {
	case ver.writer == none:
		if !a.isInitial(v) && a.wants(Garbage, uncommitted) {
			a.record(Garbage, uncommitted, fmt.Sprintf("%s was read in key %s, but no transaction %s it",
				a.versionText(v), a.keyText(ver.key), a.wrote()), reader)
		}
	case a.All[ver.writer].Kind == history.Fail:
		if a.wants(G1a, committed) {
			a.record(G1a, committed, fmt.Sprintf("%s was read in key %s, but the transaction that %s it had failed",
				a.versionText(v), a.keyText(ver.key), a.wrote()), ver.writer, reader)
		}
	case a.level.isolation >= committed: // below that, a read does not prove that an indeterminate writer committed
		a.committed[ver.writer] = true
	}
}

// checkList checks the elements of a list. lastList has, by version, the last list in which it was seen.
func (a readChecker) checkList(id int32, lastList []int32) {
	l := a.lists[id]
	if main := a.keys[l.key].main; id != main && a.wants(IncompatibleOrder, committed) {
		other, common := a.lists[main], 0
		for l.elements[common] == other.elements[common] {
			common++
		}
		a.record(IncompatibleOrder, committed, fmt.Sprintf(
			"key %s was read as %s and as %s, and neither is a prefix of the other", a.keyText(l.key),
			a.listText(other.elements[:min(len(other.elements), common+2)]),
			a.listText(l.elements[:min(len(l.elements), common+2)])), other.reader, l.reader)
	}
	for i, v := range l.elements {
		a.checkSource(l.reader, v)
		ver := a.versions[v]
		if ver.writer == none {
			continue
		}
		if lastList[v] == id && a.wants(Duplicate, uncommitted) {
			a.record(Duplicate, uncommitted, fmt.Sprintf("%s is in key %s twice",
				a.versionText(v), a.keyText(l.key)), ver.writer, l.reader)
		}
		lastList[v] = id
		if weakest := a.weakestWith(ver.writer); ver.previous != none && lastList[ver.previous] != id &&
			a.committed[ver.writer] && a.wants(Torn, weakest) {
			a.record(Torn, weakest, fmt.Sprintf("a transaction appended %s and then %s to key %s, which was read as %s",
				a.versionText(ver.previous), a.versionText(v), a.keyText(l.key),
				a.listText(l.elements[:min(len(l.elements), i+2)])), ver.writer, l.reader)
		}
	}
}

// weakestWith returns the weakest isolation under which an observed transaction n must have committed. If it
// was not acknowledged, that follows only where dirty reads are forbidden.
func (t *Transactions) weakestWith(n int32) isolation {
	if t.All[n].Kind == history.OK {
		return uncommitted
	}
	return committed
}

// keyState is what one transaction has done to a key so far.
type keyState struct {
	owner    int32 // the transaction, plus one
	external int32 // the version that it read before it wrote
	lastRead op
	written  []int32 // since lastRead
	longest  op      // read of the main list
}

// checkTxn checks the reads of a committed transaction against its own operations.
func (a readChecker) checkTxn(n int32, states []keyState) {
	ops := a.All[n].ops
	for i, o := range ops {
		s := &states[o.key]
		if s.owner != n+1 {
			*s = keyState{owner: n + 1, external: none, lastRead: op{version: none}, written: s.written[:0]}
			if !o.write {
				s.external = o.version
			}
		}
		if o.write {
			a.checkWrite(n, o, s)
			continue
		}
		if a.registers {
			a.checkSource(n, o.version)
			if ver := a.versions[o.version]; ver.writer == n && int(ver.op) > i && a.wants(FutureRead, committed) {
				a.futureRead(n, o.version)
			}
		} else if o.list == a.keys[o.key].main && o.length > s.longest.length {
			s.longest = o
		}
		a.checkInternal(n, o, s)
		if v := a.observed(n, o); v != none && a.versions[v].writer != none && !a.versions[v].final &&
			a.wants(G1b, committed) {
			a.record(G1b, committed, fmt.Sprintf("key %s was read as %s, in the middle of a transaction that %s more to it",
				a.keyText(o.key), a.resultText(o), a.wrote()), a.versions[v].writer, n)
		}
		s.lastRead, s.written = o, s.written[:0]
	}
}

func (a readChecker) checkWrite(n int32, o op, s *keyState) {
	s.written = append(s.written, o.version)
	ver := a.versions[o.version]
	if ver.position != none && ver.position < s.longest.length && a.wants(FutureRead, committed) {
		a.futureRead(n, o.version)
	}
	if !ver.final || s.external == none {
		return
	}
	other := a.replacedBy[s.external]
	if other == none {
		a.replacedBy[s.external] = n
	} else if a.wants(LostUpdate, snapshot) {
		a.lostUpdate(other, n, o.key)
	}
}

func (a readChecker) futureRead(n, v int32) {
	a.record(FutureRead, committed, fmt.Sprintf("a transaction read %s in key %s before it %s that value itself",
		a.versionText(v), a.keyText(a.versions[v].key), a.wrote()), n)
}

// lostUpdate records that two transactions read the same version of key k and both wrote the key.
func (a readChecker) lostUpdate(first, second, k int32) {
	key, read := a.keyText(k), a.resultText(a.firstOp(first, k))
	a.record(LostUpdate, snapshot, fmt.Sprintf("two transactions read key %s as %s, and both %s to it", key, read,
		a.wrote()), first, second)
	f := a.found[LostUpdate]
	for i, writer := range []int32{second, first} {
		value := a.versionText(a.finalWrite(writer, k))
		f.Edges = append(f.Edges, Edge{Kind: rw.String(), Key: key, Value: value, Why: fmt.Sprintf(
			"T%d read key %s as %s, before T%d %s %s", i+1, key, read, 2-i, a.wrote(), value)})
	}
}

// checkInternal checks that a read returns the transaction's previous read of the key, changed by its writes since.
func (a readChecker) checkInternal(n int32, o op, s *keyState) {
	if !s.lastRead.answered() && len(s.written) == 0 || !a.wants(Internal, snapshot) {
		return
	}
	var want string
	if a.registers {
		expected := s.lastRead.version
		if len(s.written) > 0 {
			expected = s.written[len(s.written)-1]
		}
		if o.version == expected {
			return
		}
		want = "have read " + a.versionText(expected)
	} else {
		got := a.elements(o)
		rest := len(got) - len(s.written)
		if rest >= 0 && slices.Equal(got[rest:], s.written) &&
			(!s.lastRead.answered() || slices.Equal(got[:rest], a.elements(s.lastRead))) {
			return
		}
		want = "have ended with " + a.listText(s.written)
		if s.lastRead.answered() {
			want = "have been " + a.listText(slices.Concat(a.elements(s.lastRead), s.written))
		}
	}
	a.record(Internal, snapshot, fmt.Sprintf("a transaction read key %s as %s, but after its own earlier operations it "+
		"must %s", a.keyText(o.key), a.resultText(o), want), n)
}

// observed returns the version that a read of transaction n got from outside the transaction, or none.
func (t *Transactions) observed(n int32, o op) int32 {
	switch {
	case !o.answered():
		return none
	case t.versions[o.version].writer != n:
		return o.version
	case t.registers:
		return none
	}
	for _, v := range slices.Backward(t.elements(o)) {
		if t.versions[v].writer != n {
			return v
		}
	}
	return t.keys[o.key].initial
}

// firstOp returns the first write or answered read of key k by transaction n, which must have one.
func (t *Transactions) firstOp(n, k int32) op {
	ops := t.All[n].ops
	return ops[slices.IndexFunc(ops, func(o op) bool { return o.key == k && o.version != none })]
}

// finalWrite returns the last version that transaction n wrote to key k, or none.
func (t *Transactions) finalWrite(n, k int32) int32 {
	for _, o := range slices.Backward(t.All[n].ops) {
		if o.write && o.key == k {
			return o.version
		}
	}
	return none
}
