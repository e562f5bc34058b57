//go:build linux && release

package cli

import (
	"flag"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/clitest"
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/harness/target"
)

var moments = flag.Int("ssh.moments", 10, "how often each process of a run over ssh is killed or stopped")

func TestNoFaultOutlivesItsRun(t *testing.T) {
	for victim := range victims {
		t.Run(victim, func(t *testing.T) {
			clitest.Parallel(t)
			if !clitest.Isolated(t) {
				return
			}
			hosts, r := newLab(t), rand.New(rand.NewPCG(1, uint64(len(victim))))
			for i := range *moments {
				loseControl(t, hosts, victim, []syscall.Signal{syscall.SIGKILL, syscall.SIGSTOP}[i%2], r)
			}
		})
	}
}

// If the agents and their guards all hang, the kernel ends the cuts.
func TestCutsExpire(t *testing.T) {
	clitest.Parallel(t)
	if !clitest.Isolated(t) {
		return
	}
	run := exec.CommandContext(t.Context(), os.Args[0], "run", "--profile", "fixed", "-o", t.TempDir(), "--hosts", newLab(t),
		"--time-limit", "10m", "--nemesis", "partition:isolate=5m/1s")
	require.NoError(t, run.Start())
	cut := func() bool { return strings.Contains(firewalls(t), "elements") }
	require.Eventually(t, cut, time.Minute, 100*time.Millisecond)
	for _, id := range processes(t, `^\S+ agent (stdio|guard)`) {
		require.NoError(t, syscall.Kill(id, syscall.SIGSTOP))
	}
	require.Eventually(t, func() bool { return !cut() }, 20*time.Second, 100*time.Millisecond)
	require.Contains(t, firewalls(t), "table ip sunder-", "no process has cleaned up")
	require.Error(t, run.Wait())
}

// This test runs alone, for the same reason as TestSSH.
func TestClocksFailpointsAndARestoreOverSSH(t *testing.T) {
	needNamespaces(t, "etcd")
	newEtcd := Default().parts(pflag.NewFlagSet("", pflag.ContinueOnError)).NewTarget["etcd"]
	etcd, err := newEtcd(target.Config{Version: Default().Targets["etcd"].Version})
	require.NoError(t, err)
	for _, tool := range etcd.(target.Restorable).RestoreTools() { // an isolated test reaches no module proxy
		_, err := programs.Program(t.Context(), tool, runtime.GOARCH, false, io.Discard)
		require.NoError(t, err)
	}
	if !clitest.Isolated(t) {
		return
	}
	hosts, faults := newLab(t), timetable{hold: 3 * time.Second, tail: slowFailovers.tail}
	stdout, _ := live(t, child.Valid, faults.run(t, "--target etcd --restore --hosts "+hosts,
		"clock:fast n1", "failpoint:crash:raftBeforeSave n2")...)
	require.Regexp(t, `restore +valid`, stdout)
	require.NotContains(t, unwrapped(stdout), "cannot read disks")
	left, err := filepath.Glob(filepath.Dir(hosts) + "/home/.cache/sunder/remote/data-*")
	require.NoError(t, err)
	require.Empty(t, left)
}
