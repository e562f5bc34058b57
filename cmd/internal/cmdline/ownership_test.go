package cmdline

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestNoRemedyWithoutAnotherOwner(t *testing.T) {
	for _, err := range []error{
		errors.New("permission denied"),
		&fs.PathError{Path: filepath.Join(t.TempDir(), "runs", "new"), Err: syscall.EACCES},
		&fs.PathError{Path: "/no/such/directory", Err: syscall.EACCES},
	} {
		require.Empty(t, OwnershipRemedy(err), err)
	}
}

func TestTopForeignPath(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can give a directory away")
	}
	const user = 4242
	home := t.TempDir()
	require.NoError(t, os.Chown(home, user, user))
	require.NoError(t, os.MkdirAll(filepath.Join(home, "runs", "old"), 0o755))
	require.NoError(t, os.Symlink("/usr", filepath.Join(home, "link")))
	require.Equal(t, filepath.Join(home, "runs"), topForeignPath(filepath.Join(home, "runs", "old", "new"), user))
	require.Empty(t, topForeignPath(filepath.Join(home, "link", "bin", "new"), user))
	require.Empty(t, topForeignPath("/usr/bin/new", user))
}
