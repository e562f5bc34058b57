package cli

import (
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const testedCalls = `
read: {method: GET, path: "/{{.Key}}"}
write: {method: PUT, path: "/{{.Key}}", body: "{{.Value}}"}
`

var testedFiles = map[string]string{
	"script.yaml": "program: sh\narguments: [-e, '{{.Dir}}/store.sh', '{{.Dir}}/data']" + testedCalls,
	"binary.yaml": "program: ./server" + testedCalls,
	"built.yaml":  "build: {package: ./tree}" + testedCalls,
	"driven.yaml": "program: sh\ndriver: {program: sh, arguments: ['{{.Dir}}/store.sh']}\n",
	"store.sh":    "", "data": "", "server": "", "conf/a.hcl": "",
	"known.yaml":   "findings: []\n",
	"faults.yaml":  "faults:\n  - at 5s isolate leader for 3s\n",
	"tree/go.mod":  "module store\n\ngo 1.22\n",
	"tree/main.go": "package main\n\nfunc main() {}\n",
}

// testedIn returns the facts of a run in a new checkout, in which one file may have another content.
func testedIn(t *testing.T, args, changed, content string) map[string]string {
	dir := t.TempDir()
	t.Chdir(dir)
	for name, text := range testedFiles {
		if name == changed {
			text = content
		}
		require.NoError(t, os.MkdirAll(filepath.Dir(name), 0o755))
		require.NoError(t, os.WriteFile(name, []byte(text), 0o755))
	}

	words := strings.Fields(strings.ReplaceAll(args, "$PWD", dir))
	facts, err := app{Catalogue: Default()}.tested(t.Context(), words, io.Discard)
	require.NoError(t, err)
	return facts
}

func TestTestedFollowsContentAndNotPlace(t *testing.T) {
	for _, c := range []struct{ args, file, content, key string }{
		{"--target script.yaml", "store.sh", "exit", "program store.sh"},
		{"--target driven.yaml", "store.sh", "exit", "program store.sh"},
		{"--target $PWD/binary.yaml", "server", "new", "program server"},
		{"--target binary.yaml", "binary.yaml", "nodes: 1\n" + testedFiles["binary.yaml"], "target binary.yaml"},
		{"--target built.yaml", "tree/main.go", "package main\n\nfunc main() { println() }\n", "source built.yaml"},
		{"--accept ./known.yaml", "known.yaml", "findings: [{signature: a/b, reason: c}]", "accept known.yaml"},
		{"--schedule faults.yaml", "faults.yaml", "faults: [at 5s isolate n1 for 3s]", "schedule faults.yaml"},
		{"--target consul --server-config conf", "conf/a.hcl", "a = 1", "server-config conf"},
		{"--target etcd@v3.6.16 --program v3.6.16=./server", "server", "new", "program server"},
	} {
		t.Run(c.key, func(t *testing.T) {
			before := testedIn(t, c.args+" --seed 1", "", "")
			require.Equal(t, before, testedIn(t, c.args+" --seed 2", "data", "changed by a run"))
			require.NotEqual(t, before[c.key], testedIn(t, c.args, c.file, c.content)[c.key])
		})
	}
}

func TestTestedLeavesOutInterpreters(t *testing.T) {
	facts := testedIn(t, "--target script.yaml", "", "")
	require.Equal(t, []string{"program store.sh", "target script.yaml"}, slices.Sorted(maps.Keys(facts)))
}

func TestTestedKeysHaveOneValueInASuite(t *testing.T) {
	etcd := Default().Targets["etcd"]
	runs := []string{
		"", "--bug stale-read", "--target example:patroni",
		"--target etcd", "--target etcd@v3.5.35", "--target etcd --bug " + etcd.Bugs[0].Name,
	}
	for _, text := range []string{"findings: []", "findings: [] # another"} {
		path := filepath.Join(t.TempDir(), "known.yaml")
		require.NoError(t, os.WriteFile(path, []byte(text), 0o644))
		runs = append(runs, "--accept "+path)
	}

	all := map[string]string{}
	for _, args := range runs {
		facts := testedIn(t, args, "", "")
		require.NotEmpty(t, facts, args)
		earlier := maps.Clone(all)
		maps.Copy(all, facts)
		require.Subset(t, all, earlier, args)
	}
	require.Equal(t, etcd.Version, all["target etcd"])
}
