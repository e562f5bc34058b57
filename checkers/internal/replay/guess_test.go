package replay

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

func putOp(key, value string) mvcc.Op { return mvcc.Op{Put: &mvcc.Put{Key: key, Value: value}} }

func indeterminateAt(at time.Duration, op mvcc.Op) Call {
	return Call{Node: "n1", Begin: at, End: history.Never, Kind: history.Info, Op: op}
}

// readUntil returns a read of a key that ends at the given time.
func readUntil(end time.Duration, key string, revision int64, found ...mvcc.KV) Call {
	return Call{
		Node: "n1", Begin: end - 5, End: end, Kind: history.OK, Revision: revision,
		Op: mvcc.Op{Range: &mvcc.Range{Key: key}}, Result: mvcc.Result{KVs: found, Count: int64(len(found))},
	}
}

func ifValue(value string, then, otherwise []mvcc.Op) mvcc.Op {
	compare := mvcc.Compare{Key: "a", Field: mvcc.ByValue, Is: "=", Value: value}
	return mvcc.Op{Txn: &mvcc.Txn{If: []mvcc.Compare{compare}, Then: then, Else: otherwise}}
}

// afterForgetting returns a history in which one of many similar writes sets key a, so that the replay forgets its
// value. An indeterminate transaction must then have written key b.
func afterForgetting(txn mvcc.Op) (calls []Call) {
	for i := range 2 * manyGuesses {
		calls = append(calls, indeterminateAt(time.Duration(i), putOp("a", fmt.Sprint(i))))
	}
	return append(calls, readUntil(100, "b", 2), indeterminateAt(200, txn),
		readUntil(300, "b", 3, mvcc.KV{Key: "b", Value: "x", Create: 3, Mod: 3, Version: 1}))
}

func TestTooManyOutcomesAreUndecided(t *testing.T) {
	ops := []mvcc.Op{putOp("b", "x")}
	for i := range 64 {
		ops = append(ops, ifValue(fmt.Sprint(i), nil, nil))
	}
	r := replayOf(t, afterForgetting(ifValue("0", ops, nil)))
	require.Nil(t, r.Found)
	require.NotEmpty(t, r.Undecided)
}

func TestMixedComparisonsWithAForgottenValue(t *testing.T) {
	write := []mvcc.Op{putOp("b", "x")}
	for name, txn := range map[string]mvcc.Op{
		"only the outer one holds": ifValue("0", []mvcc.Op{ifValue("1", nil, write)}, nil),
		"only the inner one holds": ifValue("1", nil, []mvcc.Op{ifValue("0", write, nil)}),
	} {
		t.Run(name, func(t *testing.T) {
			r := replayOf(t, afterForgetting(txn))
			require.Nil(t, r.Found)
			require.Empty(t, r.Undecided)
		})
	}
}

// Calls whose intervals touch are concurrent.
func TestAChangeThatBeginsWhenItsRevisionIsShown(t *testing.T) {
	const shown = 100
	lease := &mvcc.Lease{ID: 7, TTL: 60}
	for name, c := range map[string]struct {
		change mvcc.Op
		others []Call
	}{
		"put": {putOp("a", "x"), []Call{
			readUntil(shown, "a", 2, mvcc.KV{Key: "a", Value: "x", Create: 2, Mod: 2, Version: 1}),
		}},
		"revoke": {mvcc.Op{Revoke: lease}, []Call{
			{Node: "n1", Begin: 1, End: 2, Kind: history.OK, Revision: 1, Op: mvcc.Op{Grant: lease},
				Result: mvcc.Result{TTL: 60}},
			{Node: "n1", Begin: 3, End: 4, Kind: history.OK, Revision: 2, Op: mvcc.Op{Put: &mvcc.Put{Key: "a", Lease: 7}}},
			readUntil(shown, "a", 3),
		}},
	} {
		t.Run(name, func(t *testing.T) {
			require.Nil(t, replayOf(t, append(c.others, indeterminateAt(shown-1, c.change))).Found)
			require.Nil(t, replayOf(t, append(c.others, indeterminateAt(shown, c.change))).Found)
			require.NotNil(t, replayOf(t, append(c.others, indeterminateAt(shown+1, c.change))).Found)
		})
	}
}
