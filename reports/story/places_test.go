package story

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

func TestFailpointsAreNamed(t *testing.T) {
	f := history.Fault{Impact: history.Impact{Frozen: []string{"n1", "n2"}}}
	for evidence, want := range map[string]string{
		`{}`:                       `Some goroutines of n1 and n2 were held`,
		`{"held_at":{"n2":["a"]}}`: `A goroutine of n2 was held at the failpoint "a"`,
		`{"held_at":{"n1":["b","a"],"n2":["a"]}}`:                                     `Some goroutines of n1 and n2 were held at the failpoints "a" and "b"`,
		`{"held_at_2":{"n2":["a"]},"failpoint_sources_2":{"n2":{"a":"m/raft.go:7"}}}`: `A goroutine of n2 was held at the failpoint "a" in "m/raft.go:7"`,
	} {
		f.Evidence = []byte(evidence)
		require.Equal(t, want, what(f))
	}

	f.Impact = history.Impact{Down: []string{"n1", "n2"}, Killed: []string{"n1", "n2"}}
	f.Evidence = []byte(`{"stood_at":{"n2":"a"}}`)
	require.Equal(t, `n1 and n2 were killed (n2 at the failpoint "a")`, ending(f))
}
