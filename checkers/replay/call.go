package replay

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// Call is one client operation on the store.
type Call struct {
	Index      int // of its invocation
	Process    int
	Node       string
	Begin, End time.Duration // End is [history.Never] if the call is indeterminate
	Kind       history.Kind
	Op         mvcc.Op
	Result     mvcc.Result
	Revision   int64 // the store's revision in the answer, or 0
	Err        string

	reached *mvcc.Txn // see [Call.attempted]
}

// callsOf decodes the calls of a history.
func callsOf(h *history.History) (calls []Call, err error) {
	n := 0
	for range h.Calls() {
		n++
	}
	calls = slices.Grow(calls, n)
	for c := range h.Calls() {
		one := Call{
			Index: c.Index(), Node: c.Node(), Begin: c.Begin(), End: c.End(), Kind: c.Kind(),
			Revision: int64(c.Stamp().Revision), Process: h.Event(c.Index()).Process,
		}
		if one.Kind == history.Fail {
			one.Err = c.Err()
		}
		if err := json.Unmarshal(c.Asked().Text(), &one.Op); err != nil {
			return nil, fmt.Errorf("event %d: the request of %s: %w", c.Index(), c.F(), err)
		}
		if one.Kind == history.OK {
			if err := json.Unmarshal(c.Answer().Text(), &one.Result); err != nil {
				return nil, fmt.Errorf("event %d: the answer to %s: %w", c.Index(), c.F(), err)
			}
		}
		if grant := one.Op.Grant; grant != nil && grant.ID == 0 {
			grant.ID = one.Result.Lease
		}
		calls = append(calls, one)
	}
	return calls, nil
}

// ordered reports whether a call's answer has a place in the order of revisions.
func (c Call) ordered() bool {
	return c.Kind == history.OK && c.Revision > 0 &&
		(c.Op.Put != nil || c.Op.Delete != nil || c.Op.Txn != nil || c.Op.Range != nil || c.Op.Revoke != nil ||
			c.Op.Grant != nil || c.Op.Compact > 0)
}

// serializable reports whether a call asked only for the local state of one member.
func (c Call) serializable() bool { return c.Op.Serializable() }

// refusedAsFuture reports whether a range was refused for a future revision. If another member had reached that
// revision earlier, the refusal was stale.
func (c Call) refusedAsFuture() bool {
	return c.Kind == history.Fail && c.Err == history.FutureRevision && c.Op.Range != nil && c.Op.Range.Revision > 0
}

// readRevision returns the revision that a call read.
func (c Call) readRevision() int64 {
	if c.Op.Range != nil && c.Op.Range.Revision > 0 {
		return c.Op.Range.Revision
	}
	return c.Revision
}

// pastReads turns each range of a past revision that a transaction executed into a separate call. That call takes
// effect in the state just before the transaction.
func pastReads(calls []Call) (reads []Call) {
	for _, c := range calls {
		if c.Op.Txn == nil || !c.ordered() {
			continue
		}
		eachExecuted(c.Op, c.Result, func(op mvcc.Op, r mvcc.Result) {
			if op.Range == nil || op.Range.Revision <= 0 {
				return
			}
			read, q := c, *op.Range
			q.Serializable = c.serializable()
			read.Op, read.Result = (mvcc.Op{Range: &q}), r
			if c.Op.Changes(c.Result) {
				read.Revision--
			}
			reads = append(reads, read)
		})
	}
	return reads
}
