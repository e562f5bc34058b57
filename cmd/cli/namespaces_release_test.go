//go:build linux && release

package cli

import (
	"encoding/json"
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
	"github.com/sunder-dev/sunder/cmd/internal/input"
)

// Correct servers are valid under each kind of fault.
func TestFaultsInNamespaces(t *testing.T) {
	needNamespaces(t, "etcd", "consul", "etcd@v3.6.15", "etcd@v3.6.16", "zookeeper")
	clitest.NeedTools(t, "python3")
	clitest.Parallel(t)
	for name, c := range map[string]struct {
		timetable
		flags, faults string
	}{
		"raft, packets":   {fastElections, "", "unplug leader, loss:some one, reorder one, duplicate one, corrupt one, rate one, flaky one"},
		"raft, replaced":  {fastElections, "--nodes 5", "replace leader, replace leader"},
		"raft, clocks":    {fastElections, "", "clock:fast leader, clock:slow leader"},
		"etcd":            {slowElections, "--target etcd --nodes 5", "partition:halves leader, pause leader, kill minority"},
		"etcd, replaced":  {slowElections, "--target etcd --sites 2,1", "replace one, replace leader"},
		"etcd, versions":  {slowElections, "--target etcd@v3.6.15,v3.6.16", "version one, version leader"},
		"etcd, quota":     {slowElections, "--target etcd --workload kv", "quota one, quota leader"},
		"etcd, locks":     {slowElections, "--target etcd --workload lock --ttl 1s", "pause holder, kill leader"},
		"etcd, internals": {slowElections, "--target etcd", "clock:fast leader, failpoint:crash:raftBeforeSave one, failpoint:stall:raftAfterSave one"},
		// No partitions: an isolated etcd leader may expire leases that are kept alive (docs/project/findings.md).
		"etcd, leases":         {slowElections, "--target etcd --workload lease", "kill leader, kill leader"},
		"etcd, own program":    {slowElections, "--target etcd --program " + cached(t, "etcd"), "isolate leader, kill one"},
		"consul, locks":        {slowElections, "--target consul --workload lock", "pause holder, pause holder, pause holder"},
		"zookeeper":            {slowElections, "--target zookeeper", "isolate one, kill leader"},
		"zookeeper, elections": {slowElections, "--target zookeeper --workload election --ttl 1s", "pause holder, pause holder"},
		"described":            {fastElections, "--mix read=50,write=50 --target " + theStore, "isolate one, loss:some one"},
	} {
		t.Run(name, func(t *testing.T) {
			clitest.Parallel(t)
			stdout, _ := live(t, child.Valid, c.run(t, "--fleet netns "+c.flags, strings.Split(c.faults, ", ")...)...)
			require.FileExists(t, lastLine(stdout))
		})
	}
}

// After a partition of this length, TCP does not retransmit for about 20 s.
func TestRecoveryAfterALongPartition(t *testing.T) {
	needNamespaces(t)
	clitest.NeedTools(t, "python3")
	clitest.Parallel(t)
	long := timetable{hold: 37 * time.Second, tail: fastElections.tail}
	for name, target := range map[string]string{
		"raft":      "raft",
		"paxos":     "paxos",
		"maelstrom": root + "/docs/examples/maelstrom/register.yaml --mix read=50,write=50",
	} {
		t.Run(name, func(t *testing.T) {
			clitest.Parallel(t)
			live(t, child.Valid, long.run(t, "--fleet netns --recover-timeout 10s --target "+target, "isolate n3")...)
		})
	}
}

func TestTheDefaultRunOfEtcd(t *testing.T) {
	clitest.Parallel(t)
	needNamespaces(t, "etcd")
	stdout, _ := live(t, child.Valid, "run", "-o", t.TempDir(), "--target", "etcd", "--seed", "1", "--known-bugs", "tolerate")
	require.Contains(t, stdout, "/random-faults seed 1")
}

