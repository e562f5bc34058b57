package mvcc

import (
	"errors"
	"fmt"
	"slices"
)

// Store is a model of a store at one revision. The zero Store is empty, at revision 0; etcd begins at 1.
type Store struct {
	Revision int64
	kvs      *tree
}

// Clone returns a copy.
func (s *Store) Clone() *Store { return &Store{s.Revision, s.kvs} }

// Get returns a key, if it exists.
func (s *Store) Get(key string) (KV, bool) { return s.kvs.get(key) }

// All returns all keys, sorted.
func (s *Store) All() []KV { return s.span(Prefix("")) }

// Leased returns the keys that are attached to any lease, sorted.
func (s *Store) Leased() []KV { return s.kvs.appendLeased(nil) }

// DifferentKeys returns the keys that are not the same in both stores, sorted. Its cost depends on their number, and
// hardly on the size of the stores.
func (s *Store) DifferentKeys(other *Store) []string { return appendDifferent(nil, s.kvs, other.kvs) }

// fewKeys is how many keys of a span are collected on the stack.
const fewKeys = 32

func (s *Store) span(of Span) []KV {
	return append([]KV(nil), s.kvs.appendSpan(make([]KV, 0, fewKeys), of)...)
}

func (s *Store) set(kv KV) { s.kvs = s.kvs.with(leaf(kv)) }

// ErrNoKey says that a put should keep the value or lease of a key that does not exist.
var ErrNoKey = errors.New("the key is not there")

// Apply executes an operation on keys, and returns its result. If it changes anything, the store advances to the next
// revision. An operation that fails changes nothing.
func (s *Store) Apply(op Op) (Result, error) { return s.ApplyAs(op, Result{}) }

// ApplyAs is like Apply for an operation with a recorded result. If a comparison depends on an [UnknownValue], that
// result decides whether it held.
func (s *Store) ApplyAs(op Op, reported Result) (Result, error) {
	next := s.Revision + 1
	before := s.kvs
	path, err := s.choose(op, reported)
	if err != nil {
		return Result{}, err
	}
	changed := false
	r, err := s.do(op, next, &path, &changed)
	if err != nil {
		s.kvs = before
		return Result{}, err
	}
	if changed {
		s.Revision = next
	}
	return r, nil
}

// choose evaluates the comparisons of an operation and its nested transactions, all against the state before it.
func (s *Store) choose(op Op, reported Result) (path []bool, err error) {
	if op.Txn == nil {
		return nil, nil
	}
	holds, known := true, true
	for _, c := range op.Txn.If {
		one, sure, err := s.holds(c)
		if err != nil {
			return nil, err
		}
		known = known && sure
		if sure {
			holds = holds && one
		}
	}
	if holds && !known {
		holds = reported.Succeeded
	}
	path = append(path, holds)
	for i, inner := range op.Txn.branch(holds) {
		var answer Result
		if i < len(reported.All) {
			answer = reported.All[i]
		}
		more, err := s.choose(inner, answer)
		if err != nil {
			return nil, err
		}
		path = append(path, more...)
	}
	return path, nil
}

func (t Txn) branch(holds bool) []Op {
	if holds {
		return t.Then
	}
	return t.Else
}

// holds evaluates a comparison. The result is not sure if it depends on an [UnknownValue].
func (s *Store) holds(c Compare) (holds, sure bool, err error) {
	all := s.kvs.appendSpan(make([]KV, 0, fewKeys), c.Span)
	if len(all) == 0 {
		if c.Field == ByValue {
			return false, true, nil // there is no value
		}
		all = append(all, KV{})
	}
	sure = true
	for _, kv := range all {
		if c.Field == ByValue && kv.Value == UnknownValue {
			sure = false
			continue
		}
		result := compareBy(c.Field, kv, KV{
			Value: c.Value, Version: c.Number, Create: c.Number, Mod: c.Number, Lease: c.Number,
		})
		switch c.Is {
		case "=":
			holds = result == 0
		case "!":
			holds = result != 0
		case "<":
			holds = result < 0
		case ">":
			holds = result > 0
		default:
			return false, true, fmt.Errorf("%q is not a comparison", c.Is)
		}
		if !holds {
			return false, true, nil
		}
	}
	return true, sure, nil
}

