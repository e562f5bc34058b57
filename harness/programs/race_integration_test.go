//go:build integration

package programs

import (
	"io"
	"os"
	"os/exec"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRaceBuild(t *testing.T) {
	if err := canBuildRace(t.Context()); err != nil {
		require.Empty(t, os.Getenv("CI"), "CI must be able to build with the race detector")
		t.Skip(err)
	}
	aProxy(t)
	program, err := buildProgram(t.Context(), racyTool, runtime.GOARCH, t.TempDir(), io.Discard)
	require.NoError(t, err)
	require.True(t, runsInScratch(program, runtime.GOARCH))
	output, _ := exec.CommandContext(t.Context(), program).CombinedOutput() // the detector sets the exit code
	require.Contains(t, string(output), "WARNING: DATA RACE")
}