// trySeeds runs a command line with up to leastSeeds seeds, until one of some checkers finds a violation.
// It is for violations that need a race; recorded histories test their verdicts.
func trySeeds(t *testing.T, flags string, checkers ...string) {
	t.Helper()
	for seed := 1; seed <= leastSeeds; seed++ {
		code, stdout, stderr := typed(t, append([]string{"run", "-o", t.TempDir(), "--fleet", "netns", "--seed", strconv.Itoa(seed)}, strings.Fields(flags)...)...)
		require.Contains(t, []int{child.Valid, child.Invalid, child.Unknown}, code, "%s%s", stdout, stderr)
		violated := resultsOf(t, stdout).Summary.Violated
		if slices.ContainsFunc(checkers, func(name string) bool { return slices.Contains(violated, name) }) {
			require.Equal(t, child.Invalid, code, stdout)
			return
		}
		t.Logf("seed %d did not find it:\n%s", seed, stdout)
	}
	require.Failf(t, "not found", "by %v, in %d runs of %s", checkers, leastSeeds, flags)
}

// smallCluster are the flags of a search that randomizes nothing but its faults.
const smallCluster = "--profile fixed --nodes 3 --rate 400 "

// A real server tolerates disk errors. The test checks that system calls really failed: otherwise each fault would be a
// plain power failure, and the run would also be valid.
func TestDisksFailInNamespaces(t *testing.T) {
	clitest.Parallel(t)
	needNamespaces(t, "etcd")
	// A leader whose disk fails is down, so the fault must outlast an election for any write to succeed.
	lasting := slowElections.run(t, "--target etcd --fleet netns", "disk-error:sync one", "disk-error:write leader", "disk-error:full one")
	// Without a sentence, the errors are brief, and a power failure follows.
	brief := append(strings.Fields("run "+smallCluster+"--target etcd --fleet netns --known-bugs tolerate --seed 1 "+
		"--nemesis disk-error:sync@follower,disk-error:write@follower=1s/2s --time-limit 10s -o"), t.TempDir())
	for _, args := range [][]string{lasting, brief} {
		stdout, _ := live(t, child.Valid, args...)
		h, _, err := input.Open(filepath.Dir(lastLine(stdout)), input.Auto, os.Stderr)
		require.NoError(t, err)
		failed := 0
		for _, f := range h.Notes().Faults {
			var seen struct {
				Failed []string `json:"disk_failed"`
			}
			require.NoError(t, json.Unmarshal(f.Evidence, &seen))
			failed += len(seen.Failed)
		}
		require.Positive(t, failed)
	}
}

// A real server stops at the named failpoint, even in code that only an operator's request reaches.
func TestFailpointsInNamespaces(t *testing.T) {
	clitest.Parallel(t)
	needNamespaces(t, "etcd")
	schedule := filepath.Join(t.TempDir(), "faults.yaml")
	require.NoError(t, os.WriteFile(schedule, []byte(`faults:
  - at 1s failpoint:stall:raftBeforeSave:300ms n1 for 100ms
  - at 2s failpoint:crash:defragBeforeRename n1 for 3s
  - at 9s failpoint-power:torn:walBeforeSync n2 for 3s
  - at 14s failpoint:error:beforeWriteMetaError n3 for 3s
`), 0o644))
	stdout, _ := live(t, child.Valid, "run", "-o", t.TempDir(), "--profile", "fixed", "--target", "etcd", "--nodes", "3",
		"--rate", "400", "--schedule", schedule, "--time-limit", "21s", "--fleet", "netns", "--seed", "1", "--known-bugs", "tolerate")
	h, _, err := input.Open(filepath.Dir(lastLine(stdout)), input.Auto, os.Stderr)
	require.NoError(t, err)
	var caught []map[string]string
	for _, f := range h.Notes().Faults {
		var seen struct {
			At map[string]string `json:"stood_at"`
		}
		require.NoError(t, json.Unmarshal(f.Evidence, &seen))
		caught = append(caught, seen.At)
	}
	require.Equal(t, []map[string]string{
		{"n1": "raftBeforeSave"}, {"n1": "defragBeforeRename"}, {"n2": "walBeforeSync"}, {"n3": "beforeWriteMetaError"},
	}, caught)
	require.Regexp(t, `"raftBeforeSave":"go.etcd.io/etcd/server/v3/etcdserver/raft.go:\d+"`, string(h.Notes().Faults[0].Evidence))
	log, err := os.ReadFile(filepath.Join(filepath.Dir(lastLine(stdout)), "logs", "n3.log"))
	require.NoError(t, err)
	require.Contains(t, string(log), "injected by sunder at beforeWriteMetaError", "the server itself saw the error")
}

