package workloads

import (
	"context"
	"encoding/json"
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
)

// says is a system that gives the same answer to every transaction.
type says struct {
	text string
	err  error
}

func (s says) Transact(context.Context, string) (string, history.Stamp, error) {
	return s.text, history.Stamp{Revision: 7}, s.err
}
func (says) Close() error { return nil }

// Keys are retired and written values are unique. A register transaction reads each key before writing it, and writes
// it only once.
func TestTransactions(t *testing.T) {
	lists, err := NewAppend(2, 10)
	require.NoError(t, err)
	registers, err := NewWR(2)
	require.NoError(t, err)
	for _, w := range []workload.Workload{lists, registers} {
		_, calls := played(t, w, 4000)
		keys, values := map[int]bool{}, map[string]bool{}
		for _, call := range calls {
			var ops []micro
			require.NoError(t, json.Unmarshal(call.Value, &ops))
			touched := map[int]string{}
			for _, m := range ops {
				keys[m.key] = true
				if m.f != readOp {
					require.False(t, values[string(m.value)], "values are unique")
					values[string(m.value)] = true
				}
				if m.f == "w" {
					require.Equal(t, readOp, touched[m.key])
				}
				touched[m.key] = m.f
			}
		}
		require.Greater(t, len(keys), 50, "keys are retired")
		_, err := w.Invoke(t.Context(), noKV{}, workload.Call{})
		require.ErrorIs(t, err, target.ErrNotApplied)
	}
	_, err = NewAppend(0, 1)
	require.Error(t, err)
	_, err = NewWR(0)
	require.Error(t, err)
}

// On a store without such transactions, they are emulated by a snapshot read and a conditional write.
func TestTransactionsOfAStore(t *testing.T) {
	c := &memory{mvcc.Store{Revision: 1}}
	lists, err := NewAppend(2, 10)
	require.NoError(t, err)
	registers, err := NewWR(2)
	require.NoError(t, err)
	for _, one := range []struct {
		w         workload.Workload
		txn, want string
	}{
		{lists, `[["append",3,7],["r",3,null],["r",4,null],["append",3,8]]`, `[["append",3,7],["r",3,[7]],["r",4,[]],["append",3,8]]`},
		{lists, `[["r",4,null],["r",3,null]]`, `[["r",4,[]],["r",3,[7,8]]]`},
		{registers, `[["r",3,null],["w",3,7],["r",3,null],["r",4,null]]`, `[["r",3,null],["w",3,7],["r",3,7],["r",4,null]]`},
		{registers, `[["r",3,null]]`, `[["r",3,7]]`},
	} {
		answer, err := one.w.Invoke(t.Context(), c, workload.Call{F: transaction, Value: json.RawMessage(one.txn)})
		require.NoError(t, err)
		require.JSONEq(t, one.want, string(answer.Value))
	}
	_, err = c.Apply(mvcc.Op{Put: &mvcc.Put{Key: "list-4", Value: "1 <b>"}})
	require.NoError(t, err)
	answer, err := lists.Invoke(t.Context(), c, workload.Call{F: transaction, Value: json.RawMessage(`[["r",4,null]]`)})
	require.NoError(t, err)
	require.JSONEq(t, `[["r",4,[1,"<b>"]]]`, string(answer.Value))
}

// An answer is recorded if it matches the requested transaction. Otherwise the call is indeterminate.
func TestTransactionsOfTheSystem(t *testing.T) {
	w, err := NewAppend(4, 48)
	require.NoError(t, err)
	call := workload.Call{F: transaction, Value: json.RawMessage(`[["append",3,7],["r",4,null]]`)}
	answer, err := w.Invoke(t.Context(), says{`[["append", 3, 7], ["r", 4, [1, 2]]]`, nil}, call)
	require.NoError(t, err)
	require.JSONEq(t, `[["append",3,7],["r",4,[1,2]]]`, string(answer.Value))
	require.Equal(t, uint64(7), answer.Stamp.Revision)
	for text, want := range map[string]string{
		`[["append",3,7]]`:               "another transaction",
		`[["append",3,8],["r",4,[1,2]]]`: "another transaction",
		`{"x`:                            "the answer to a transaction",
	} {
		_, err := w.Invoke(t.Context(), says{text, nil}, call)
		require.ErrorContains(t, err, want)
		require.NotErrorIs(t, err, target.ErrNotApplied, "it may have been made")
	}
	lost := errors.New("lost")
	_, err = w.Invoke(t.Context(), says{"", lost}, call)
	require.ErrorIs(t, err, lost)
}
