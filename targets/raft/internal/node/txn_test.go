package node

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// A transaction's steps are applied atomically and in order.
func TestTransactions(t *testing.T) {
	s := newStore()
	for i, c := range []struct{ txn, want string }{
		{`[["r",1,null],["append",1,7],["r",1,null],["append",1,8]]`, `[["r",1,null],["append",1,7],["r",1,[7]],["append",1,8]]`},
		{`[["r",1,null],["w",2,7],["r",2,null]]`, `[["r",1,[7,8]],["w",2,7],["r",2,7]]`},
		{`[["w",2,9],["r",3,null],["r",2,null]]`, `[["w",2,9],["r",3,null],["r",2,9]]`},
		{`[]`, `[]`},
	} {
		out, _ := s.apply(uint64(i+1), command{Op: opTxn, Value: c.txn, Session: 1, Serial: uint64(i + 1)}, false)
		require.True(t, out.Done)
		require.Equal(t, c.want, *out.Value)
	}
	require.Equal(t, map[string]string{"1": "[7,8]", "2": "9"}, s.Values)
	before := s.Hash
	require.Equal(t, `[["w",2,1]]`, *s.guess(command{Op: opTxn, Value: `[["w",2,1]]`}).Value)
	require.Equal(t, before, s.Hash, "a guess changes nothing")
	for _, text := range []string{`7`, `[["r",1]]`, `[["x",1,2]]`, `[[1,1,2]]`} {
		_, err := parseTxn(text)
		require.Error(t, err, text)
	}
}
