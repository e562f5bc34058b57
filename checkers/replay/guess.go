package replay

import (
	"encoding/json"
	"slices"

	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// guess returns the worlds that come of one in which a revision was made by something in doubt.
func (p *plan) guess(at int64, w *world, trusting bool) (next []*world) {
	fits := func(one *world) bool {
		for _, kv := range p.hints[at] {
			if now, ok := one.store.Get(kv.Key); !ok || !now.Is(kv) {
				return false
			}
		}
		if !trusting {
			return true
		}
		for key, e := range p.told[at] {
			now, ok := one.store.Get(key)
			if e.Deleted == ok || ok && !now.Is(e.KV) {
				return false
			}
		}
		return true
	}
	next = slices.DeleteFunc(p.candidates(at, w, trusting), func(one *world) bool { return !fits(one) })
	seen := map[int64]bool{}
	for _, kv := range w.store.All() {
		if kv.Lease == 0 || seen[kv.Lease] || !p.over(kv.Lease, at) {
			continue
		}
		seen[kv.Lease] = true
		after := *w.store // ending a lease does not change what it had
		one := &world{store: &after, last: w.last, used: w.used, deviations: w.deviations}
		before := w.store.All()
		one.store.End(kv.Lease)
		one.note(before, Call{Index: -1, Op: mvcc.Op{Revoke: &mvcc.Lease{ID: kv.Lease}}})
		if fits(one) {
			next = append(next, one)
		}
	}
	return next
}

// manyGuesses is the number of changes in doubt from which on similar ones are tried only once. Changes are similar
// if they differ only in the values that they set, and if no answer tells which of them was made. Which one it was
// then matters only to calls that compare the value, or keep it.
const manyGuesses = 16

// candidates returns what comes of a world if a change in doubt made a revision.
func (p *plan) candidates(at int64, w *world, trusting bool) (next []*world) {
	var able []int // by their places among those in doubt
	for place, i := range p.doubts {
		c := p.calls[i]
		if c.Begin >= p.known[at] {
			break // by their calls: it was not asked for yet
		}
		if !w.used.has(place) && c.Op.Revoke == nil && p.may(c.Op, at, trusting) {
			able = append(able, place)
		}
	}
	same := map[string]int{} // how many there are of a shape
	if len(able) >= manyGuesses && len(p.hints[at])+len(p.told[at]) == 0 {
		for _, place := range able {
			same[p.shapes[place]]++
		}
	}
	for _, place := range able {
		many := same[p.shapes[place]]
		if many < 0 {
			continue // one like it was tried
		}
		if many > 1 {
			same[p.shapes[place]] = -1
		}
		before := w.store.All()
		c := p.calls[p.doubts[place]]
		for _, told := range outcomes(c.Op, before) {
			after := *w.store // an operation does not change what it had
			var err error
			if c.Result, err = after.ApplyAs(c.Op, told); err != nil || after.Revision != at {
				continue
			}
			one := &world{store: &after, last: w.last, used: w.used, deviations: w.deviations}
			if many > 1 {
				one.store.Forget()
			} else {
				one.used = w.used.with(place)
			}
			one.note(before, c)
			next = append(next, one)
		}
	}
	return next
}

// outcomes returns answers that decide comparisons with values that nobody knows: none of them holds, or all do.
func outcomes(op mvcc.Op, state []mvcc.KV) []mvcc.Result {
	if op.Txn == nil || !slices.ContainsFunc(state, func(kv mvcc.KV) bool { return kv.Value == mvcc.UnknownValue }) {
		return []mvcc.Result{{}}
	}
	return []mvcc.Result{{}, holding(op)}
}

// holding is an answer of a transaction all of whose comparisons hold.
func holding(op mvcc.Op) (r mvcc.Result) {
	if op.Txn == nil {
		return r
	}
	r.Succeeded = true
	for _, inner := range op.Txn.Then {
		r.All = append(r.All, holding(inner))
	}
	return r
}

// shapeOf writes an operation without the values that it sets.
func shapeOf(op mvcc.Op) string {
	text, _ := json.Marshal(valueless(op)) // texts and numbers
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

// may reports quickly whether an operation can have made a revision of which something is known.
func (p *plan) may(op mvcc.Op, at int64, trusting bool) bool {
	for _, e := range p.told[at] {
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

// keysOf returns the keys that an operation can set.
func keysOf(op mvcc.Op) (keys []string) {
	if op.Put != nil && op.Put.Key != "" {
		return []string{op.Put.Key}
	}
	if op.Txn != nil {
		for _, inner := range slices.Concat(op.Txn.Then, op.Txn.Else) {
			keys = append(keys, keysOf(inner)...)
		}
	}
	return keys
}

// sets reports whether an operation can leave a key as it is.
func sets(op mvcc.Op, kv mvcc.KV) bool {
	switch {
	case op.Put != nil:
		return op.Put.Key == kv.Key && (op.Put.KeepValue || op.Put.Value == kv.Value)
	case op.Txn != nil:
		return slices.ContainsFunc(slices.Concat(op.Txn.Then, op.Txn.Else), func(op mvcc.Op) bool { return sets(op, kv) })
	}
	return false
}

// over reports whether a lease can have ended by a revision: somebody revoked it, or its time had run out.
func (p *plan) over(lease, at int64) bool {
	if out, ok := p.leases[lease]; ok && out < p.known[at] {
		return true
	}
	for _, i := range p.revokes[at] {
		if p.calls[i].Op.Revoke.ID == lease {
			return true
		}
	}
	return slices.ContainsFunc(p.doubts, func(i int) bool {
		c := p.calls[i]
		return c.Op.Revoke != nil && c.Op.Revoke.ID == lease && c.Begin < p.known[at]
	})
}
