// Package stored gives tests the files that sunder's releases have written. Each directory in testdata is named after
// a release, and no code writes there. docs/project/contributing.md says how to add a release.
package stored

import (
	"path/filepath"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"
)

// Path returns the absolute path of a sample, such as "8b19a79/run/register-valid".
func Path(name string) string {
	_, file, _, _ := runtime.Caller(0)
	return filepath.Join(filepath.Dir(file), "testdata", name)
}

// Glob returns the samples of all releases that match a pattern, such as "run/*". The test fails if there is none.
func Glob(t testing.TB, pattern string) []string {
	t.Helper()
	paths, err := filepath.Glob(Path("*/" + pattern))
	require.NoError(t, err)
	require.NotEmpty(t, paths, "no release has %q", pattern)
	return paths
}
