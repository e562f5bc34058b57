package precondition

import (
	"encoding/json"

	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// RewrittenKey requires that the store has executed a transaction that modifies a key twice.
var RewrittenKey = excuse.DeclarePrecondition(rewrittenKeys, excuse.Rule{
	Name:     "rewritten-key",
	Checkers: []string{"log"},
	Event:    "a transaction without comparisons succeeds, although it modifies a key twice",
	Anomaly:  "a panic (variant range-failed-to-find-revision-pair)",
	Node:     "any",
	Period:   "from its answer on",
	Why:      "etcd's compaction at that revision deletes the key's new value, but leaves it in the index.",
})

func rewrittenKeys(l *excuse.Ledger) []excuse.Window {
	first := l.UntilSuccess([]excuse.Window{{Node: excuse.AnyNode}}, rewritesKey)[0].To
	if first == history.Never {
		return nil
	}
	return []excuse.Window{{Node: excuse.AnyNode, From: first, To: history.Never}}
}

func rewritesKey(c history.Call) bool {
	var op mvcc.Op
	if c.F() != "txn" || json.Unmarshal(c.Asked().Text(), &op) != nil || op.Txn == nil {
		return false
	}
	executed := mvcc.Op{Txn: &mvcc.Txn{Then: op.Txn.Then}}
	return len(op.Txn.If) == 0 && len(executed.Overlaps()) > 0
}
