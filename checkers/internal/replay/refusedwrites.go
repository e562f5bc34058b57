package replay

import (
	"fmt"
	"slices"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// appliedRefusal looks for an answer or event with a value that only a failed call tried to write. It reports the
// earliest such call.
func appliedRefusal(calls []call) (first *Finding) {
	type write struct{ key, value string }
	failed := map[write]*call{}
	eachPut := func(fail bool, visit func(write, *call)) {
		for i := range calls {
			if c := &calls[i]; (c.Kind == history.Fail) == fail {
				for op := range leaves(*c.Op) {
					if op.Put != nil && op.Put.Value != "" {
						visit(write{op.Put.Key, op.Put.Value}, c)
					}
				}
			}
		}
	}
	eachPut(true, func(w write, c *call) { failed[w] = c })
	if len(failed) == 0 {
		return nil
	}
	eachPut(false, func(w write, _ *call) { delete(failed, w) })
	for _, c := range calls {
		eachKV(*c.Result, func(kv mvcc.KV) {
			by := failed[write{kv.Key, kv.Value}]
			if by == nil || first != nil && (by.Begin > first.Calls[0].Begin ||
				by.Begin == first.Calls[0].Begin && c.End >= first.Calls[1].End) {
				return
			}
			first = &Finding{Variant: refusedWriteApplied, Calls: proof(*by, c), Why: fmt.Sprintf(
				"%s, but one of its puts took effect: %s showed %s to \"%s\"", answered(*by), c.Node, kv, c.Op)}
			if by.Op.Txn != nil && by.refused(history.Compacted, history.FutureRevision) && c.Node != by.Node {
				first.Variant = refusedTxnApplied
			}
		})
	}
	return first
}

// eachKV visits the keys of an answer, and those of its events.
func eachKV(r mvcc.Result, visit func(mvcc.KV)) {
	for _, kv := range r.KVs {
		visit(kv)
	}
	for _, inner := range r.All {
		eachKV(inner, visit)
	}
	if r.Watched == nil {
		return
	}
	for _, b := range r.Watched.Batches {
		for _, e := range b.Events {
			visit(e.KV)
		}
	}
}

// explainedBy puts the finding about a refused call that took effect at the front, and drops the findings that may be
// its consequences.
func (all findings) explainedBy(applied *Finding) findings {
	if applied == nil {
		return all
	}
	return findings{applied}.with(slices.DeleteFunc(slices.Clone(all), func(f *Finding) bool {
		return len(f.Calls) == 0 || f.Calls[len(f.Calls)-1].End >= applied.Calls[0].Begin
	})...)
}
