package consistency

import (
	"fmt"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checkutil"
	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/checkers/serial"
	"github.com/sunder-dev/sunder/harness/history"
)

// freshness says which reads of a set, a counter or a bank must reflect all that preceded them.
type freshness struct {
	// stale says that only the closing reads must.
	stale bool
	// run says that sunder recorded the history. final is then the start of its final phase, or [history.Never].
	run   bool
	final time.Duration
	// marked says that some read is marked as final.
	marked bool
	keys   []keyReads
	// doubted says that a closing read was stale, but may not have been meant as final.
	doubted bool
}

// keyReads sums up the reads of one key.
type keyReads struct {
	last int // the last successful one, or noCall
	// retried says that a read began after that one had ended.
	retried bool
	// marked says that one is marked as final, and answered that such a read succeeded.
	marked, answered bool
}

// freshnessOf allows stale reads if the checker's model does, or if the run tested a promise that ignores real time.
func freshnessOf(h *history.History, model string) *freshness {
	test, run := h.Test()
	realTime := []serial.Model{"", serial.StrictSerializable, serial.StrongSnapshotIsolation}
	f := &freshness{run: run, final: history.Never, keys: slices.Repeat([]keyReads{{last: noCall}}, h.KeyIDs())}
	f.stale = model == checkutil.ModelEventual || test.Promise == "sequential" || test.Promise == "eventual" ||
		!slices.Contains(realTime, serial.Model(test.ConsistencyModel))
	if final, ok := h.Notes().Phase(history.PhaseFinal); ok {
		f.final = final.From
	}
	for c := range h.Calls() {
		if c.F() != "read" {
			continue
		}
		k := &f.keys[c.KeyID()]
		switch {
		case c.Kind() == history.OK:
			k.last, k.retried = c.Index(), false
		case k.last != noCall && h.Call(k.last).Precedes(c):
			k.retried = true
		}
		if c.Final() {
			f.marked, k.marked = true, true
			k.answered = k.answered || c.Kind() == history.OK
		}
	}
	return f
}

// isFinal reports whether a read is marked as final, or belongs to the final phase of a run.
func (f *freshness) isFinal(read history.Call) bool { return read.Final() || read.Begin() >= f.final }

// required reports whether a read must be up to date. In another tool's history, the last successful read of a key
// closes it too. A run leaves most keys in the middle of its faults, so only its final reads close.
func (f *freshness) required(read history.Call) bool {
	k := f.keys[read.KeyID()]
	closes := !f.run && read.Index() == k.last
	return !f.stale || f.isFinal(read) || closes
}

// doubt is called with a required read that is stale. It reports whether that may be legal, because the read only
// stands in for a final one: later reads of its key failed, or other reads have marks. The check then cannot pass.
func (f *freshness) doubt(read history.Call) bool {
	if !f.stale || f.isFinal(read) {
		return false
	}
	standsIn := f.marked || f.keys[read.KeyID()].retried
	f.doubted = f.doubted || standsIn
	return standsIn
}

// uncovered returns the acknowledged writes that no read had to show: no required read began after they had ended.
func (f *freshness) uncovered(h *history.History, write string) (calls []int) {
	type client struct{ key, process int }
	latest := slices.Repeat([]time.Duration{-1}, h.KeyIDs())
	own := map[client]int{} // a process orders its calls even if their times are equal
	for c := range h.Calls() {
		if c.Kind() != history.OK || c.F() != "read" || !f.required(c) {
			continue
		}
		latest[c.KeyID()] = c.Begin()
		if h.HasTies() {
			own[client{c.KeyID(), c.Process()}] = c.Index()
		}
	}
	for c := range h.Calls() {
		if c.Kind() != history.OK || c.F() != write {
			continue
		}
		if c.End() >= latest[c.KeyID()] && c.Index() >= own[client{c.KeyID(), c.Process()}] {
			calls = append(calls, c.Index())
		}
	}
	return calls
}

// tally accounts for the reads and acknowledged writes of sets, counters or banks. A write that no read had to show is
// excused. If too many are, or if the final reads are missing, tally also returns the result to give instead of a pass.
func (f *freshness) tally(h *history.History, write, object string) (checking.Tally, *checking.Result) {
	reads, writes := 0, 0
	for c := range h.Calls() {
		switch {
		case c.Kind() != history.OK:
		case c.F() == write:
			writes++
		case c.F() == "read":
			reads++
		}
	}
	unread := f.uncovered(h, write)
	if why := f.shortfall(len(unread), writes, write, object); why != "" {
		t := checking.NewTally(reads+writes, "operation", nil).WithUndecided(len(unread))
		return t, new(t.Unknownf("%s", why).Because(checking.TestedTooLittle))
	}
	excuses := excuse.For(h)
	for _, index := range unread {
		excuses.Count(excuse.UnreadWrite, index)
	}
	return checking.NewTally(reads+writes, "operation", excuses.Take()), nil
}

// shortfall says why the reads cover too little for a pass, or returns "".
func (f *freshness) shortfall(unread, writes int, write, object string) string {
	const unnoticed = "so a loss would not have been noticed"
	switch sampled := f.stale && f.run; {
	case slices.ContainsFunc(f.keys, func(k keyReads) bool { return k.marked && !k.answered }):
		return fmt.Sprintf("no final read of a %s succeeded, %s", object, unnoticed)
	case f.doubted:
		return fmt.Sprintf("the last successful read of a %s is stale, but may not be a final read: "+
			"end with a read that succeeds, and mark it as final", object)
	case sampled && unread == writes:
		return fmt.Sprintf("reads may be stale, and no final read covers an acknowledged %s, %s", write, unnoticed)
	case !sampled && !excuse.FewUnread(unread, writes):
		return fmt.Sprintf("%d of %s ended after the last read of their %s had begun, %s: end with a read",
			unread, prose.Count(writes, "acknowledged "+write), object, unnoticed)
	}
	return ""
}
