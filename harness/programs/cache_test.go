package programs

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

// A program is cached by version and rebuilt only on request. Concurrent builds do not interfere, and a failed build
// keeps the cached program.
func TestProgramsAreCached(t *testing.T) {
	aProxy(t)
	built, err := exec.Command("go", "env", "GOCACHE").Output()
	require.NoError(t, err)
	t.Setenv("GOCACHE", strings.TrimSpace(string(built))) // or the standard library would be compiled again
	cache := t.TempDir()
	t.Setenv("XDG_CACHE_HOME", cache)
	t.Setenv("HOME", cache)
	r := Recipe{Name: "tool", Version: "v1.2.0", Module: "example.com/tool", Package: "example.com/tool"}
	path, there, err := Cached(r, runtime.GOARCH)
	require.NoError(t, err)
	require.False(t, there)
	require.True(t, strings.HasPrefix(path, cache))

	var both sync.WaitGroup
	for range 2 {
		both.Go(func() {
			var output strings.Builder
			got, err := Program(t.Context(), r, runtime.GOARCH, false, &output)
			require.NoError(t, err)
			require.Equal(t, path, got)
		})
	}
	both.Wait()
	var output strings.Builder
	_, err = Program(t.Context(), r, runtime.GOARCH, false, &output)
	require.NoError(t, err)
	require.Empty(t, output.String(), "it was there")
	_, err = Program(t.Context(), r, runtime.GOARCH, true, &output)
	require.NoError(t, err)
	require.Contains(t, output.String(), "building tool v1.2.0 from example.com/tool")
	require.Contains(t, output.String(), "is built")

	t.Setenv("PATH", "")
	_, err = Program(t.Context(), r, runtime.GOARCH, true, &output)
	require.Error(t, err)
	_, there, err = Cached(r, runtime.GOARCH)
	require.NoError(t, err)
	require.True(t, there)
	left, err := os.ReadDir(filepath.Dir(path))
	require.NoError(t, err)
	require.Len(t, left, 2, "besides the program and its notes, nothing half built is left")

	r.Version = "../../v1.0.0" // it becomes part of a path
	_, _, err = Cached(r, runtime.GOARCH)
	require.ErrorContains(t, err, "has no version")
}
