//go:build linux && nightly

package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/child"
	"github.com/sunder-dev/sunder/harness/clock"
)

// withGo returns an installation that has no built server yet, and a version of Go first on its PATH.
func withGo(t *testing.T, version string) installation {
	i := staticInstallation(t)
	goEnv := func(name string) string {
		return lastLine(i.with("GOTOOLCHAIN="+version).tool("go", "env", name)) // after the news of the download
	}
	return i.with("PATH="+filepath.Join(goEnv("GOROOT"), "bin")+":"+os.Getenv("PATH"), "GOTOOLCHAIN=auto",
		"GOCACHE="+goEnv("GOCACHE"), "XDG_CACHE_HOME="+t.TempDir())
}

const runWithFailpoints = "--fleet netns --nemesis clock,failpoint:stall=500ms/1s --target "

// Ubuntu 24.04 has this Go.
func TestEnvironmentOlderGo(t *testing.T) {
	i := withGo(t, "go1.22.2")
	refusal := i.with("GOTOOLCHAIN=local").sunder(child.Error, "build", "etcd")
	require.Contains(t, refusal, "go1.22.2, and GOTOOLCHAIN=local forbids other versions")
	output := i.sunder(child.Valid, calmRun(runWithFailpoints+"etcd")...)
	require.Contains(t, output, "etcd is built with "+clock.KnownGo+", instead of go1.22.2")
}

// Go 1.27 cannot compile the version of x/net that etcd v3.6.13 requires.
func TestEnvironmentNewestGo(t *testing.T) {
	newest := staticInstallation(t).tool("go", "list", "-m", "-f", "go{{.Version}}", "go@latest")
	i := withGo(t, strings.TrimSpace(newest))
	for _, server := range []string{"etcd", "etcd@v3.6.13"} {
		i.sunder(child.Valid, calmRun(runWithFailpoints+server)...)
	}
}
