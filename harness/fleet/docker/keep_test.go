//go:build unix && integration

package docker

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/node"
)

func TestTheDataOfEveryNodeIsKept(t *testing.T) {
	dir := t.TempDir()
	p := newPods(t, 2, nil)
	p.KeepData(dir)
	p.launch()

	broken := p.nodes["n2"]
	require.NoError(t, broken.Kill(t.Context()))
	broken.(node.Relauncher).LaunchAs(node.Spec{Name: "n2", Command: []string{"/missing"}})
	require.Error(t, broken.Start(t.Context()))
	require.NoError(t, p.release())

	for name := range p.nodes {
		files, err := os.ReadDir(filepath.Join(dir, name))
		require.NoError(t, err)
		require.NotEmpty(t, files, name)
	}
	index, err := os.ReadFile(filepath.Join(dir, keptIndex))
	require.NoError(t, err)
	require.Contains(t, string(index), "No file was left out.")
}
