//go:build integration

package programs

import (
	"debug/buildinfo"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"
)

// The test binary is not sunder, so Self builds sunder from this source tree.
func TestSelf(t *testing.T) {
	ownCache(t)
	previous, err := cacheDir("self-" + runtime.GOARCH)
	require.NoError(t, err)
	require.NoError(t, replaceWithCopy(previous, os.Args[0]), "an outdated build")
	program, digest, err := Self(t.Context(), runtime.GOARCH, t.TempDir(), io.Discard)
	require.NoError(t, err)
	for _, path := range []string{program, previous} {
		info, err := buildinfo.ReadFile(path)
		require.NoError(t, err)
		require.Equal(t, command, info.Path)
	}
	_, again, err := Self(t.Context(), runtime.GOARCH, filepath.Join(t.TempDir(), "new"), io.Discard)
	require.NoError(t, err)
	require.Equal(t, digest, again)
	require.Regexp(t, "^[0-9a-f]{12}$", digest)
	require.Equal(t, runtime.GOOS == "linux", runsInScratch(program, runtime.GOARCH))
	require.False(t, runsInScratch(program, "s390x"))
	script := filepath.Join(t.TempDir(), "script")
	require.NoError(t, os.WriteFile(script, []byte("#!/bin/sh\n"), 0o755))
	require.False(t, runsInScratch(script, runtime.GOARCH))

	t.Chdir(t.TempDir()) // outside the source tree
	_, _, err = Self(t.Context(), runtime.GOARCH, t.TempDir(), io.Discard)
	require.ErrorContains(t, err, "build it with CGO_ENABLED=0 go build")
}
