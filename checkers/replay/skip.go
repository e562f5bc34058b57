package replay

import (
	"fmt"
	"slices"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// skip resumes the replay at the next read of all keys, after too many consecutive indeterminate writes. It trusts that
// read, provided it fits the last certain state: unchanged keys must be the same, and changed keys must hold a value
// that some call wrote. skip returns nil if there is no such read.
func (p *plan) skip(at int64, sure *world) (*world, *Finding) {
	var whole *Call
	for _, i := range p.reads {
		if c := p.calls[i]; c.state() >= at && p.hasAll(c) {
			whole = &c
			break // reads are sorted by revision
		}
	}
	if whole == nil {
		return nil, nil
	}
	for _, kv := range whole.Result.KVs {
		before, known := sure.store.Get(kv.Key)
		if kv.Mod <= sure.store.Revision && (!known || !before.Is(kv)) {
			return nil, p.contradiction(*whole, sure,
				fmt.Sprintf("it has %s, which differs from the state at revision %d", kv, sure.store.Revision))
		}
		if kv.Mod > sure.store.Revision && !p.written(kv) {
			return nil, p.contradiction(*whole, sure, fmt.Sprintf("it has %s, which no client wrote", kv))
		}
	}
	for len(p.reads) > 0 && p.calls[p.reads[0]].state() < whole.state() {
		p.reads = p.reads[1:]
	}
	w := &world{store: mvcc.Holding(whole.state(), whole.Result.KVs), last: sure.last, used: sure.used}
	w.deviations, p.mergedAt = sure.deviations, whole.state()
	for r := sure.store.Revision + 1; r <= whole.state(); r++ {
		w.last = &made{Change{Revision: r, By: Call{Index: -1}, Unsure: true}, w.last}
		p.ambiguous[r] = ambiguity{all: true}
	}
	return w, nil
}

// hasAll reports whether a read returned all keys with their values.
func (p *plan) hasAll(c Call) bool {
	q := c.Op.Range
	return q != nil && !q.KeysOnly && !q.CountOnly && !c.Result.More && !bounded(q) &&
		!slices.ContainsFunc(p.keys, func(key string) bool { return !q.Has(key) })
}

// written reports whether any acknowledged or indeterminate call writes the given key and value.
func (p *plan) written(kv mvcc.KV) bool {
	return slices.ContainsFunc(p.calls, func(c Call) bool { return c.Kind != history.Fail && sets(c.Op, kv) })
}
