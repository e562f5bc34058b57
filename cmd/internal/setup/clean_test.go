package setup

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCleanMeasuresWhatItKeeps(t *testing.T) {
	home := t.TempDir()
	t.Chdir(home)
	t.Setenv("HOME", home)
	t.Setenv("XDG_CACHE_HOME", home)
	t.Setenv("DOCKER_HOST", "unix://"+filepath.Join(home, "none.sock"))
	cache, err := os.UserCacheDir()
	require.NoError(t, err)
	files := []string{"runs/a/history.jsonl", "runs/b/logs/n1.log", filepath.Join(cache, "sunder/programs/etcd/etcd")}
	for _, file := range files {
		require.NoError(t, os.MkdirAll(filepath.Dir(file), 0o755))
		require.NoError(t, os.WriteFile(file, make([]byte, 300_000), 0o644))
	}
	require.NoError(t, os.Symlink("a", "runs/latest"))

	var out strings.Builder
	cmd := CleanCommand(nil)
	cmd.SetOut(&out)
	cmd.SetArgs([]string{})
	require.NoError(t, cmd.ExecuteContext(t.Context()))

	for _, line := range []string{
		`runs +0.6 MB  rm -r runs`, `programs +0.3 MB  rm -r .*sunder/programs`,
		`checkouts +0.0 MB`, `images +not measured`,
	} {
		require.Regexp(t, line, out.String())
	}
	for _, file := range files {
		require.FileExists(t, file)
	}
}
