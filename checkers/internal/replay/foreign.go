package replay

import (
	"cmp"
	"slices"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// foreign helps to replay a store that other workloads use too. They change other keys, so each of their revisions
// is an empty change here. Any revision that no acknowledged call made may be one. To keep the search small, watches
// and later reads rule out the other explanations first.
type foreign struct {
	// passed reports, by revision, that a watch of all keys covered it and then received a later revision.
	passed []bool
	// spans has the revisions that each watch has received completely.
	spans []watchedSpan
	// wholes are the reads of all keys, sorted by the revision that they read.
	wholes []*call
}

type watchedSpan struct {
	asked       *mvcc.Watch
	from, until int64 // until is excluded
}

// foreignRevisions returns the revisions that other workloads saw as the versions of their keys.
func foreignRevisions(h *history.History) map[int64]bool {
	revisions := map[int64]bool{}
	if !h.IsView() {
		return revisions
	}
	test := h.Notes().Test
	for i := range h.Len() {
		if e := h.Event(i); e.Process >= 0 && e.Stamp.Version > 0 && test.WorkloadOf(e.Process) != test.Workload {
			revisions[int64(e.Stamp.Version)] = true
		}
	}
	return revisions
}

func newForeign(p *index) *foreign {
	f := &foreign{passed: make([]bool, p.last+1)}
	until := make(map[int64]int64) // by start revision: the last revision that such a watch received
	for _, c := range p.calls {
		asked, sent := c.Op.Watch, c.Result.Watched
		if c.Kind != history.OK || asked == nil || sent == nil {
			continue
		}
		span := watchedSpan{asked: asked, from: max(cmp.Or(asked.From, sent.Created+1), firstRevision)}
		for _, b := range sent.Batches {
			for _, e := range b.Events {
				span.until = max(span.until, e.Mod)
			}
		}
		if !asked.NoPut && !asked.NoDelete && len(p.keysIn(asked.Span)) == len(p.keys) {
			until[span.from] = max(until[span.from], span.until)
		}
		for _, b := range sent.Batches {
			if len(b.Events) == 0 { // a progress notification
				span.until = max(span.until, b.Revision+1)
			}
		}
		f.spans = append(f.spans, span)
	}
	var reach int64
	for at := range int64(len(f.passed)) {
		reach = max(reach, until[at])
		f.passed[at] = at < reach
	}
	for _, i := range p.allReads {
		if p.hasAll(p.calls[i]) {
			f.wholes = append(f.wholes, &p.calls[i])
		}
	}
	return f
}

func (p *plan) guessShared(at int64, w *world, trusting bool) (next []*world) {
	if len(p.hints[at]) > 0 || trusting && len(p.watchEvents[at]) > 0 {
		return p.guess(at, w, trusting)
	}
	store := *w.store
	store.Revision = at
	next = []*world{{
		store: &store, used: w.used, deviations: w.deviations,
		last: &change{Revision: at, By: noCall, before: w.last},
	}}
	// A beam needs only one world that fits all answers, so it may rely on every watch and on the other workloads.
	beam := p.width > 0
	if p.foreign.passed[at] || beam && p.othersMade[at] {
		return next
	}
	return append(next, slices.DeleteFunc(p.guess(at, w, trusting), func(one *world) bool {
		return p.foreign.refutes(one.last) || beam && p.foreign.unseen(one.last)
	})...)
}

// refutes reports whether the next read of all keys contradicts a change: it shows one of the changed keys with an
// older modification revision.
func (f *foreign) refutes(c *change) bool {
	i, _ := slices.BinarySearchFunc(f.wholes, c.Revision, func(read *call, at int64) int {
		return cmp.Compare(read.readRevision(), at)
	})
	return i < len(f.wholes) && slices.ContainsFunc(f.wholes[i].Result.KVs, func(kv mvcc.KV) bool {
		return kv.Mod < c.Revision && slices.ContainsFunc(c.Events, func(e mvcc.Event) bool { return e.Key == kv.Key })
	})
}

// unseen takes a change that no watch has received, and reports whether some watch should have received it.
func (f *foreign) unseen(c *change) bool {
	return slices.ContainsFunc(f.spans, func(s watchedSpan) bool {
		return s.from <= c.Revision && c.Revision < s.until &&
			slices.ContainsFunc(c.Events, func(e mvcc.Event) bool { return wants(s.asked, e) })
	})
}
