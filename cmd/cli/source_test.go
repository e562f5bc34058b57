package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
)

// No case may run the go command: the tree has only the two files that declare versions.
func TestPlansWithASource(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"api/version/version.go": "var (\n\tMinClusterVersion = \"3.0.0\"\n\tVersion = \"3.8.0-alpha.0\"\n)", "version/VERSION": "1.23.0-dev\n",
	} {
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755))
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644))
	}
	for args, c := range map[string]struct {
		code int
		want string
	}{
		"--target etcd":                                   {child.Valid, "Testing etcd@v3.8.0-alpha.0+source on"},
		"--target consul@source+race":                     {child.Valid, "Testing consul@v1.23.0+source+race on"},
		"--target etcd@v3.7.5,source --nemesis upgrade":   {child.Valid, "Testing etcd@v3.7.5,v3.8.0-alpha.0+source on"},
		"--target etcd --pinned-source v3.7.1=/elsewhere": {child.Valid, "Testing etcd@v3.7.1+source on"},
		"--target etcd@v3.7.5":                            {child.Usage, "--source would not be tested"},
		"--target etcd --source=":                         {child.Usage, "--source: name a directory"},
		"--target etcd --program /bin/sh":                 {child.Usage, "--program would replace"},
		"--target etcd --source testdata":                 {child.Usage, "is not the top directory of etcd"},
		"--target raft":                                   {child.Usage, "cannot build raft from a working tree"},
	} {
		code, out, errs := typed(t, append([]string{"run", "--dry-run", "--source", dir}, strings.Fields(args)...)...)
		require.Equal(t, c.code, code, "%s: %s", args, errs)
		require.Contains(t, out+errs, c.want, args)
		require.NotContains(t, out, "pinned")
	}
	code, _, errs := typed(t, "search", "--base", "main")
	require.Equal(t, child.Usage, code)
	require.Contains(t, errs, "--base: it needs --source")
	code, _, errs = typed(t, "search", "--target=etcd", "--source", dir, "--base=main", "--restore", "--workload=register")
	require.Equal(t, child.Usage, code)
	require.Contains(t, errs, "--base would use the etcdutl of your tree")
}