// Forget replaces the values that were set at the newest revision with [UnknownValue].
func (s *Store) Forget() {
	for _, kv := range s.All() {
		if kv.Mod == s.Revision {
			kv.Value = UnknownValue
			s.set(kv)
		}
	}
}

// do executes an operation at a revision.
func (s *Store) do(op Op, at int64, path *[]bool, changed *bool) (r Result, err error) {
	switch {
	case op.Put != nil:
		if r, err = s.put(*op.Put, at); err == nil {
			*changed = true
		}
	case op.Delete != nil:
		deleted := s.span(op.Delete.Span)
		r.Count = int64(len(deleted))
		if op.Delete.Prev {
			r.KVs = deleted
		}
		for _, kv := range deleted {
			s.kvs = s.kvs.without(kv.Key)
		}
		*changed = *changed || r.Count > 0
	case op.Range != nil:
		r = s.read(*op.Range)
	case op.Txn != nil:
		r.Succeeded = (*path)[0]
		*path = (*path)[1:]
		ops := op.Txn.branch(r.Succeeded)
		r.All = slices.Grow(r.All, len(ops))
		for _, inner := range ops {
			one, err := s.do(inner, at, path, changed)
			if err != nil {
				return r, err
			}
			r.All = append(r.All, one)
		}
	default:
		return r, fmt.Errorf("%s is not an operation on keys", op)
	}
	return r, err
}

func (s *Store) put(p Put, at int64) (r Result, err error) {
	old, there := s.Get(p.Key)
	kv := KV{Key: p.Key, Value: p.Value, Create: at, Mod: at, Version: 1, Lease: p.Lease}
	if there {
		kv.Create, kv.Version = old.Create, old.Version+1
		if p.KeepValue {
			kv.Value = old.Value
		}
		if p.KeepLease {
			kv.Lease = old.Lease
		}
		if p.Prev {
			r.KVs = KVs{old}
		}
		s.set(kv)
		return r, nil
	}
	if p.KeepValue || p.KeepLease {
		return r, ErrNoKey
	}
	s.set(kv)
	return r, nil
}

// read reads the current state, and ignores the requested revision.
func (s *Store) read(q Range) (r Result) {
	all := s.kvs.appendSpan(make([]KV, 0, fewKeys), q.Span)
	r.Count = int64(len(all))
	if q.CountOnly {
		return r
	}
	r.KVs = append(r.KVs, slices.DeleteFunc(all, q.filters)...)
	if q.Descending || q.Sort != "" && q.Sort != ByKey { // a span is sorted by key
		slices.SortStableFunc(r.KVs, func(a, b KV) int {
			if q.Descending {
				return compareBy(q.Sort, b, a)
			}
			return compareBy(q.Sort, a, b)
		})
	}
	r.whole = r.KVs
	if q.KeysOnly {
		r.KVs = slices.Clone(r.KVs)
		for i := range r.KVs {
			r.KVs[i].Value = ""
		}
	}
	if q.Limit > 0 && int64(len(r.KVs)) > q.Limit {
		r.KVs, r.More = r.KVs[:q.Limit], true
	}
	return r
}

// filters reports whether a range leaves out a key for its revisions.
func (q Range) filters(kv KV) bool {
	return kv.Mod < q.MinMod || q.MaxMod != 0 && kv.Mod > q.MaxMod ||
		kv.Create < q.MinCreate || q.MaxCreate != 0 && kv.Create > q.MaxCreate
}

// Unlimited returns the keys that the model read for this answer, with their values and regardless of the limit.
func (want Result) Unlimited() KVs { return want.whole }

// Under returns the keys that are attached to a lease.
func (s *Store) Under(lease int64) (keys []string) {
	among := s.Leased
	if lease == 0 {
		among = s.All
	}
	for _, kv := range among() {
		if kv.Lease == lease {
			keys = append(keys, kv.Key)
		}
	}
	return keys
}

