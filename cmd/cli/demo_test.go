package cli

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
)

// Every demo has valid flags, an expected verdict and a lesson.
func TestDemos(t *testing.T) {
	a := app{Catalogue: Default()}
	code, stdout, stderr := typed(t, "demo")
	require.Equal(t, child.Valid, code, stderr)
	for _, d := range a.Demos {
		require.NoError(t, a.try(d.args()), d.Name)
		require.Contains(t, d.Args, "--expect ", d.Name)
		require.NotEmpty(t, d.Lesson, d.Name)
		require.Contains(t, stdout, d.Name+"\n    "+d.About+"\n    "+d.command()+"\n")
	}
	code, _, stderr = typed(t, "demo", "split-brian")
	require.Equal(t, child.Usage, code)
	require.Contains(t, stderr, "did you mean split-brain?")
}
