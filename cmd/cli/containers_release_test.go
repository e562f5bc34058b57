//go:build release

package cli

import (
	"context"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/clitest"
	"github.com/sunder-dev/sunder/harness/cluster"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/targets/etcd"
)

// aCluster launches a real etcd cluster and waits until it serves.
func aCluster(t *testing.T, nodes int) (*cluster.Cluster, *etcd.Target) {
	target, err := etcd.New(etcd.DefaultVersion, false, nil)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, target.Close()) })
	f, _ := openDocker(t, "etcd")
	c := cluster.New(target, f, node.Names(nodes), func(node string) { t.Errorf("%s ended by itself", node) })
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	require.NoError(t, c.Launch(t.Context(), 1, func(string) io.Writer { return io.Discard }))
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	require.NoError(t, c.Serving(ctx))
	return c, target
}

// In a 3-2 partition of etcd, the minority with the old leader serves no linearizable request, and the majority elects
// a new leader and serves.
func TestEtcdCutInTwo(t *testing.T) {
	needContainers(t, "etcd")
	c, system := aCluster(t, 5)
	old := c.View(t.Context()).Leaders[0]
	others := slices.DeleteFunc(slices.Clone(c.Nodes()), func(n string) bool { return n == old })
	minority, majority := []string{old, others[0]}, others[1:]
	at := func(node string, serializable bool) *etcd.Client {
		reader := &etcd.Target{Serializable: serializable}
		client, err := reader.Dial(t.Context(), c.Node(node))
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, client.Close()) })
		return client.(*etcd.Client)
	}
	within := func(d time.Duration) context.Context {
		ctx, cancel := context.WithTimeout(t.Context(), d)
		t.Cleanup(cancel)
		return ctx
	}
	before, err := at(old, false).Write(within(10*time.Second), "k", "before")
	require.NoError(t, err)
	require.Equal(t, before.Revision, before.Version)
	require.NotZero(t, before.Term)

	var links []node.Link
	for _, m := range minority {
		for _, n := range majority {
			links = append(links, node.Link{From: m, To: n}.Both()...)
		}
	}
	in := c.NewInjection()
	require.NoError(t, in.Impair(t.Context(), node.Impairment{Drop: true}, links...))

	require.Eventually(t, func() bool {
		_, err := at(majority[0], false).Write(within(time.Second), "k", "during")
		return err == nil
	}, 30*time.Second, 50*time.Millisecond, "the majority serves")
	leaders := c.View(t.Context()).Leaders
	require.True(t, slices.ContainsFunc(leaders, func(n string) bool { return slices.Contains(majority, n) }), "it has a leader of its own: %v", leaders)
	for _, n := range minority {
		_, err := at(n, false).Write(within(2*time.Second), "k", "split")
		require.Error(t, err, "%s must not serve writes", n)
		require.NotErrorAs(t, err, new(target.Refusal))
		_, _, err = at(n, false).Read(within(2*time.Second), "k")
		require.Error(t, err, "%s must not serve linearizable reads", n)
		value, _, err := at(n, true).Read(within(2*time.Second), "k")
		require.NoError(t, err)
		require.Equal(t, "before", *value, "what etcd documents of serializable reads")
	}
	require.NoError(t, in.Heal(t.Context()))
	require.NoError(t, c.Serving(within(30*time.Second)))
	for _, n := range minority {
		value, now, err := at(n, false).Read(within(10*time.Second), "k")
		require.NoError(t, err)
		require.NotEqual(t, "before", *value)
		require.Greater(t, now.Version, before.Version)
		require.Greater(t, now.Term, before.Term)
	}
	// All nodes report the same hash at the same revision.
	hashes := map[string]bool{}
	for _, n := range c.Nodes() {
		require.Eventually(t, func() bool {
			h, err := system.Hash(within(time.Second), c.Node(n), before.Revision)
			hashes[h.Sum] = true
			return err == nil && h.Revision == before.Revision
		}, 10*time.Second, 50*time.Millisecond)
	}
	require.Len(t, hashes, 1)
}

