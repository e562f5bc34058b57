package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
)

// No case contacts the cluster: each is refused, or only prints its plan.
func TestAnAttachedClusterGetsOnlyNamedFaults(t *testing.T) {
	file := writeFile(t, "attach.yaml", `cluster: c1
nodes:
  n1: {client: "http://127.0.0.1:1"}
  n2: {client: "http://127.0.0.1:2"}
  n3: {client: "http://127.0.0.1:3"}
faults:
  pause: {do: ["true"], undo: ["true"], check: ["false"]}
  kill: {do: ["true"], undo: ["true"], check: ["false"]}
`)
	suite := func(fields string) string {
		return "suite --list " + writeFile(t, "s.yaml", "runs: [{target: etcd, flags: {attach: "+file+"}"+fields+"}]")
	}
	const refused = "only the faults that you name"
	flags := " --target etcd --dry-run --attach " + file
	for _, c := range []struct {
		args string
		code int
		says string
	}{
		{"run" + flags, child.Valid, "no faults"},
		{"run --nemesis pause@leader" + flags, child.Valid, "pause, do"},
		{"run --nemesis pause+partition:isolate" + flags, child.Usage, "no commands for partition"},
		{"run --nemesis mix" + flags, child.Usage, refused},
		{"run --nemesis watch" + flags, child.Usage, refused},
		{"run --profile failover" + flags, child.Usage, refused},
		{"failover" + flags, child.Usage, refused},
		{"failover --nemesis failover" + flags, child.Valid, "kill, do"},
		{suite(""), child.Valid, "etcd/attach/(default)/(default)"},
		{suite(", nemesis: mix"), child.Usage, refused},
		{"search --target etcd --attach " + file, child.Usage, "--attach"},
	} {
		t.Chdir(t.TempDir())
		code, stdout, stderr := typed(t, strings.Fields(c.args)...)
		require.Equal(t, c.code, code, "%s: %s", c.args, stderr)
		require.Contains(t, unwrapped(stdout+stderr), c.says, c.args)
	}
}
