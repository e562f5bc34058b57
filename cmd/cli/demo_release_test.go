//go:build release

package cli

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
)

func TestEveryDemoEndsAsExpected(t *testing.T) {
	needNamespaces(t, "etcd", "redis", "example:patroni")
	t.Chdir(t.TempDir())
	for _, d := range Default().Demos {
		t.Run(d.Name, func(t *testing.T) {
			stdout, _ := live(t, child.Valid, "demo", d.Name)
			require.Contains(t, stdout, d.Lesson)
		})
	}
}
