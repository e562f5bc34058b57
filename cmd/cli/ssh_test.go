//go:build linux && integration

package cli

import (
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/clitest"
	"github.com/sunder-dev/sunder/cmd/internal/hostsfile"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/fleet/fleettest"
	"github.com/sunder-dev/sunder/harness/fleet/provider"
	"github.com/sunder-dev/sunder/harness/fleet/ssh"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/targets/raft"
)

// This test runs alone: a run on other hosts does not measure who uses the processors, so it might not notice that
// other tests starve it.
func TestSSH(t *testing.T) {
	needNamespaces(t, "etcd")
	if !clitest.Isolated(t) {
		return
	}
	hosts := newLab(t)
	before := firewalls(t)

	t.Run("conformance", func(t *testing.T) {
		flags, entry := pflag.NewFlagSet("", pflag.ContinueOnError), Default().Targets["raft"]
		options := Default().parts(flags)
		require.NoError(t, flags.Set("hosts", hosts))
		fleettest.Test(t, fleettest.Config{Reuse: true, New: func() (node.Fleet, target.Target, error) {
			target, err := options.NewTarget["raft"](target.Config{})
			require.NoError(t, err)
			f, _, err := options.FleetOptions["ssh"].Open(t.Context(), provider.Config{
				Target: entry, Nodes: 3, Faults: Default().Fleets["ssh"].Can, Say: io.Discard,
			})
			return f, target, err
		}})
	})
	t.Run("from Go", func(t *testing.T) {
		c, err := hostsfile.Read(hosts)
		require.NoError(t, err)
		c.Agent = os.Args[0]
		fleet, err := ssh.Open(t.Context(), c, os.Args[0], false)
		require.NoError(t, err)
		target, err := raft.New(nil)
		require.NoError(t, err)
		sunder.Require(t, harness.Test{
			Target: target, Fleet: fleet, Nodes: len(c.Hosts), Lanes: sunder.NoFaults(), Rate: 100, MinRate: 1,
			TimeLimit: 3 * time.Second, Dir: t.TempDir(),
		})
	})
	t.Run("etcd is valid", func(t *testing.T) {
		args := slowFailovers.run(t, "--target etcd --hosts "+hosts, "kill leader", "isolate leader")
		stdout, stderr := live(t, child.Valid, args...)
		require.Contains(t, stderr, "(fleet ssh)")
		requireAnonymous(t, filepath.Dir(lastPage(stdout+stderr)), hosts)
	})
	t.Run("a speed is refused", func(t *testing.T) {
		code, _, stderr := typed(t, "run", "-o", t.TempDir(), "--target", "etcd", "--hosts", hosts, "--speed", "2")
		require.Equal(t, child.Usage, code, stderr)
		require.Contains(t, stderr, "speed 2 needs the fleet")
	})
	t.Run("stale reads are caught", func(t *testing.T) {
		flags := "--target etcd --serializable " + staleReads + " --hosts " + hosts
		stdout, _ := live(t, child.Invalid, untilStale.run(t, flags, "isolate leader")...)
		require.Regexp(t, notLinearizable, stdout)
	})
	t.Run("a killed agent", func(t *testing.T) { loseControl(t, hosts, "agent", syscall.SIGKILL, rand.New(rand.NewPCG(1, 1))) })
	t.Run("a hang-up", func(t *testing.T) {
		allowHangUps(t)
		loseControl(t, hosts, "controller", syscall.SIGHUP, rand.New(rand.NewPCG(1, 1)))
	})
	t.Run("a host that does not answer", func(t *testing.T) {
		file := writeFile(t, "hosts.yaml", "ssh: [ssh, -F, "+filepath.Dir(hosts)+"/ssh.conf, -p, '24']\nhosts: [{host: h1}]\n")
		code, _, stderr := typed(t, "run", "-o", t.TempDir(), "--hosts", file, "--nemesis", "kill")
		require.Equal(t, child.Error, code, stderr)
		require.Contains(t, stderr, "Connection refused")
	})
	require.Equal(t, before, firewalls(t))
}
