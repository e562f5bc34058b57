package attach

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/stored"
)

// The journal that an earlier release left for the cluster c1 is found, and read whole.
func TestStoredJournals(t *testing.T) {
	for _, dir := range stored.Glob(t, "journals") {
		t.Setenv("HOME", t.TempDir())
		t.Setenv("XDG_CONFIG_HOME", "")
		config, err := os.UserConfigDir()
		require.NoError(t, err)
		require.NoError(t, os.CopyFS(filepath.Join(config, "sunder", "journals"), os.DirFS(dir)))
		j, unfinished, err := openJournal("c1")
		require.NoError(t, err)
		require.NoError(t, j.close())
		require.True(t, unfinished)
		require.Equal(t, []string{"etcd", "sunder/run/", "run", "/srv/staging"}, []string{j.Target, j.Prefix, j.Owner, j.Dir})
		require.Equal(t, []entry{{Fault: "kill", Node: "n1", Undo: []string{"ctl", "start", "n1"}, Check: []string{"ctl", "is-down", "n1"}}}, j.Open)
	}
}
