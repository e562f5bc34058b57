//go:build unix && integration

package programs

import (
	"io"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/clock"
)

func TestBuildChangesToTheKnownGo(t *testing.T) {
	for name, c := range map[string]struct{ version, cases string }{
		"too old for sunder":           {"go1.22.2", `*) exit 1 ;;`},
		"too old for the server":       {"go1.24.0", `*" list "*) echo 'tool requires go >= 1.26.0 (running go 1.24.0)' >&2; exit 1 ;;`},
		"the overlay is not for it":    {"go1.99.0", `*GOMODCACHE*) echo '{"GOROOT": "/nowhere"}'; exit ;;`},
		"it cannot compile the server": {"go1.99.0", `*" build "*) echo 'undefined: http2.TrailerPrefix' >&2; exit 1 ;;`},
	} {
		t.Run(name, func(t *testing.T) {
			otherGo(t, c.version, c.cases)
			t.Setenv("GOTOOLCHAIN", "local")
			_, err := buildProgram(t.Context(), clockedTool, runtime.GOARCH, t.TempDir(), io.Discard)
			require.ErrorContains(t, err, "GOTOOLCHAIN=local forbids other versions; set GOTOOLCHAIN=auto, or install "+clock.KnownGo)

			t.Setenv("GOTOOLCHAIN", "auto")
			var output strings.Builder
			program, err := buildProgram(t.Context(), clockedTool, runtime.GOARCH, t.TempDir(), &output)
			require.NoError(t, err)
			requireContains(t, program, clock.Env)
			require.Contains(t, output.String(), "tool is built with "+clock.KnownGo+", instead of "+c.version)
		})
	}
}
