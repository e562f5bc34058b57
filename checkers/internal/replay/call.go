package replay

import (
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
}

// call is a [Call] in a third of the space. Calls share equal requests and results, so neither may be changed in place.
// Neither is nil.
type call struct {
	Index      int
	Process    int32
	Kind       history.Kind
	Node       string
	Begin, End time.Duration
	Op         *mvcc.Op
	Result     *mvcc.Result
	Revision   int64
	Err        string

	reached *mvcc.Txn // see [call.attempted]
}

// noResult is the result of a call without an answer.
var noResult = &mvcc.Result{}

// noCall stands for the cause of a change that another workload made, or that is not known.
var noCall = &call{Index: -1, Op: &mvcc.Op{}, Result: noResult}

func (c call) expanded() Call {
	return Call{
		Index: c.Index, Process: int(c.Process), Node: c.Node, Begin: c.Begin, End: c.End, Kind: c.Kind,
		Op: *c.Op, Result: *c.Result, Revision: c.Revision, Err: c.Err,
	}
}

// proof returns calls in the form that a [Finding] has.
func proof(calls ...call) []Call {
	all := make([]Call, len(calls))
	for i, c := range calls {
		all[i] = c.expanded()
	}
	return all
}

// changes reports whether a call's answer says that it changed the store.
func (c call) changes() bool { return c.Op.Changes(*c.Result) }

// ordered reports whether a call's answer has a place in the order of revisions.
func (c call) ordered() bool {
	return c.Kind == history.OK && c.Revision > 0 &&
		(c.Op.Put != nil || c.Op.Delete != nil || c.Op.Txn != nil || c.Op.Range != nil || c.Op.Revoke != nil ||
			c.Op.Grant != nil || c.Op.Compact > 0)
}

// serializable reports whether a call asked only for the local state of one member.
func (c call) serializable() bool { return c.Op.Serializable() }

// refusedAsFuture reports whether a range was refused for a future revision. If another member had reached that
// revision earlier, the refusal was stale.
func (c call) refusedAsFuture() bool {
	return c.Kind == history.Fail && c.Err == history.FutureRevision && c.Op.Range != nil && c.Op.Range.Revision > 0
}

// readRevision returns the revision that a call read.
func (c call) readRevision() int64 {
	if c.Op.Range != nil && c.Op.Range.Revision > 0 {
		return c.Op.Range.Revision
	}
	return c.Revision
}

// pastReads turns each range of a past revision that a transaction executed into a separate call. That call takes
// effect in the state just before the transaction.
func pastReads(calls []call) (reads []call) {
	for _, c := range calls {
		if c.Op.Txn == nil || !c.ordered() {
			continue
		}
		eachExecuted(*c.Op, *c.Result, func(op mvcc.Op, r mvcc.Result) {
			if op.Range == nil || op.Range.Revision <= 0 {
				return
			}
			read, q := c, *op.Range
			q.Serializable = c.serializable()
			read.Op, read.Result = &mvcc.Op{Range: &q}, new(r)
			if c.changes() {
				read.Revision--
			}
			reads = append(reads, read)
		})
	}
	return reads
}
