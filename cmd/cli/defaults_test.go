//go:build integration

package cli

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
)

// The defaults file supplies the flags that are not given. Errors in it are reported with line and column.
func TestDefaultsOfADirectory(t *testing.T) {
	t.Chdir(t.TempDir())
	write := func(text string) { require.NoError(t, os.WriteFile(cmdline.DefaultsFile, []byte(text), 0o600)) }
	write("# ours\nrun:\n  nodes: 3\n  fleet: local\n  profile: fixed\n  nemesis: none\n  time-limit: 3s\n  rate: 300\n  bug: [stale-read, lease-read]\nserve: {port: 1}\n")
	code, stdout, stderr := typed(t, "run", "--rate", "400", "--seed", "1")
	require.NotEqual(t, child.Usage, code, stderr)
	require.Contains(t, stdout, "repeat: sunder run --bug stale-read,lease-read --fleet local --nemesis none --nodes 3 --profile fixed --rate 400 --time-limit 3s --seed 1\n")
	require.Contains(t, stdout, "raft/register/none seed 1")

	t.Setenv(child.OwnFlagsEnv, "1")
	code, _, stderr = typed(t, "run", "--nodes", "0")
	require.Equal(t, child.Usage, code)
	require.Contains(t, stderr, "at least one node, got 0", "a run that a suite makes has its own flags")
	require.NoError(t, os.Unsetenv(child.OwnFlagsEnv))

	write("run: {nemesis: none, hold: 1s}\n")
	code, _, stderr = typed(t, "run", "--schedule", "nowhere.yaml")
	require.Equal(t, child.Usage, code)
	require.Contains(t, stderr, "nowhere.yaml: no such file", "the file's nemesis makes room")
	write("run: [nodes\n")
	code, _, _ = typed(t, "version")
	require.Equal(t, child.Valid, code)

	for text, want := range map[string]string{
		"run:\n  nodse: 3\n":    "sunder.yaml:2:10: run.nodse: 'sunder run' has no flag --nodse",
		"run:\n  nodes: x\n":    "sunder.yaml:2:10: run.nodes: invalid argument \"x\"",
		"rnu:\n  nodes: 3\n":    "rnu: there is no command \"rnu\"",
		"run: [nodes\n":         "sunder.yaml: [1:6]",
		"run: 3\n":              "sunder.yaml:1:6: run: expected a mapping",
		"run:\n  target:\n":     "run.target: the value is missing",
		"run:\n  mix: {a: 1}\n": "run.mix: expected a word, a number or a list",
		"run:\n  format: x\n":   "sunder.yaml:2:11: run.format: ",
	} {
		write(text)
		code, _, stderr := typed(t, "run")
		require.Equal(t, child.Usage, code)
		require.Contains(t, stderr, want)
	}
}
