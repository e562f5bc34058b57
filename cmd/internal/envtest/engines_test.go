//go:build linux && environments

package envtest

import (
	"cmp"
	"flag"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/clitest"
)

var (
	engineRoot  = flag.String("engines.root", "", "directory of '.ci/engine unpack' (default: one in the user's cache)")
	engineSuite = flag.Bool("engines.suite", false, "also run the suite containers on each newer engine")
)

// releasedEnv passes the path of the program from a release archive to the isolated test.
const releasedEnv = "SUNDER_TEST_RELEASED"

// A sunder from a release archive uses the engines of a newer Debian release, each in namespaces of its own.
func TestEnvironmentNewerEngines(t *testing.T) {
	clitest.NeedTools(t, "debootstrap", "docker", "docker-registry")
	script, err := filepath.Abs(filepath.Join(root, ".ci", "engine"))
	require.NoError(t, err)
	cache, err := os.UserCacheDir()
	require.NoError(t, err)
	debian := cmp.Or(*engineRoot, filepath.Join(cache, "sunder-engines"))

	if os.Getenv(clitest.IsolatedEnv) == "" { // the namespaces reach no registry of packages
		i := installFromArchive(t)
		t.Setenv(releasedEnv, i.program)
		i.tool(script, "unpack", debian)
		i.sunder(child.Valid, "build", "etcd", "consul")
	}

	for _, engine := range []string{"moby", "podman", "containerd", "docker"} {
		t.Run(engine, func(t *testing.T) {
			if !clitest.Isolated(t) {
				return
			}
			const socket = "/run/engine.sock"
			i := installation{t: t, program: os.Getenv(releasedEnv)}.with("DOCKER_HOST=unix://" + socket)
			i.startService("unix", socket, script, engine, debian, t.TempDir(), socket)
			t.Log(i.tool("docker", "info", "--format", "{{.ServerVersion}}, {{.Driver}}, {{.DefaultRuntime}}"))

			tryEngine(i)
			if *engineSuite {
				i.sunder(child.Valid, "images", "build", "consul")
				t.Log(i.sunder(child.Valid, "suite", "containers"))
			}
		})
	}
}

// installFromArchive builds and unpacks the release archive for this machine.
func installFromArchive(t *testing.T) installation {
	release, err := filepath.Abs(filepath.Join(root, ".ci", "release"))
	require.NoError(t, err)
	dist := t.TempDir()
	i := installation{t: t, program: filepath.Join(dist, "sunder")}
	i.tool(release, dist, "linux/"+runtime.GOARCH)
	clitest.Shell(t, "cd %s && tar -xzf *.tar.gz --strip-components=1", dist)
	return i
}