// Under a partition, two Redis servers accept writes and two clients hold one lock.
func TestRedisInNamespaces(t *testing.T) {
	needNamespaces(t, "redis")
	clitest.Parallel(t)
	live(t, child.Valid, short(t, "--target", "redis", "--nodes", "3", "--fleet", "netns", "--nemesis", "none")...)
	const split = smallCluster + "--target redis --nemesis partition:isolate@leader=7s/1s --time-limit 24s "
	trySeeds(t, split+"--workload lock --fencing=false", "mutex")
	trySeeds(t, split+"--workload lease", "lease")
}

// NATS syncs every two minutes, so a power failure loses acknowledged writes. Either clients notice (linear), or the
// remaining data is inconsistent and the stream never elects a leader again ("last sequence mismatch", found by
// recovery). Neither happens with --sync always.
func TestNATSInNamespaces(t *testing.T) {
	needNamespaces(t, "nats")
	clitest.Parallel(t)
	trySeeds(t, smallCluster+"--target nats --nemesis power@all=300ms/12s --time-limit 14s", "linear", "recovery")
	blackout := timetable{hold: 300 * time.Millisecond, tail: natsElections.tail}
	live(t, child.Valid, blackout.run(t, "--target nats --fleet netns --sync always", "power:lost all")...)
}

// An isolated ZooKeeper server closes its clients' connections, but a delayed one serves stale reads.
func TestLocalReadsOfZooKeeper(t *testing.T) {
	needNamespaces(t, "zookeeper")
	clitest.Parallel(t)
	trySeeds(t, smallCluster+"--target zookeeper --consistency local --nemesis delay --mix read=80,write=20 --fail-fast", "linear")
}

// A run with default settings finds a bug planted in a real server's source.
func TestABugOfARealServer(t *testing.T) {
	needNamespaces(t, "etcd@v3.6.16+bugs")
	clitest.Parallel(t)
	trySeeds(t, "--target etcd --bug etcd-read-local --workload register --fail-fast", "linear")
}

// Inside a container, the netns fleet works with the options that its error message recommends.
func TestInsideAContainer(t *testing.T) {
	needContainers(t)
	_, stdout, stderr := typed(t, "images", "build", "raft")
	image, _, made := strings.Cut(stdout, " is ready")
	require.True(t, made, stdout+stderr)
	run := func(options ...string) (int, string) {
		args := append([]string{"run", "--rm", "--tmpfs", "/runs:mode=1777"}, options...)
		cmd := exec.CommandContext(t.Context(), "docker", append(append(args, image), short(t, "--target", "raft",
			"--fleet", "netns", "--nodes", "3", "-o", "/runs")...)...)
		output, _ := cmd.CombinedOutput()
		return cmd.ProcessState.ExitCode(), string(output)
	}
	code, text := run()
	require.Equal(t, child.Error, code, text)
	require.Contains(t, text, "start it with --security-opt seccomp=unconfined --security-opt apparmor=unconfined")
	named := []string{"--security-opt", "seccomp=unconfined", "--security-opt", "apparmor=unconfined"}
	for _, more := range [][]string{nil, {"--security-opt", "systempaths=unconfined"}, {"--user", "1000:1000"}} {
		code, text = clitest.RetryStarved(t, func() (int, string) { return run(append(more, named...)...) })
		require.Equal(t, child.Valid, code, text)
	}
}
