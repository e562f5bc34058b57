package workloads

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness"
)

func TestSet(t *testing.T) {
	s, err := NewSet(100)
	require.NoError(t, err)
	played(t, s, 2000)
	_, err = s.Invoke(t.Context(), noKV{}, harness.Call{})
	require.ErrorIs(t, err, harness.ErrNotApplied)
	_, err = NewSet(0)
	require.Error(t, err)
}

// On a system with native list transactions, the set workload uses those.
func TestSetOfASystemsLists(t *testing.T) {
	s, err := NewSet(100)
	require.NoError(t, err)
	for _, c := range []struct {
		call harness.Call
		says string
		want string
	}{
		{harness.Call{F: add, Key: "set-3", Value: json.RawMessage("7")}, `[["append",3,7]]`, "7"},
		{harness.Call{F: read, Key: "set-3"}, `[["r",3,[7,8]]]`, "[7,8]"},
		{harness.Call{F: read, Key: "set-3"}, `[["r",3,null]]`, "[]"},
		{harness.Call{F: read, Key: "set-3"}, `[["r",4,[7]]]`, ""},
	} {
		answer, err := s.Invoke(t.Context(), says{c.says, nil}, c.call)
		if c.want == "" {
			require.Error(t, err)
			continue
		}
		require.NoError(t, err)
		require.JSONEq(t, c.want, string(answer.Value))
		require.Equal(t, uint64(7), answer.Stamp.Revision)
	}
}
