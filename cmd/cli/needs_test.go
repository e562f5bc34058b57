//go:build integration || release

package cli

import (
	"errors"
	"io"
	"os/exec"
	"runtime"
	"strings"
	"testing"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/clitest"
	"github.com/sunder-dev/sunder/cmd/internal/targetset"
	"github.com/sunder-dev/sunder/harness/fleet/docker"
	"github.com/sunder-dev/sunder/harness/fleet/provider"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/programs"
)

// needContainers requires a container engine and the targets' images. See [clitest.Missing].
func needContainers(t *testing.T, servers ...string) {
	t.Helper()
	engine, err := docker.Connect(t.Context())
	if err != nil {
		clitest.Missing(t, "no container engine: %v", err)
	}
	defer engine.Close()
	for _, name := range servers {
		_, versions, entry, err := Default().targets().Find(name)
		require.NoError(t, err)
		if entry.Installed {
			if _, err := entry.Files(); err != nil {
				clitest.Missing(t, "%v", err)
			}
			continue
		}
		image, built := docker.Images(entry, versions[0])
		_, official, err := engine.HasImage(t.Context(), image)
		require.NoError(t, err)
		_, ours, err := engine.HasImage(t.Context(), built)
		require.NoError(t, err)
		if !official && !ours {
			clitest.Missing(t, "no image of %s: sunder images build %[1]s", name)
		}
	}
}

// needNamespaces requires a working netns fleet and the targets' programs. See [clitest.Missing].
func needNamespaces(t *testing.T, servers ...string) {
	t.Helper()
	options := Default().parts(pflag.NewFlagSet("", pflag.ContinueOnError))
	if err := options.FleetOptions["netns"].Available(t.Context(), provider.Config{}); err != nil {
		clitest.Missing(t, "no netns fleet: %v", err)
	}
	for _, name := range servers {
		_, versions, entry, err := Default().targets().Find(name)
		if errors.Is(err, targetset.ErrExampleNotInstalled) {
			clitest.Missing(t, "%v", err)
		}
		require.NoError(t, err)
		if Default().targets().IsFile(name) {
			continue
		}
		if entry.Installed {
			if _, err := entry.Files(); err != nil {
				clitest.Missing(t, "%v", err)
			}
			continue
		}
		_, there, err := programs.Cached(entry.Source(versions[0]), runtime.GOARCH)
		require.NoError(t, err)
		if !there {
			clitest.Missing(t, "no program of %s: sunder build %s", name, name)
		}
	}
}

// cached returns the path of a target's cached program.
func cached(t *testing.T, target string) string {
	entry := Default().Targets[target]
	path, _, err := programs.Cached(entry.Source(entry.Version), runtime.GOARCH)
	require.NoError(t, err)
	return path
}

// openDocker opens a docker fleet for a target, as a run does.
func openDocker(t testing.TB, target string) (node.Fleet, map[string]string) {
	options := Default().parts(pflag.NewFlagSet("", pflag.ContinueOnError))
	entry := Default().Targets[target]
	f, facts, err := options.FleetOptions["docker"].Open(t.Context(), provider.Config{
		Dir: t.Name(), Target: entry, Version: entry.Version, Sunder: "(test)", Say: io.Discard,
	})
	require.NoError(t, err)
	return f, facts
}

// ours returns a run's remaining containers, networks and volumes.
func ours(t *testing.T, run string) string {
	var all []string
	for _, list := range [][]string{{"ps", "-a", "--format", "{{.Names}}"}, {"network", "ls", "--format", "{{.Name}}"}, {"volume", "ls", "--format", "{{.Name}}"}} {
		out, err := exec.Command("docker", append(list, "--filter", "label=sunder.run="+run)...).Output()
		require.NoError(t, err)
		all = append(all, strings.Fields(string(out))...)
	}
	return strings.Join(all, " ")
}
