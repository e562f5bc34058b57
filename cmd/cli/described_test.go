package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
)

// theStore is the example target file.
const theStore = "../../docs/examples/python/store.yaml"

// pretendPython puts a dummy python3 on PATH, so that the examples' target files can be loaded without Python.
func pretendPython(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "python3"), nil, 0o755))
	t.Setenv("PATH", os.Getenv("PATH")+string(os.PathListSeparator)+dir)
}

func TestWrongDescriptions(t *testing.T) {
	pretendPython(t)
	file := filepath.Join(t.TempDir(), "db.yaml")
	require.NoError(t, os.WriteFile(file, []byte("name: db\nprogram: sh\nread: {method: GET}\n"), 0o600))
	taken := filepath.Join(t.TempDir(), "etcd.yaml")
	text, err := os.ReadFile(theStore)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(taken, []byte(strings.Replace(string(text), "name: store\n", "", 1)), 0o600))
	for want, args := range map[string][]string{
		"etcd.yaml: name: a target named etcd already exists":              {"--target", taken},
		file + ":3:7: read.path: ":                                         {"--target", file},
		"nowhere.yaml: no such file":                                       {"--target", "nowhere.yaml"},
		"workload register needs kv.cas, which target store does not have": {"--target", theStore, "--mix", "read=50,cas=50"},
		"no image can be made of the target's program": {
			"--target", theStore, "--mix", "read=50,write=50", "--fleet", "docker",
		},
		"--program is for targets that sunder builds; this one names its own program": {
			"--target", theStore, "--mix", "read=50,write=50", "--fleet", "netns", "--program", "/bin/true",
		},
		"no bugs can be planted in store": {"--target", theStore, "--bug", "stale-read"},
	} {
		code, _, stderr := typed(t, append([]string{"run", "-o", t.TempDir()}, args...)...)
		require.Equal(t, child.Usage, code, stderr)
		require.Contains(t, stderr, want)
	}
}

func TestDescribedProgramsAreNotBuilt(t *testing.T) {
	pretendPython(t)
	code, _, stderr := typed(t, "build", theStore)
	require.Equal(t, child.Usage, code, stderr)
	require.Contains(t, stderr, "store uses a program that is installed on this machine")
}

func TestAFileStatesItsNodesAndTimeouts(t *testing.T) {
	file := writeFile(t, "db.yaml", "program: sh\ndriver: {program: sh}\nnodes: 6\nlaunch_timeout: 2m\n")
	for flags, want := range map[string]string{
		"": "6 2m0s 30s", "--nodes 2 --launch-timeout 1s": "2 1s 30s", "--sites 2,1": "3 2m0s 30s",
	} {
		f := &runFlags{Catalogue: Default()}
		require.NoError(t, f.newRun(f).ParseFlags(append(strings.Fields(flags), "--target", file)))
		p, err := f.plan()
		require.NoError(t, err)
		require.Equal(t, want, fmt.Sprint(p.Test.Nodes, p.Test.LaunchTimeout, p.Test.RecoverTimeout))
	}
}
