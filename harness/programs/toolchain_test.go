//go:build unix

package programs

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/clock"
)

// clockedTool is the program of [aProxy], built with the clock overlay.
var clockedTool = Recipe{
	Name: "tool", Version: "v1.2.0", Module: "example.com/tool", Package: "example.com/tool", Clock: true,
}

func TestBuildFlags(t *testing.T) {
	for users, want := range map[string]string{
		"":                                    "",
		"-p=1":                                "-p=1",
		" -mod=vendor\t-modcacherw  -p=1":     "-modcacherw -p=1",
		"--modfile=other.mod -race -tags=a,b": "-tags=a,b",
		"-buildmode=pie -buildvcs=true -n":    "",
		`'-gcflags=-N -l' "-overlay=a b" -x`:  "'-gcflags=-N -l' -x",
	} {
		require.Equal(t, strings.TrimSpace(want+" -buildvcs=false"), buildFlags(users), "GOFLAGS=%s", users)
	}
}

func TestBuildKeepsTheUsersGoFlags(t *testing.T) {
	const flags = "-tags=chosen -mod=vendor -modfile=nowhere.mod"
	for name, set := range map[string]func(*testing.T){
		"environment": func(t *testing.T) { t.Setenv("GOFLAGS", flags) },
		"go env -w": func(t *testing.T) {
			t.Setenv("GOFLAGS", "")
			t.Setenv("GOENV", filepath.Join(t.TempDir(), "env"))
			require.NoError(t, exec.CommandContext(t.Context(), "go", "env", "-w", "GOFLAGS="+flags).Run())
		},
	} {
		t.Run(name, func(t *testing.T) {
			aProxy(t)
			set(t)
			r := clockedTool
			r.Clock = false
			r.Edits = []Edit{{Module: r.Module, File: "main.go", Old: "here", New: "there"}} // an edit forces a download first
			program, err := buildProgram(t.Context(), r, runtime.GOARCH, t.TempDir(), io.Discard)
			require.NoError(t, err)
			requireContains(t, program, "-tags=chosen")
		})
	}
}

// installedRoot returns the GOROOT of the go command on PATH.
func installedRoot(t *testing.T) string {
	root, err := exec.CommandContext(t.Context(), "go", "env", "GOROOT").Output()
	require.NoError(t, err)
	return strings.TrimSpace(string(root))
}

// asDownloaded makes a toolchain appear in the module cache of [aProxy], and returns its GOROOT there.
func asDownloaded(t *testing.T, installed string) string {
	root := filepath.Join(os.Getenv("GOMODCACHE"), "toolchain@v0.0.1")
	require.NoError(t, os.Symlink(installed, root))
	t.Cleanup(func() { require.NoError(t, os.Remove(root)) })
	return root
}

func TestBuildWithAToolchainInTheModuleCache(t *testing.T) {
	installed := installedRoot(t)
	aProxy(t)
	t.Setenv("PATH", filepath.Join(installed, "bin"))
	t.Setenv("GOTOOLCHAIN", "local")
	t.Setenv("GOROOT", asDownloaded(t, installed))
	dir := filepath.Join(t.TempDir(), "jörg's cache")
	require.NoError(t, os.Mkdir(dir, 0o755))
	program, err := buildProgram(t.Context(), clockedTool, runtime.GOARCH, dir, io.Discard)
	require.NoError(t, err)
	requireContains(t, program, clock.Env)
}

func TestBuildWithoutAProxySaysWhatToDo(t *testing.T) {
	aProxy(t)
	t.Setenv("GOPROXY", "off")
	_, err := buildProgram(t.Context(), clockedTool, runtime.GOARCH, t.TempDir(), io.Discard)
	require.ErrorContains(t, err, "allow a proxy for the first build")
}
