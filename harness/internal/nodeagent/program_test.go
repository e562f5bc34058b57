package nodeagent

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/node"
)

func TestAProgramElsewhereOnTheImagesPath(t *testing.T) {
	dir := t.TempDir()
	actual, usual := filepath.Join(dir, "server"), filepath.Join(dir, "bin", "server")
	require.NoError(t, os.WriteFile(actual, nil, 0o755))
	t.Setenv("PATH", dir)
	s := NewService()
	defer s.Close()
	locate := func(spec node.Spec) []string {
		located, err := s.locateProgram(spec)
		require.NoError(t, err)
		return located.Command
	}
	spec := node.Spec{Command: []string{usual, "--flag"}}
	require.Equal(t, []string{usual, "--flag"}, locate(spec), "on a host, another program is never used")

	s.inImage = true
	require.Equal(t, []string{actual, "--flag"}, locate(spec))
	require.Contains(t, string((<-s.events).Output), "running "+actual)
	spec.Prepare = [][]string{{"make"}}
	require.Equal(t, []string{usual, "--flag"}, locate(spec))

	_, err := s.locateProgram(node.Spec{Command: []string{filepath.Join(dir, "other")}})
	require.ErrorContains(t, err, "no other on its PATH ("+dir+")")
}
