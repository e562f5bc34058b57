package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
)

func TestANamedBugIsProvokedOrRefused(t *testing.T) {
	for _, c := range []struct {
		flags, bugs string
		exit        int
		says        string
	}{
		{"etcd --workload kv", "etcd#22376", child.Valid, "Workload: kv"},
		{"etcd --workload register", "etcd#22376", child.Usage, "no workload of the run sends the requests"},
		{"etcd --workload register", "etcd#18667,consul/parent-tombstone", child.Valid, "Workload: register"},
		{"consul --clients 4", "consul/parent-tombstone", child.Valid, "Workload: tree"},
		{"etcd --nemesis power", "etcd/lost-rename", child.Valid, "Nemesis: power"},
		{"etcd --nemesis kill", "etcd/lost-rename", child.Usage, "the nemesis has no fault that provokes"},
		{"etcd --nodes 1", "etcd/lost-rename", child.Usage, "needs at least 2 nodes"},
		{"consul --program /bin/sh", "hashicorp/raft#695", child.Usage, "needs a server that sunder builds"},
		{"consul --nemesis none", "hashicorp/raft#612", child.Usage, "the nemesis has no fault that provokes"},
	} {
		args := strings.Fields("run --dry-run --seed 1 --known-bugs fail:" + c.bugs + " --target " + c.flags)
		code, stdout, stderr := typed(t, args...)
		require.Equal(t, c.exit, code, stderr)
		require.Contains(t, stdout+stderr, c.says)
	}
}
