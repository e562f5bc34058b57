//go:build linux && environments

package envtest

import (
	"go/version"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/clitest"
	"github.com/sunder-dev/sunder/harness/clock"
)

// goEnv returns a setting of a release of Go, which the go command downloads if it is not installed.
func (i installation) goEnv(release, name string) string {
	return lastLine(i.with("GOTOOLCHAIN="+release).tool("go", "env", name)) // after the news of the download
}

// withGo returns the installation without built servers, and with the Go in root first on its PATH.
func (i installation) withGo(root string) installation {
	known := i.t.TempDir() // the go command looks for a release on the PATH before it downloads it
	require.NoError(i.t, os.Symlink(filepath.Join(i.goEnv(clock.KnownGo, "GOROOT"), "bin", "go"), filepath.Join(known, clock.KnownGo)))
	return i.with("PATH="+filepath.Join(root, "bin")+":"+known+":"+os.Getenv("PATH"), "GOTOOLCHAIN=auto",
		"GOCACHE="+i.goEnv(clock.KnownGo, "GOCACHE"), "XDG_CACHE_HOME="+i.t.TempDir())
}

const runWithFailpoints = "--fleet netns --nemesis clock,failpoint:stall=500ms/1s --target "

// The distribution's Go is too old for etcd: Debian 12 has 1.19, and Ubuntu 24.04 has 1.22.
func TestEnvironmentOlderGo(t *testing.T) {
	clitest.NeedTools(t, "/usr/lib/go/bin/go")
	i := staticInstallation(t).withGo("/usr/lib/go")
	older := lastLine(i.with("GOTOOLCHAIN=local").tool("/usr/lib/go/bin/go", "env", "GOVERSION"))
	if version.Compare(older, "go1.21") < 0 {
		require.Contains(t, i.sunder(child.Error, "build", "etcd"), older+", which cannot run other versions; install")
		return
	}
	require.Contains(t, i.with("GOTOOLCHAIN=local").sunder(child.Error, "build", "etcd"), older+", and GOTOOLCHAIN=local forbids")
	output := i.sunder(child.Valid, calmRun(runWithFailpoints+"etcd")...)
	require.Contains(t, output, "etcd is built with "+clock.KnownGo+", instead of "+older)
}

// This release requires a version of x/net that the installed Go compiles only with the tag http2legacy.
func TestEnvironmentOnlyTheInstalledGo(t *testing.T) {
	i := staticInstallation(t)
	i = i.with("GOTOOLCHAIN=local", "GOCACHE="+i.goEnv("local", "GOCACHE"), "XDG_CACHE_HOME="+t.TempDir())
	i.sunder(child.Valid, calmRun(runWithFailpoints+"etcd@v3.6.13")...)
}
