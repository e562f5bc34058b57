package replay

import (
	"fmt"
	"slices"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// skip continues the replay at the next answer that has all keys, if too many changes in doubt came one after the
// other. It trusts that answer, which must still fit the last state that was sure: a key that has not changed since
// then must be the same, and a key that has changed must hold what somebody asked to set. skip returns nil if there
// is no such answer.
func (p *plan) skip(at int64, sure *world) (*world, *Finding) {
	var whole *Call
	for _, i := range p.reads {
		if c := p.calls[i]; c.state() >= at && p.hasAll(c) {
			whole = &c
			break // they come by their states
		}
	}
	if whole == nil {
		return nil, nil
	}
	for _, kv := range whole.Result.KVs {
		before, known := sure.store.Get(kv.Key)
		if kv.Mod <= sure.store.Revision && (!known || !before.Is(kv)) {
			return nil, p.contradiction(*whole, sure,
				fmt.Sprintf("it has %s, and it was not so at revision %d", kv, sure.store.Revision))
		}
		if kv.Mod > sure.store.Revision && !p.somebody(kv) {
			return nil, p.contradiction(*whole, sure, fmt.Sprintf("it has %s, which nobody asked for", kv))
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

// hasAll reports whether an answer has all keys, whole.
func (p *plan) hasAll(c Call) bool {
	q := c.Op.Range
	return q != nil && !q.KeysOnly && !q.CountOnly && !c.Result.More && !bounded(q) &&
		!slices.ContainsFunc(p.keys, func(key string) bool { return !q.Has(key) })
}

// somebody reports whether a change that may have been made sets a key so.
func (p *plan) somebody(kv mvcc.KV) bool {
	return slices.ContainsFunc(p.calls, func(c Call) bool { return c.Kind != history.Fail && sets(c.Op, kv) })
}
