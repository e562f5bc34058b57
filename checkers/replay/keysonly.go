package replay

import (
	"fmt"
	"slices"

	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// compare says what is wrong with an answer, given the right one. etcd 3.7 omits the leases of keys from a keys-only
// range (etcd#22209). If nothing else is wrong, the world records that and lives on, so that the rest of the history is
// still checked.
func (w *world) compare(c Call, want mvcc.Result) string {
	why := want.Differs(c.Op, c.Result)
	if why == "" {
		return ""
	}
	if why := want.Differs(c.Op, w.withLeases(c.Op, c.Result, want)); why != "" {
		return why
	}
	if w.keysOnly == nil {
		w.keysOnly = &Finding{Calls: []Call{c}, Why: fmt.Sprintf("%s omitted a key's lease from the keys-only answer to "+
			"\"%s\" at %s (etcd#22209): %s", c.Node, c.Op, seconds(c.End), why)}
	}
	return ""
}

// withLeases returns an answer in which the keys of keys-only ranges have their leases in place of 0.
func (w *world) withLeases(op mvcc.Op, got, want mvcc.Result) mvcc.Result {
	switch {
	case op.Txn != nil && got.Succeeded == want.Succeeded && len(got.All) == len(want.All):
		got.All = slices.Clone(got.All)
		for i, inner := range branch(op.Txn, want) {
			got.All[i] = w.withLeases(inner, got.All[i], want.All[i])
		}
	case op.Range != nil && op.Range.KeysOnly:
		got.KVs = slices.Clone(got.KVs)
		for i, kv := range got.KVs {
			right, _ := w.store.Get(kv.Key) // a limit may have left another of equal keys out of want
			if j := slices.IndexFunc(want.KVs, func(one mvcc.KV) bool { return one.Key == kv.Key }); j >= 0 {
				right = want.KVs[j]
			}
			if kv.Lease == 0 {
				got.KVs[i].Lease = right.Lease
			}
		}
	}
	return got
}
