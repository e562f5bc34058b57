//go:build unix && release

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

// A server needs a newer Go than the user's. The go command really downloads it, into the test's module cache.
func TestBuildWithADownloadedToolchain(t *testing.T) {
	const needed = "go1.27.3"
	installed, err := findToolchain(t.Context(), ".", "")
	require.NoError(t, err)
	usual, err := installed.run(t.Context(), io.Discard, "env", "GOPROXY")
	require.NoError(t, err)
	aProxyFor(t, needed[len("go"):])
	t.Setenv("GOPROXY", os.Getenv("GOPROXY")+","+strings.TrimSpace(string(usual)))
	t.Setenv("GOTOOLCHAIN", clock.KnownGo+"+auto")
	program, err := buildProgram(t.Context(), clockedTool, runtime.GOARCH, t.TempDir(), io.Discard)
	require.NoError(t, err)
	requireContains(t, program, clock.Env)
	info, err := buildinfo.ReadFile(program)
	require.NoError(t, err)
	require.Equal(t, needed, info.GoVersion)
}
