package cli

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
)

func TestHugeClustersAreRefused(t *testing.T) {
	for _, c := range []struct{ flag, value, want string }{
		{"nodes", "1001", "a cluster can have at most 1000 nodes, got 1001"},
		{"nodes", "9000000000000000000", "at most 1000 nodes"},
		{"clients", "100000000", "a test can have at most 10000 clients, got 100000000"},
		{"sites", "600,600", "at most 1000 nodes, got 1200"},
		{"sites", "9000000000000000000,9000000000000000000", "--sites: a cluster can have at most 1000 nodes"},
	} {
		suite := writeFile(t, "suite.yaml", fmt.Sprintf("runs:\n  - flags: {%s: %q}\n", c.flag, c.value))
		for _, args := range [][]string{{"run", "--" + c.flag, c.value}, {"suite", suite}} {
			code, _, stderr := typed(t, args...)
			require.Equal(t, child.Usage, code, stderr)
			require.Contains(t, stderr, c.want)
		}
	}
}
