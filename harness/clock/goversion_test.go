package clock

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// A standard library whose source does not match the patch is rejected with ErrOtherGo.
func TestUnsupportedGoVersion(t *testing.T) {
	root := t.TempDir()
	_, err := Overlay(root, t.TempDir())
	require.ErrorIs(t, err, ErrOtherGo)
	require.NoError(t, os.MkdirAll(filepath.Join(root, "src", "runtime"), 0o755))
	require.NoError(t, os.WriteFile(filepath.Join(root, "src", "runtime", "time_nofake.go"),
		[]byte("return nanotime1()\nreturn nanotime1()\n"), 0o644))
	_, err = Overlay(root, t.TempDir())
	require.ErrorContains(t, err, `runtime/time_nofake.go has "return nanotime1()" 2 times`)
}
