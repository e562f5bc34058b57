package replay

import (
	"fmt"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// A deviation is a known etcd bug that makes some range answers wrong in a predictable way. An answer that matches the
// bug exactly does not rule out a world, so the rest of the history is still checked.

// compare describes how an answer differs from the expected one, or returns "". Deviations are recorded in the world.
func (w *world) compare(c call, want mvcc.Result) string {
	if want.Differs(*c.Op, *c.Result) == "" {
		return ""
	}
	met := w.deviations
	repaired := mapRanges(*c.Op, *c.Result, want, func(op mvcc.Op, got, want mvcc.Result) mvcc.Result {
		why := want.Differs(op, got)
		if why == "" {
			return got
		}
		note := func(variant, format string) {
			met = met.counting(&Finding{
				Variant: variant, Passed: true, Mild: true, Calls: proof(c),
				Why: fmt.Sprintf(format, c.Node, op, seconds(c.End), why),
			})
		}
		got = withLeases(*op.Range, got, want)
		if want.Differs(op, got) == "" {
			note(keysOnlyWithoutLease, "%s omitted a key's lease from the keys-only answer to \"%s\" at %s: %s")
			return got
		}
		if limitedBeforeSorting(op, got, want) {
			note(limitBeforeSort, "%s applied the limit before sorting in its answer to \"%s\" at %s: %s")
			return want
		}
		return got
	})
	if why := want.Differs(*c.Op, repaired); why != "" {
		return why
	}
	w.deviations = met
	return ""
}

// mapRanges applies f to the answer of each range in an operation, as long as the answer took the expected branches. It
// skips a transaction's ranges of past revisions: see [pastReads].
func mapRanges(op mvcc.Op, got, want mvcc.Result, f func(op mvcc.Op, got, want mvcc.Result) mvcc.Result) mvcc.Result {
	if op.Range != nil {
		return f(op, got, want)
	}
	if op.Txn == nil || got.Succeeded != want.Succeeded || len(got.All) != len(want.All) {
		return got
	}
	got.All = slices.Clone(got.All)
	for i, inner := range branch(op.Txn, want) {
		if inner.Range == nil || inner.Range.Revision <= 0 {
			got.All[i] = mapRanges(inner, got.All[i], want.All[i], f)
		}
	}
	return got
}

// withLeases returns an answer in which the keys of a keys-only range have their leases in place of 0.
func withLeases(q mvcc.Range, got, want mvcc.Result) mvcc.Result {
	if !q.KeysOnly {
		return got
	}
	got.KVs = slices.Clone(got.KVs)
	for i, kv := range got.KVs {
		j := slices.IndexFunc(want.Unlimited(), func(one mvcc.KV) bool { return one.Key == kv.Key })
		if j >= 0 && kv.Lease == 0 {
			got.KVs[i].Lease = want.Unlimited()[j].Lease
		}
	}
	return got
}

// limitedBeforeSorting reports whether an answer would be correct if the span had only its first limit+1 keys. etcd
// reads no more than these if a range has a sort target, but neither a direction nor bounds on revisions.
func limitedBeforeSorting(op mvcc.Op, got, want mvcc.Result) bool {
	q := op.Range
	if !limitMayPrecedeSort(q, want) {
		return false
	}
	byKey := slices.SortedFunc(slices.Values(want.Unlimited()), func(a, b mvcc.KV) int {
		return strings.Compare(a.Key, b.Key)
	})
	early, err := mvcc.Holding(firstRevision, byKey[:q.Limit+1]).Apply(op)
	early.Count = want.Count
	return err == nil && early.Differs(op, got) == ""
}

func limitMayPrecedeSort(q *mvcc.Range, want mvcc.Result) bool {
	return q.DefaultOrder && !q.Descending && !bounded(q) && want.More
}

// bounded reports whether a range filters keys by their revisions.
func bounded(q *mvcc.Range) bool { return q.MinMod|q.MaxMod|q.MinCreate|q.MaxCreate != 0 }
