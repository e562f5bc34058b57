package replay

import (
	"maps"
	"slices"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// rightAnswers is a set of the variants of known wrong answers. It has those for which a request was answered rightly,
// although a server with that bug would have answered it wrongly.
type rightAnswers map[string]bool

// addRange notes an answer to a range that equals the expected one.
func (right rightAnswers) addRange(op mvcc.Op, got, want mvcc.Result) {
	q := op.Range
	if q == nil {
		return
	}
	leased := func(kv mvcc.KV) bool { return kv.Lease != 0 }
	if q.KeysOnly && q.Sort != mvcc.ByValue && slices.ContainsFunc(got.KVs, leased) { // that sort reads whole keys
		right[keysOnlyWithoutLease] = true
	}
	if limitMayPrecedeSort(q, want) && !limitedBeforeSorting(op, got, want) {
		right[limitBeforeSort] = true
	}
}

// addRequests notes the answers that are right in any state, and returns the sorted set.
func (right rightAnswers) addRequests(calls []call) []string {
	compacted := history.Never // before that, the revision -1 is not refused
	for _, c := range calls {
		switch {
		case c.Kind == history.OK && c.Op.Compact > 0:
			compacted = min(compacted, c.End)
		case c.Kind == history.OK && c.Op.Txn != nil && c.Begin > compacted && !c.serializable():
			eachExecuted(*c.Op, *c.Result, func(op mvcc.Op, _ mvcc.Result) {
				if op.Range != nil && op.Range.Revision < 0 {
					right[negativeRevisionRefused] = true
				}
			})
		case c.refused(mvcc.DuplicateKey):
			var variants []string
			for _, o := range c.Op.Overlaps() {
				variants = append(variants, overlapVariant(o))
			}
			if only := slices.Compact(variants); len(only) == 1 && only[0] != "" {
				right[only[0]] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(right))
}
