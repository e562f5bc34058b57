package suite

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

// A suite has a bounded number of different runs, or is refused with an error that names the file.
func FuzzParse(f *testing.F) {
	f.Add([]byte("about: x\nflags: {nodes: 3}\nruns:\n  - target: [raft, etcd]\n    seed: [1, 2]\n    flags: {bug: a}\n    expect: invalid\n"))
	f.Add([]byte("runs:\n  - &a {seed: -1}\n  - *a\n  - !!map {}\n  -\n"))
	f.Fuzz(func(t *testing.T, text []byte) {
		s, err := Parse("s.yaml", text, anything)
		if err != nil {
			require.Regexp(t, `^s\.yaml:`, err.Error())
			return
		}
		require.NotEmpty(t, s.TestCases)
		require.LessOrEqual(t, len(s.TestCases), maxTestCases)
		seen := map[string]bool{}
		for _, c := range s.TestCases {
			seen[fmt.Sprint(c.Args())] = true
		}
		require.Len(t, seen, len(s.TestCases))
	})
}
