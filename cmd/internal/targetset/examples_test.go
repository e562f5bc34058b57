package targetset

import (
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"
)

func TestUnpack(t *testing.T) {
	t.Setenv("HOME", t.TempDir())
	t.Setenv("XDG_CACHE_HOME", "")
	var dirs []string
	for _, text := range []string{"one", "two", "one"} {
		dir, err := unpack(fstest.MapFS{"a/b.yaml": {Data: []byte(text)}})
		require.NoError(t, err)
		copied, err := os.ReadFile(filepath.Join(dir, "a", "b.yaml"))
		require.NoError(t, err)
		require.Equal(t, text, string(copied))
		dirs = append(dirs, dir)
	}
	require.Equal(t, dirs[0], dirs[2])
}
