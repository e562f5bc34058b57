package kvgen

import (
	"slices"

	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// The triggers of known bugs of etcd. Its list of bugs has the same names.
const (
	KeysOnlyWithLease     = "keys-only-with-lease"
	LimitWithoutSortOrder = "limit-without-sort-order"
	NegativeRevisionInTxn = "negative-revision-in-txn"
	RevisionInWritingTxn  = "revision-in-writing-txn" // of a range at the top level
	PutInOpenEndedDelete  = "put-in-open-ended-delete"
	PutBeforeNestedDelete = "put-before-nested-delete"
	KeyModifiedTwice      = "key-modified-twice" // by the branch that is taken; only [Source.Provoking] has it
)

// Triggers are all of them.
var Triggers = []string{
	KeysOnlyWithLease, LimitWithoutSortOrder, NegativeRevisionInTxn, RevisionInWritingTxn, PutInOpenEndedDelete,
	PutBeforeNestedDelete, KeyModifiedTwice,
}

func (s *Fields) avoids(trigger string) bool { return slices.Contains(s.Avoid, trigger) }

// LeaveOutTriggers changes a request just enough that it has none of the avoided triggers. Each of its fields remains
// in use in other combinations.
func (s *Fields) LeaveOutTriggers(op mvcc.Op) { s.leaveOut(op, 0, !op.ReadOnly()) }

func (s *Fields) leaveOut(op mvcc.Op, depth int, writes bool) {
	// Any key may get a lease at any time. So the first third of the keys get none, and keys-only ranges stay there.
	firstLeased := Name(s.Keys / 3)
	if p := op.Put; p != nil && s.avoids(KeysOnlyWithLease) && p.Key < firstLeased && !p.KeepLease {
		p.Lease = 0
	}
	if op.Txn != nil {
		for _, inner := range slices.Concat(op.Txn.Then, op.Txn.Else) {
			s.leaveOut(inner, depth+1, writes)
		}
	}
	q := op.Range
	if q == nil {
		return
	}

	if s.avoids(KeysOnlyWithLease) && q.KeysOnly && !q.CountOnly && q.Sort != mvcc.ByValue { // that sort reads leases
		if q.Key >= firstLeased {
			q.KeysOnly = false
		} else if q.End == openEnd || q.End > firstLeased {
			q.End = firstLeased
		}
	}
	filtered := q.MinMod|q.MaxMod|q.MinCreate|q.MaxCreate != 0
	if s.avoids(LimitWithoutSortOrder) && q.Limit > 0 && q.Sort != mvcc.ByKey && !filtered {
		q.DefaultOrder = false
	}
	negativeInTxn := depth > 0 && q.Revision < 0
	besideWrites := depth == 1 && writes
	if s.avoids(NegativeRevisionInTxn) && negativeInTxn || s.avoids(RevisionInWritingTxn) && besideWrites {
		q.Revision = 0
	}
}

// openEnd is the end of a span that has all keys from its first on.
const openEnd = "\x00"

// hasAvoidedOverlap reports whether a transaction modifies a key twice in a way that is an avoided trigger.
func (s *Fields) hasAvoidedOverlap(op mvcc.Op) bool {
	openEnded := func(op mvcc.Op) bool { return op.Delete != nil && op.Delete.End == openEnd }
	return slices.ContainsFunc(op.Overlaps(), func(o mvcc.Overlap) bool {
		if openEnded(o.Earlier) || openEnded(o.Later) {
			return s.avoids(PutInOpenEndedDelete)
		}
		return o.Siblings && o.Later.Delete != nil && s.avoids(PutBeforeNestedDelete)
	})
}

// rewrittenKey is the key that [KeyModifiedTwice] modifies. It follows all others, so that an open-ended delete spares
// those. No watch may cover it, because the model of watches allows one event for a key in each revision.
var rewrittenKey = All().End

// SpareRewrittenKey ends a watch before the key that [KeyModifiedTwice] modifies.
func SpareRewrittenKey(w *mvcc.Watch) {
	if w.End == openEnd {
		w.End = rewrittenKey
	}
}

// Provoking generates a request for a trigger, which a light load of random requests could miss. It returns false for
// one that they often have.
func (s *Source) Provoking(trigger string) (op mvcc.Op, ok bool) {
	txn := func(ops ...mvcc.Op) mvcc.Op { return mvcc.Op{Txn: &mvcc.Txn{Then: ops}} }
	key := s.Key()
	put := mvcc.Op{Put: &mvcc.Put{Key: key, Value: s.Unique}}
	switch trigger {
	case KeysOnlyWithLease:
		return mvcc.Op{Range: &mvcc.Range{Span: All(), KeysOnly: true}}, true
	case LimitWithoutSortOrder:
		return mvcc.Op{Range: &mvcc.Range{Span: All(), Limit: 1, Sort: mvcc.ByMod, DefaultOrder: true}}, true
	case NegativeRevisionInTxn:
		return txn(mvcc.Op{Range: &mvcc.Range{Key: key, Revision: -2}}), true
	case PutInOpenEndedDelete:
		return s.defused(txn(mvcc.Op{Delete: &mvcc.Delete{Key: key, End: openEnd}}, put)), true
	case PutBeforeNestedDelete:
		return s.defused(txn(txn(put), txn(mvcc.Op{Delete: &mvcc.Delete{Key: key}}))), true
	case KeyModifiedTwice:
		put.Put.Key = rewrittenKey
		return put, true
	}
	return op, false
}

// AfterRewrite returns the next request of the sequence that provokes [KeyModifiedTwice], given the last one and its
// revision: a transaction that deletes the key and puts it again, a compaction at that very revision, and a read.
func (s *Source) AfterRewrite(last mvcc.Op, revision int64) (next mvcc.Op, ok bool) {
	putsKey := func(op mvcc.Op) bool { return op.Put != nil && op.Put.Key == rewrittenKey }
	switch {
	case putsKey(last):
		return mvcc.Op{Txn: &mvcc.Txn{Then: []mvcc.Op{
			{Delete: &mvcc.Delete{Key: rewrittenKey, End: openEnd}}, {Put: &mvcc.Put{Key: rewrittenKey, Value: s.Unique}},
		}}}, true
	case last.Txn != nil && slices.ContainsFunc(last.Txn.Then, putsKey):
		return mvcc.Op{Compact: revision, Physical: true}, true
	case last.Physical:
		return mvcc.Op{Range: &mvcc.Range{Key: rewrittenKey}}, true
	}
	return next, false
}
