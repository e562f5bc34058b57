package described

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// install creates programs below a new directory, whose name has characters that are special in patterns.
func install(t *testing.T, programs ...string) (dir string) {
	top, err := filepath.EvalSymlinks(t.TempDir())
	require.NoError(t, err)
	dir = filepath.Join(top, "[a] b")
	for _, program := range programs {
		path := filepath.Join(dir, program)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
		require.NoError(t, os.WriteFile(path, nil, 0o755))
	}
	return dir
}

func TestAPatternFindsTheNewestVersion(t *testing.T) {
	dir := install(t, "db/9.6/server", "db/16/server", "db/15/server", "db/17/client", "path/other")
	t.Setenv("PATH", filepath.Join(dir, "path"))
	for pattern, want := range map[string]string{
		"db/*/server": "db/16/server", "db/15/server": "db/15/server", "db/*/other": "path/other",
	} {
		got, err := findProgram(dir, pattern)
		require.NoError(t, err)
		require.Equal(t, filepath.Join(dir, want), got)
	}
	_, err := findProgram(dir, "db/*/missing")
	require.ErrorIs(t, err, exec.ErrNotFound)
	require.ErrorContains(t, err, "no program matches "+dir+"/db/*/missing")
}

func TestAFlagCanReplaceAMissingProgramDir(t *testing.T) {
	dir := install(t, "server", "opt/16/helper-of-server")
	d, err := Parse(filepath.Join(dir, "db.yaml"), []byte(`flags: {bin: "usr/*"}
program: ./server
arguments: ['{{programDir (print (flag "bin") "/helper-of-server")}}']
read: {method: GET, path: "/{{.Key}}"}
write: {method: PUT, path: "/{{.Key}}", body: "{{.Value}}"}
`))
	require.NoError(t, err)

	_, err = New(*d)
	require.ErrorIs(t, err, exec.ErrNotFound)

	system, err := New(*d, "--bin=opt/*")
	require.NoError(t, err)
	require.Equal(t, filepath.Join(dir, "opt/16"), system.Spec(d.placeholder("n1", 1)).Command[1])
}
