package programs

import (
	"io"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"
)

var racyTool = Recipe{
	Name: "tool", Version: "v1.2.0", Module: "example.com/tool", Package: "example.com/tool", Race: true,
	Edits: []Edit{{Module: "example.com/tool", File: "main.go", Old: `println("here")`,
		New: `n, done := 0, make(chan bool); go func() { n++; close(done) }(); n++; <-done`}},
}

func TestRaceBuildIsRefused(t *testing.T) {
	_, err := buildProgram(t.Context(), racyTool, "mips", t.TempDir(), io.Discard)
	require.ErrorContains(t, err, "only for this machine's architecture")
	if runtime.GOOS == "linux" {
		t.Setenv("CC", "no-such-compiler")
		require.ErrorContains(t, canBuildRace(t.Context()), "needs a C compiler")
		_, err = buildProgram(t.Context(), racyTool, runtime.GOARCH, t.TempDir(), io.Discard)
		require.ErrorContains(t, err, "needs a C compiler")
	}
}