func TestNATSInContainers(t *testing.T) {
	needContainers(t, "nats")
	clitest.Parallel(t)
	live(t, child.Valid, natsElections.run(t, "--fleet docker --target nats", "kill one", "isolate one")...)
}

func TestNetworkFaultsInContainers(t *testing.T) {
	needContainers(t)
	clitest.Parallel(t)
	live(t, child.Valid, fastElections.run(t, "--fleet docker", "unplug leader", "loss:some one", "pause leader")...)
}

func TestUnsyncedWritesAreLostInContainers(t *testing.T) {
	needContainers(t, "etcd")
	clitest.Parallel(t)
	faults := timetable{hold: time.Second, rest: 2 * time.Second, tail: slowElections.tail}
	_, stderr := live(t, child.Invalid,
		faults.run(t, "--fleet docker --target etcd --target-flag unsafe-no-fsync=true --recover-timeout 10s", "power:lost all")...)
	require.Contains(t, stderr, "SYS_ADMIN")
}

func TestAnUpgradeAndARestoreInContainers(t *testing.T) {
	needContainers(t, "etcd", "etcd@v3.6.16")
	clitest.Parallel(t)
	stdout, _ := live(t, child.Valid, append(strings.Fields("run --fleet docker --target etcd@v3.6.16,v3.7.5 --nodes 3 --seed 1 "+
		"--time-limit 40s --workload register --restore --nemesis upgrade=1s/5s+partition,power@one"), "-o", t.TempDir())...)
	require.Regexp(t, `upgrade +valid`, stdout)
	require.Regexp(t, `restore +valid +3 members restored`, stdout)
}

// The moments lie between the creation of the first container and the first faults.
func TestNothingOutlivesAKilledControllerInContainers(t *testing.T) {
	needContainers(t, "etcd")
	r := rand.New(rand.NewPCG(1, 1))
	for i := range 5 {
		out := t.TempDir()
		run := exec.Command(os.Args[0], "run", "-o", out, "--fleet", "docker", "--target", "etcd", "--disk-faults", "--seed", strconv.Itoa(i))
		require.NoError(t, run.Start())
		var dirs []string
		require.Eventually(t, func() bool {
			dirs, _ = filepath.Glob(filepath.Join(out, "*-etcd-*")) // the pattern is valid
			return len(dirs) > 0 && ours(t, filepath.Base(dirs[0])) != ""
		}, time.Minute, 10*time.Millisecond)
		time.Sleep(time.Duration(r.Int64N(int64(time.Second) << i)))
		require.NoError(t, run.Process.Kill())
		require.Error(t, run.Wait())

		requireExit(t, child.Valid, "clean")
		require.Empty(t, ours(t, filepath.Base(dirs[0])))
		mounts, _ := os.ReadFile("/proc/self/mountinfo") // only Linux has it
		require.NotContains(t, string(mounts), "/volumes/sunder-")
	}
}

// Reads that are documented as possibly stale are caught and drawn in the report.
func TestStaleReadsInContainers(t *testing.T) {
	needContainers(t, "etcd", "consul")
	clitest.Parallel(t)
	for target, weaker := range map[string]string{"etcd": "--serializable", "consul": "--consistency stale"} {
		t.Run(target, func(t *testing.T) {
			clitest.Parallel(t)
			stdout, _ := live(t, child.Invalid, untilStale.run(t, staleReads+" --verbose --fleet docker --target "+target+" "+weaker, "isolate leader")...)
			require.Regexp(t, notLinearizable, stdout)
			require.Regexp(t, `leader +valid`, stdout)
			page, err := os.ReadFile(lastLine(stdout))
			require.NoError(t, err)
			require.Contains(t, string(page), `class="op culprit"`, "the drawn picture")
			require.NotRegexp(t, `(?m)^repeat: .*true`, stdout, "the repeated command has boolean flags without a value")
		})
	}
}

// natsElections suits NATS, whose elections take up to 9 s.
var natsElections = timetable{hold: 12 * time.Second, tail: 14 * time.Second}
