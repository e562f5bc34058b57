//go:build unix && nightly

package programs

import (
	"debug/buildinfo"
	"io"
	"os"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/clock"
)

// The go command really downloads the toolchain, into the test's own module cache.
func TestBuildWithADownloadedToolchain(t *testing.T) {
	const version = "go1.27.3"
	if runtime.Version() == version {
		t.Skipf("%s is installed, so it would not be downloaded", version)
	}
	installed, err := findToolchain(t.Context(), ".", "")
	require.NoError(t, err)
	usual, err := installed.run(t.Context(), io.Discard, "env", "GOPROXY")
	require.NoError(t, err)
	aProxy(t)
	t.Setenv("GOPROXY", os.Getenv("GOPROXY")+","+strings.TrimSpace(string(usual)))
	t.Setenv("GOTOOLCHAIN", version)
	program, err := Build(t.Context(), clockedTool, runtime.GOARCH, t.TempDir(), io.Discard)
	require.NoError(t, err)
	requireContains(t, program, clock.Env)
	info, err := buildinfo.ReadFile(program)
	require.NoError(t, err)
	require.Equal(t, version, info.GoVersion)
}
