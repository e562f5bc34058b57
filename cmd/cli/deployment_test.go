//go:build linux && integration

package cli

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/clitest"
)

// The example files use mutual TLS and authentication.
func TestServerConfigurations(t *testing.T) {
	needNamespaces(t, "etcd", "consul")
	clitest.Parallel(t)
	for target, file := range map[string]string{"etcd": "etcd.yaml", "consul": "consul.hcl"} {
		t.Run(target, func(t *testing.T) {
			clitest.Parallel(t)
			flags := "--target " + target + " --verbose --auth --workload access,register --server-config ../../docs/examples/deployment/" + file
			args := timetable{hold: slowFailovers.hold, rest: 2 * time.Second, tail: slowFailovers.tail}.run(t, flags, "kill leader")
			stdout, stderr := live(t, child.Valid, args...)
			require.Regexp(t, `linear \(access\) +valid`, stdout)
			require.Contains(t, stderr, "From your file: ")
		})
	}
}

// Consul needs no tool for it. The release tier restores etcd.
func TestConsulIsRestored(t *testing.T) {
	needNamespaces(t, "consul")
	clitest.Parallel(t)
	stdout, _ := live(t, child.Valid, slowFailovers.run(t, "--target consul --restore --workload wait,register", "isolate n1")...)
	require.Regexp(t, `restore +valid +3 members restored`, stdout)
}

func TestTheEnvironmentCannotMoveEtcd(t *testing.T) {
	needNamespaces(t, "etcd")
	decoy := t.TempDir()
	t.Setenv("ETCD_WAL_DIR", decoy+"/wal")
	t.Setenv("ETCD_CONFIG_FILE", writeFile(t, "etcd.yaml", "data-dir: "+decoy))
	_, stderr := live(t, child.Valid, slowElections.run(t, "--target etcd --workload register", "kill one")...)
	require.Contains(t, unwrapped(stderr), "ETCD_CONFIG_FILE, ETCD_WAL_DIR")
	requireEmptyDir(t, decoy)
}

// Only the server knows that these values are wrong.
func TestAServerThatRejectsItsSettingsIsQuoted(t *testing.T) {
	clitest.Parallel(t)
	for target, c := range map[string]struct{ text, printed string }{
		"etcd":   {"ETCD_NAME=a\nGOMEMLIMIT=1GB\n", "malformed GOMEMLIMIT"},
		"consul": {"performance { raft_multiplier = 11 }", "raft_multiplier cannot be 11"},
	} {
		needNamespaces(t, target)
		code, _, stderr := typed(t, "run", "-o", t.TempDir(), "--fleet", "netns", "--nodes", "3", "--target", target,
			"--server-config", writeFile(t, "file", c.text))
		require.Equal(t, child.Usage, code, stderr)
		require.Regexp(t, "the server rejects your settings; n. said.*"+c.printed, unwrapped(stderr))
	}
}
