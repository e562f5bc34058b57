package replay

import (
	"context"
	"fmt"
	"slices"
	"sort"

	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// skip resumes the replay at the next read of all keys, after too many consecutive indeterminate writes. It returns
// nil if there is no such read. It returns a finding instead if an answer on the way is wrong in every order of those
// writes. The absence of a finding proves nothing, so the skipped revisions stay undecided.
//
// A read of all keys is the state of a correct store at its revision, so the replay can start again from it with one
// world. That world counts as used only the writes that all worlds had used when they last agreed, so it excludes no
// true future.
func (p *plan) skip(ctx context.Context, at int64, sure *world) (*world, *Finding) {
	i := slices.IndexFunc(p.reads, func(i int) bool { return p.calls[i].readRevision() >= at && p.hasAll(p.calls[i]) })
	if i < 0 {
		return nil, p.checkKeys(ctx, sure, p.last)
	}
	whole := p.calls[p.reads[i]]
	if found := p.checkKeys(ctx, sure, whole.readRevision()); found != nil {
		return nil, found
	}
	for p.calls[p.reads[0]].readRevision() < whole.readRevision() {
		p.reads = p.reads[1:]
	}
	w := &world{store: mvcc.Holding(whole.readRevision(), whole.Result.KVs), last: sure.last, used: sure.used}
	w.deviations, p.mergedAt = sure.deviations, whole.readRevision()
	for r := sure.store.Revision + 1; r <= whole.readRevision(); r++ {
		w.last = &change{Revision: r, By: noCall, Unsure: true, skipped: true, before: w.last}
	}
	return w, nil
}

// hasAll reports whether a read returned all keys with their values and metadata.
func (p *index) hasAll(c call) bool {
	q := c.Op.Range
	return q != nil && !q.KeysOnly && complete(q, *c.Result) && len(p.keysIn(q.Span)) == len(p.keys) &&
		!slices.ContainsFunc(c.Result.KVs, func(kv mvcc.KV) bool { return kv.Create == mvcc.Unrecorded })
}

// checkKeys follows each key by itself from a certain state to revision last. It returns the earliest answer that
// contradicts the preceding fact about its key.
func (p *plan) checkKeys(ctx context.Context, sure *world, last int64) *Finding {
	var first struct {
		before, next fact
		key, why     string
	}
	for key := range p.evidence().facts {
		if ctx.Err() != nil {
			break
		}
		before := fact{slot: stateSlot(sure.store.Revision)}
		before.kv, before.exists = sure.store.Get(key)
		for next := range p.evidence().factsFrom(key, before.slot+1) {
			if next.slot > stateSlot(last) {
				break
			}
			if next.by.Op.Watch != nil { // a wrong event is a finding about the watch
				continue
			}
			if next.written() {
				before = p.afterWrite(before, next)
				continue
			}
			why := p.whyNot(before, next)
			if why != "" && (first.why == "" || next.slot < first.next.slot || next.slot == first.next.slot && key < first.key) {
				first.before, first.next, first.key, first.why = before, next, key, why
			}
			before = next
		}
	}
	if first.why == "" {
		return nil
	}
	found := p.contradiction(*first.next.by, sure, first.why)
	found.Calls = proof(*first.next.by)
	for _, f := range slices.Backward(p.evidence().facts[first.key]) {
		if f.slot <= first.before.slot && f.by.Op.Watch == nil && f.by.Index != first.next.by.Index {
			found.Calls = proof(*f.by, *first.next.by)
			break
		}
	}
	return found
}

// afterWrite adds the create revision and the version to the fact of a put, if no hidden change can have altered them.
func (p *plan) afterWrite(before, put fact) fact {
	switch from, to := before.slot.revision(), put.slot.revision(); {
	case !put.exists || p.evidence().gapsIn(from, to) > 0:
	case !before.exists:
		put.kv.Create, put.kv.Version = to, 1
	case before.kv.Version > 0:
		put.kv.Create, put.kv.Version = before.kv.Create, before.kv.Version+1
	}
	return put
}

// whyNot says why an observation of a key cannot follow the preceding fact about it, or returns "". Every
// acknowledged write of the key is a fact, so only unacknowledged changes lie between the two.
func (p *plan) whyNot(before, seen fact) string {
	from, to, kv := before.slot.revision(), seen.slot.revision(), seen.kv
	switch {
	case !seen.exists:
		if before.exists && !p.mayVanish(before.kv, from, to) {
			return fmt.Sprintf("it lacks key %s, which existed at revision %d and was not deleted", kv.Key, from)
		}
	case kv.Mod <= from:
		if !before.exists || !compatible(before.kv, kv) {
			return fmt.Sprintf("it has %s, which differs from the state at revision %d", seen, from)
		}
	case kv.Mod > to || p.acknowledged(kv.Mod) || !p.mayWrite(kv):
		return fmt.Sprintf("it has %s, which no client wrote", seen)
	case before.exists && kv.Create > from && !p.mayVanish(before.kv, from, to):
		return fmt.Sprintf("it has %s as a new key, but the key existed at revision %d and was not deleted", seen, from)
	}
	return ""
}

// mayWrite reports whether an indeterminate call can have written a key at its modification revision.
func (p *plan) mayWrite(kv mvcc.KV) bool {
	if kv.Value == mvcc.UnknownValue {
		return len(p.keysIn(mvcc.Span{Key: kv.Key})) > 0
	}
	writers := p.writersOf(kv)
	return len(writers) > 0 && writers[0] < p.invokedBy(kv.Mod)
}

// mayVanish reports whether an unacknowledged change after revision from, and up to revision to, can have deleted a
// key. That takes an indeterminate delete, or a lease, which an indeterminate put may also have attached.
func (p *plan) mayVanish(kv mvcc.KV, from, to int64) bool {
	removes := func(op mvcc.Op) bool {
		return op.Delete != nil && op.Delete.Has(kv.Key) || op.Put != nil && op.Put.Key == kv.Key && op.Put.Lease != 0
	}
	return p.evidence().gapsIn(from, to) > 0 && (kv.Lease != 0 ||
		slices.ContainsFunc(p.indeterminate[:p.invokedBy(to)], func(i int) bool {
			return hasLeaf(*p.calls[i].Op, removes)
		}))
}

// invokedBy returns the number of indeterminate writes that were invoked early enough to have made a revision. One
// that begins at the instant of the first answer with that revision is concurrent with it, and counts.
func (p *plan) invokedBy(at int64) int {
	return sort.Search(len(p.indeterminate), func(i int) bool {
		return p.calls[p.indeterminate[i]].Begin > p.firstShown[at]
	})
}
