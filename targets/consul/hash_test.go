package consul

import (
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

// scripted returns a target and a node that gives these answers.
func scripted(t *testing.T, answers ...string) (*Target, aNode) {
	server := httptest.NewServer(&script{answers: answers})
	target, err := New(DefaultVersion, "", nil)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, target.Close()); server.Close() })
	return target, aNode{addr: server.Listener.Addr().String()}
}

func selfAt(last int, members string) string {
	return fmt.Sprintf(`200 1 {"Stats":{"raft":{"applied_index":"40","commit_index":"40","last_log_index":"%d","latest_configuration":%q}}}`, last, members)
}

func TestHashCoversLocksAndFlags(t *testing.T) {
	sums := map[string]bool{}
	for _, field := range []string{``, `"Flags":1,`, `"LockIndex":1,`, `"Session":"s",`} {
		target, n := scripted(t, "200 12 "+strings.Replace(held, "{", "{"+field, 1), selfAt(40, ""))
		h, err := target.Hash(t.Context(), n, 0)
		require.NoError(t, err)
		require.False(t, sums[h.Sum], field)
		sums[h.Sum] = true
	}
}

func TestHashParts(t *testing.T) {
	parts := func(behavior, members string, last int) ([]history.Hash, error) {
		target, n := scripted(t, `200 12 [{"ID":"s","Behavior":"`+behavior+`"}]`, selfAt(40, members), selfAt(40, members), selfAt(last, members))
		return target.HashParts(t.Context(), n)
	}
	first, err := parts("release", "[{ID:a} {ID:b}]", 40)
	require.NoError(t, err)
	reordered, err := parts("release", "[{ID:b} {ID:a}]", 40)
	require.NoError(t, err)
	require.Equal(t, first, reordered)
	other, err := parts("delete", "[{ID:a} {ID:c}]", 40)
	require.NoError(t, err)
	require.NotEqual(t, first[0].Sum, other[0].Sum)
	require.NotEqual(t, first[1].Sum, other[1].Sum)
	_, err = parts("release", "[{ID:a} {ID:b}]", 41)
	require.ErrorContains(t, err, "the log has entries after commit index")
}
