package replay

import (
	"encoding/json"
	"slices"

	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// guess returns the successors of w in which an indeterminate call, or the end of a lease, made revision at. If
// trusting is set, they must also match the events that watches received.
//
// The successors must include the true one, so a candidate is left out only for one of these reasons:
//
//   - It began too late, or its lease cannot have ended yet. The revision existed when an answer first showed it or a
//     later one.
//   - The world has used it for an earlier revision. A call takes effect at most once.
//   - It changes nothing in this state, and so makes no revision.
//   - An answer shows a key that was last modified at this revision, and the candidate does not write it so.
//   - A similar candidate stands for it ([manyGuesses]). That successor forgets the written values and marks no call as
//     used, so it fits whatever any of the group would fit.
//
// A beam leaves out more, which is why it cannot prove a violation.
func (p *plan) guess(at int64, w *world, trusting bool) (next []*world) {
	next = p.candidates(at, w, trusting)
	var seen []int64
	for _, kv := range w.store.Leased() {
		if slices.Contains(seen, kv.Lease) || !p.mayHaveEnded(kv.Lease, at) {
			continue
		}
		seen = append(seen, kv.Lease)
		after := *w.store // a shallow copy suffices: the store is copy-on-write
		after.End(kv.Lease)
		if p.fits(&after, trusting) {
			revoke := &mvcc.Op{Revoke: &mvcc.Lease{ID: kv.Lease}}
			next = append(next, w.successor(after, &call{Index: -1, Op: revoke, Result: noResult}))
		}
	}
	return next
}

// fits reports whether a store has what the answers, and if trusting is set the watches, show of its last revision.
func (p *plan) fits(store *mvcc.Store, trusting bool) bool {
	for _, kv := range p.hints[store.Revision] {
		if now, ok := store.Get(kv.Key); !ok || !now.Is(kv) {
			return false
		}
	}
	if !trusting {
		return true
	}
	for key, e := range p.watchEvents[store.Revision] {
		now, ok := store.Get(key)
		if e.Deleted == ok || ok && !now.Is(e.KV) {
			return false
		}
	}
	return true
}

// successor returns the world in which a call has led to the given state.
func (w *world) successor(after mvcc.Store, by *call) *world {
	one := &world{store: &after, last: w.last, used: w.used, deviations: w.deviations}
	one.recordChange(w.store, by)
	return one
}

// manyGuesses is a threshold: with this many candidates, only one of each group of similar changes is tried. Changes
// are similar if they differ only in the values that they write, and no answer shows which one took effect. The choice
// then matters only to calls that compare or keep the value.
const manyGuesses = 16

// candidates returns the successors of w in which an indeterminate call made revision at.
func (p *plan) candidates(at int64, w *world, trusting bool) (next []*world) {
	able := p.possibleMakers(at, w, trusting)
	same := map[string]int{} // by shape: the number of candidates
	if p.width != 1 && len(able) >= manyGuesses && len(p.hints[at])+len(p.watchEvents[at]) == 0 {
		for _, place := range able {
			same[p.shapes[place]]++
		}
	}
	for _, place := range able {
		many := same[p.shapes[place]]
		if many < 0 {
			continue // a similar one was tried
		}
		if many > 1 {
			same[p.shapes[place]] = -1
		}
		c := p.calls[p.indeterminate[place]]
		results, ok := outcomes(*c.Op, w.store)
		p.tooManyOutcomes = p.tooManyOutcomes || !ok
		for _, reported := range results {
			after := *w.store // a shallow copy suffices: the store is copy-on-write
			result, err := after.ApplyAs(*c.Op, reported)
			if err != nil || after.Revision != at {
				continue
			}
			if many > 1 {
				after.Forget()
			}
			if !p.fits(&after, trusting) {
				continue
			}
			by := c
			by.Result = new(result)
			one := w.successor(after, &by)
			if many <= 1 {
				one.used = w.used.with(place)
			}
			next = append(next, one)
		}
	}
	return next
}

// oneOutcome is the only outcome of an operation that compares no unknown value. It must not be changed.
var oneOutcome = []mvcc.Result{{}}

// outcomes returns one result for each path that an operation can take through its nested transactions. There are
// several only if it compares unknown values. Their number can be exponential, so it gives up beyond [maxWorlds].
func outcomes(op mvcc.Op, state *mvcc.Store) (all []mvcc.Result, ok bool) {
	if !comparesUnknown(op, state) {
		return oneOutcome, true
	}
	for _, reported := range []mvcc.Result{{}, {Succeeded: true}} {
		got, err := state.ApplyAs(mvcc.Op{Txn: &mvcc.Txn{If: op.Txn.If}}, reported) // changes nothing
		if err != nil || got.Succeeded != reported.Succeeded {
			continue // the known values rule this branch out
		}
		paths := []mvcc.Result{reported}
		for _, inner := range branch(op.Txn, reported) {
			results, ok := outcomes(inner, state) // nested comparisons also see the state before the call
			if !ok || len(all)+len(paths)*len(results) > maxWorlds {
				return nil, false
			}
			var longer []mvcc.Result
			for _, path := range paths {
				for _, r := range results {
					longer = append(longer, mvcc.Result{Succeeded: reported.Succeeded, All: append(slices.Clip(path.All), r)})
				}
			}
			paths = longer
		}
		all = append(all, paths...)
	}
	return all, true
}

func comparesUnknown(op mvcc.Op, state *mvcc.Store) bool {
	if op.Txn == nil {
		return false
	}
	for _, c := range op.Txn.If {
		if c.Field != mvcc.ByValue {
			continue
		}
		compared, _ := state.Apply(mvcc.Op{Range: &mvcc.Range{Span: c.Span}}) // a range cannot fail
		if slices.ContainsFunc(compared.KVs, func(kv mvcc.KV) bool { return kv.Value == mvcc.UnknownValue }) {
			return true
		}
	}
	compares := func(inner mvcc.Op) bool { return comparesUnknown(inner, state) }
	return slices.ContainsFunc(op.Txn.Then, compares) || slices.ContainsFunc(op.Txn.Else, compares)
}

// possibleMakers returns the indeterminate calls that may have made revision at, as indices into p.indeterminate. A
// beam gets only the most recent ones, the newest first: a call that takes effect usually does so soon.
func (p *plan) possibleMakers(at int64, w *world, trusting bool) (able []int) {
	invoked := p.invokedBy(at)
	unable := func(place int) bool {
		op := p.calls[p.indeterminate[place]].Op
		return place >= invoked || w.used.has(place) || op.Revoke != nil || !p.fitsHints(*op, at, trusting)
	}
	if kv, ok := p.shownAt(at, trusting); ok {
		return slices.DeleteFunc(p.writersOf(kv), unable)
	}
	limited := p.width > 0 && len(p.watchEvents[at]) == 0
	for place := invoked - 1; place >= 0 && (!limited || len(able) < p.guesses); place-- {
		if !unable(place) && !p.reserved[place] {
			able = append(able, place)
		}
	}
	if p.width == 0 {
		slices.Reverse(able)
	}
	return able
}

// shownAt returns a key that revision at wrote according to an answer or, if trusting is set, to a watch.
func (p *plan) shownAt(at int64, trusting bool) (kv mvcc.KV, ok bool) {
	if hints := p.hints[at]; len(hints) > 0 {
		return hints[0], true
	}
	for _, e := range p.watchEvents[at] {
		if trusting && !e.Deleted && (!ok || e.Key < kv.Key) {
			kv, ok = e.KV, true
		}
	}
	return kv, ok
}

func (p *index) indexWriters() {
	p.writers = map[[2]string][]int{}
	for place, i := range p.indeterminate {
		for op := range leaves(*p.calls[i].Op) {
			if op.Put != nil {
				written := [2]string{op.Put.Key, putAt(op.Put, 0).Value}
				p.writers[written] = append(p.writers[written], place)
			}
		}
	}
}

// writersOf returns the indeterminate calls that can write a key and value, as sorted indices into p.indeterminate.
func (p *plan) writersOf(kv mvcc.KV) []int {
	places := slices.Concat(p.writers[[2]string{kv.Key, kv.Value}], p.writers[[2]string{kv.Key, mvcc.UnknownValue}])
	slices.Sort(places)
	return slices.Compact(places)
}

// shapeOf encodes an operation without the values that it writes.
func shapeOf(op mvcc.Op) string {
	text, _ := json.Marshal(valueless(op)) // cannot fail
	return string(text)
}

func valueless(op mvcc.Op) mvcc.Op {
	if op.Put != nil {
		put := *op.Put
		put.Value = ""
		op.Put = &put
	}
	if op.Txn != nil {
		txn := mvcc.Txn{If: op.Txn.If}
		for _, inner := range op.Txn.Then {
			txn.Then = append(txn.Then, valueless(inner))
		}
		for _, inner := range op.Txn.Else {
			txn.Else = append(txn.Else, valueless(inner))
		}
		op.Txn = &txn
	}
	return op
}

// fitsHints is a quick test whether an operation is consistent with the hints and events of a revision.
func (p *plan) fitsHints(op mvcc.Op, at int64, trusting bool) bool {
	for _, e := range p.watchEvents[at] {
		if trusting && !e.Deleted && !sets(op, e.KV) {
			return false
		}
	}
	for _, kv := range p.hints[at] {
		if !sets(op, kv) {
			return false
		}
	}
	return true
}

// sets reports whether an operation can have written the given key and value.
func sets(op mvcc.Op, kv mvcc.KV) bool {
	return hasLeaf(op, func(op mvcc.Op) bool {
		return op.Put != nil && op.Put.Key == kv.Key && (op.Put.KeepValue || op.Put.Value == kv.Value)
	})
}

// mayHaveEnded reports whether a lease can have been revoked or have expired by a revision.
func (p *plan) mayHaveEnded(lease, at int64) bool {
	if out, ok := p.leases[lease]; ok && out <= p.firstShown[at] {
		return true
	}
	for _, i := range p.revokes[at] {
		if p.calls[i].Op.Revoke.ID == lease {
			return true
		}
	}
	began, ok := p.mayRevoke[lease]
	return ok && began <= p.firstShown[at]
}