// End ends a lease and deletes its keys. If it had any, the store advances to the next revision and End reports true.
func (s *Store) End(lease int64) bool {
	keys := s.Under(lease)
	if lease == 0 || len(keys) == 0 {
		return false
	}
	for _, key := range keys {
		s.kvs = s.kvs.without(key)
	}
	s.Revision++
	return true
}

// Differs describes how got differs from the correct result of an operation, or returns "" if it does not. Keys that
// are equal in the sort field may come in any order, and a limit may leave out any of them. A transaction's reads of
// past revisions are not compared, because a [Store] has no past.
func (want Result) Differs(op Op, got Result) string {
	switch {
	case op.Txn != nil:
		switch {
		case got.Succeeded && !want.Succeeded:
			return "it says that its comparisons held, but they did not"
		case want.Succeeded && !got.Succeeded:
			return "it says that its comparisons failed, but they held"
		}
		ops := op.Txn.branch(want.Succeeded)
		if len(got.All) != len(ops) {
			return fmt.Sprintf("it has %d answers to %d operations", len(got.All), len(ops))
		}
		for i, inner := range ops {
			if inner.Range != nil && inner.Range.Revision > 0 {
				continue
			}
			if text := want.All[i].Differs(inner, got.All[i]); text != "" {
				return inner.String() + ": " + text
			}
		}
		return ""
	case got.Count != want.Count:
		return fmt.Sprintf("it counts %d keys, but there were %d", got.Count, want.Count)
	case got.More && !want.More:
		return "it says that there are more keys, but there were none"
	case want.More && !got.More:
		return "it says that these are all keys, but there were more"
	case op.Range != nil && op.Range.Sort != "" && op.Range.Sort != ByKey:
		return want.differsSorted(*op.Range, got)
	}
	for i := range max(len(got.KVs), len(want.KVs)) {
		switch {
		case i >= len(got.KVs):
			return fmt.Sprintf("it lacks %s", want.KVs[i])
		case i >= len(want.KVs):
			return fmt.Sprintf("it has %s, which did not exist", got.KVs[i])
		case !want.KVs[i].Is(got.KVs[i]):
			return difference(got.KVs[i], want.KVs[i])
		}
	}
	return ""
}

// difference describes how two keys differ.
func difference(got, want KV) string {
	got = got.FilledFrom(want)
	switch {
	case got.Key != want.Key:
		return fmt.Sprintf("it has %s instead of %s", got, want)
	case got.Value != want.Value || got.Mod != want.Mod:
		return fmt.Sprintf("it has %s, but the store held %s", got, want)
	}
	return fmt.Sprintf(
		"it reports %s with create revision %d, version %d and lease %d, instead of %d, %d and %d",
		got.Key, got.Create, got.Version, got.Lease, want.Create, want.Version, want.Lease)
}

func (want Result) differsSorted(q Range, got Result) string {
	if len(got.KVs) != len(want.KVs) {
		return fmt.Sprintf("it has %d keys instead of %d", len(got.KVs), len(want.KVs))
	}
	seen := map[string]bool{}
	orderKnown := q.Sort != ByValue || !slices.ContainsFunc(want.whole, func(w KV) bool { return w.Value == UnknownValue })
	for i, kv := range got.KVs {
		j := slices.IndexFunc(want.whole, func(w KV) bool { return w.Key == kv.Key })
		if j < 0 {
			return fmt.Sprintf("it has %s, which did not exist", kv)
		}
		held := want.whole[j]
		if orderKnown && compareBy(q.Sort, held, want.whole[i]) != 0 {
			return fmt.Sprintf("it has %s instead of %s, when sorted by %s", kv, want.KVs[i], q.Sort)
		}
		if q.KeysOnly {
			held.Value = ""
		}
		if !held.Is(kv) {
			return difference(kv, held)
		}
		if seen[kv.Key] {
			return "it has " + kv.Key + " twice"
		}
		seen[kv.Key] = true
	}
	return ""
}

// Holding returns a store that has the given keys at a revision.
func Holding(revision int64, kvs []KV) *Store {
	s := &Store{Revision: revision}
	for _, kv := range kvs {
		s.set(kv)
	}
	return s
}
