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
	// wholes are the reads of all keys, sorted by the revision that they read.
	wholes []*Call
}

func newForeign(p *plan) *foreign {
	f := &foreign{passed: make([]bool, p.last+1)}
	until := make(map[int64]int64) // by start revision: the last revision that such a watch received
	for _, c := range p.calls {
		asked, sent := c.Op.Watch, c.Result.Watched
		if c.Kind != history.OK || asked == nil || sent == nil || asked.NoPut || asked.NoDelete ||
			slices.ContainsFunc(p.keys, func(key string) bool { return !asked.Has(key) }) {
			continue
		}
		from := max(cmp.Or(asked.From, sent.Created+1), firstRevision)
		for _, b := range sent.Batches {
			for _, e := range b.Events {
				until[from] = max(until[from], e.Mod)
			}
		}
	}
	var reach int64
	for at := range int64(len(f.passed)) {
		reach = max(reach, until[at])
		f.passed[at] = at < reach
	}
	for _, i := range p.reads {
		if p.hasAll(p.calls[i]) {
			f.wholes = append(f.wholes, &p.calls[i])
		}
	}
	return f
}

func (p *plan) guessShared(at int64, w *world, trusting bool) (next []*world) {
	if len(p.hints[at]) > 0 || trusting && len(p.told[at]) > 0 {
		return p.guess(at, w, trusting)
	}
	store := *w.store
	store.Revision = at
	next = []*world{{
		store: &store, used: w.used, deviations: w.deviations,
		last: &made{Change{Revision: at, By: Call{Index: -1}}, w.last},
	}}
	if p.foreign.passed[at] {
		return next
	}
	return append(next, slices.DeleteFunc(p.guess(at, w, trusting), func(one *world) bool {
		return p.foreign.refutes(one.last.Change)
	})...)
}

// refutes reports whether the next read of all keys contradicts a change: it shows one of the changed keys with an
// older modification revision.
func (f *foreign) refutes(c Change) bool {
	i, _ := slices.BinarySearchFunc(f.wholes, c.Revision, func(read *Call, at int64) int {
		return cmp.Compare(read.state(), at)
	})
	return i < len(f.wholes) && slices.ContainsFunc(f.wholes[i].Result.KVs, func(kv mvcc.KV) bool {
		return kv.Mod < c.Revision && slices.ContainsFunc(c.Events, func(e mvcc.Event) bool { return e.Key == kv.Key })
	})
}
