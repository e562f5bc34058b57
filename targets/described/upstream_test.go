package described

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/target"
)

func TestAProgramHasTheKnownBugsOfItsLibrary(t *testing.T) {
	const (
		module = "module kv\ngo 1.24\nrequire github.com/hashicorp/raft v1.7.3\n"
		calls  = "\narguments: ['{{.Self.Addr \"client\"}}']\nread: {method: GET, path: '/{{.Key}}'}\n" +
			"write: {method: PUT, path: '/{{.Key}}', body: '{{.Value}}'}\n"
	)
	cache, err := exec.Command("go", "env", "GOCACHE").Output()
	require.NoError(t, err)
	t.Setenv("GOCACHE", strings.TrimSpace(string(cache)))
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	t.Setenv("GOPROXY", "off")

	for name, c := range map[string]struct {
		files map[string]string
		want  []string
	}{
		"a release": {map[string]string{
			"go.mod":             module,
			"vendor/modules.txt": "# github.com/hashicorp/raft v1.7.3\n## explicit\ngithub.com/hashicorp/raft\n",
			"vendor/github.com/hashicorp/raft/raft.go": "package raft",
		}, []string{"v1.7.3"}},
		"the author's own copy": {map[string]string{
			"go.mod":       module + "replace github.com/hashicorp/raft => ./raft\n",
			"raft/go.mod":  "module github.com/hashicorp/raft\n",
			"raft/raft.go": "package raft",
		}, nil},
	} {
		dir := t.TempDir()
		c.files["main.go"] = "package main\nimport _ \"github.com/hashicorp/raft\"\nfunc main() {}"
		c.files["built.yaml"] = "build: {package: .}" + calls
		c.files["binary.yaml"] = "program: ./kv" + calls
		for file, text := range c.files {
			require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, file)), 0o755))
			require.NoError(t, os.WriteFile(filepath.Join(dir, file), []byte(text), 0o644))
		}
		out, err := exec.Command("go", "-C", dir, "build", "-o", "kv").CombinedOutput()
		require.NoError(t, err, "%s", out)

		for _, file := range []string{"built.yaml", "binary.yaml"} {
			d, err := Read(filepath.Join(dir, file))
			require.NoError(t, err)
			if d.Build != nil {
				d.recipes()
			}
			server, err := New(*d)
			require.NoError(t, err)
			bugs, versions := server.(target.UpstreamBugLister).UpstreamBugs()
			require.Equal(t, c.want, versions, "%s, %s", name, file)
			if c.want == nil {
				require.Empty(t, bugs)
				continue
			}
			require.Equal(t, "hashicorp/raft#695", bugs[0].Ref)
		}
	}
}
