package consistency

import (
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
}

// freshnessOf allows stale reads if the checker's model does, or if the run tested a promise that ignores real time.
func freshnessOf(h *history.History, model string) freshness {
	test, run := h.Test()
	realTime := []serial.Model{"", serial.StrictSerializable, serial.StrongSnapshotIsolation}
	f := freshness{run: run, final: history.Never}
	f.stale = model == checkutil.ModelEventual || test.Promise == "sequential" || test.Promise == "eventual" ||
		!slices.Contains(realTime, serial.Model(test.ConsistencyModel))
	if final, ok := h.Notes().Phase(history.PhaseFinal); ok {
		f.final = final.From
	}
	return f
}

// required reports whether a read must be up to date. last says that it is the last one of its key. That is the closing
// read in another tool's history. A run leaves most keys in the middle of its faults, so only its final reads close.
func (f freshness) required(read history.Call, last bool) bool {
	return !f.stale || read.Begin() >= f.final || last && !f.run
}

// tallyAdds accounts for the reads and acknowledged adds of sets or counters. An add that no up-to-date read follows is
// excused. If too many are, tallyAdds returns the result to give instead of a pass.
func (f freshness) tallyAdds(h *history.History, object string) (checking.Tally, *checking.Result) {
	lastRead, excuses := slices.Repeat([]time.Duration{-1}, h.KeyIDs()), excuse.For(h)
	reads, adds, unread := 0, 0, 0
	for c := range h.Calls() {
		if c.Kind() != history.OK || c.F() != "read" {
			continue
		}
		reads++
		if f.required(c, true) {
			lastRead[c.KeyID()] = max(lastRead[c.KeyID()], c.End())
		}
	}
	for c := range h.Calls() {
		if c.Kind() != history.OK || c.F() != "add" {
			continue
		}
		adds++
		if c.Begin() > lastRead[c.KeyID()] {
			unread++
			excuses.Count(excuse.UnreadWrite, c.Index())
		}
	}
	undecided := checking.NewTally(reads+adds, "operation", nil).WithUndecided(unread)
	switch sampled := f.stale && f.run; {
	case sampled && unread == adds:
		return undecided, new(undecided.Unknownf(
			"reads may be stale, and no final read covers an acknowledged add, so a loss would not have been noticed").
			Because(checking.TestedTooLittle))
	case !sampled && !excuse.FewUnread(unread, adds):
		return undecided, new(undecided.Unknownf(
			"%d of %s came after the last read of their %s, so their loss would not have been noticed: end with a read",
			unread, prose.Count(adds, "acknowledged add"), object).Because(checking.TestedTooLittle))
	}
	return checking.NewTally(reads+adds, "operation", excuses.Take()), nil
}
