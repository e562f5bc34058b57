package compat

import (
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

var gate = Gate{Root: "../../.."}

func TestAPIListing(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("the baselines are those of Linux, which has exports that other systems lack")
	}
	// go test caches a result until a file that the test opened changes, and it does not track the files that go list
	// reads.
	require.NoError(t, filepath.WalkDir(gate.Root, func(_ string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() && (d.Name() == ".git" || d.Name() == "runs") {
			return fs.SkipDir
		}
		return err
	}))
	m, err := Load(t.Context(), gate.Root)
	require.NoError(t, err)
	api, err := m.API()
	require.NoError(t, err)
	require.NoError(t, gate.Check(APIFile, api, m.Incompatible))
}

// notPromised is code whose JSON is either another project's format, or passes only between processes of one build.
var notPromised = []string{
	"docs", "harness/fleet/agent", "harness/fleet/docker", "harness/fleet/netns", "harness/fleet/packets",
	"targets/bully", "targets/consul", "targets/etcd", "targets/nats", "targets/paxos", "targets/redis", "targets/zookeeper",
}

// moved gives released keys the top-level directory that has them now.
var moved = strings.NewReplacer("json cmd: block waited", "json nemesis: block waited")

func TestFormatsListing(t *testing.T) {
	formats, err := Formats(os.DirFS(gate.Root), func(path string) bool { return slices.Contains(notPromised, path) })
	require.NoError(t, err)
	require.NoError(t, gate.Check(FormatsFile, formats, func(released, current string) ([]string, error) {
		return MissingFormats(moved.Replace(released), current), nil
	}))
}
