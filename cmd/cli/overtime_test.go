package cli

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/suite"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/target"
)

func TestFailoversOutlastTheTimeLimit(t *testing.T) {
	require.Contains(t, requireExit(t, child.Valid, "failover", "--target=etcd", "--dry-run"), "for at least 16s")
	schedule := writeFile(t, "schedule.json", `{"version": 1, "nodes": ["n1", "n2", "n3"], "faults": [
{"lane": "failover", "at": "50s", "for": "12s",
"fault": {"family": "kill", "nodes": ["n2"], "deeds": [{"deed": "kill", "nodes": ["n2"]}]}}]}`)
	out := requireExit(t, child.Valid, "failover", "--target=consul", "--dry-run", "--schedule", schedule)
	require.Regexp(t, "on 3 nodes .* for 1m5s", out)
}

func TestFailoverKeepsStockTimeoutsWithAnyFaults(t *testing.T) {
	a := app{Catalogue: Default()}
	plan := func(args ...string) *harness.Test {
		p, err := a.planOf(args)
		require.NoError(t, err)
		return p.Test
	}
	election := func(test *harness.Test) time.Duration { return test.Target.(target.TimingReporter).Timing().Election }
	require.Equal(t, time.Second, election(plan("--target=consul", "--profile=fixed")))

	schedule := "--schedule=" + writeFile(t, "schedule.yaml", "faults: [at 1s kill leader for 3s]")
	for name, stock := range map[string]time.Duration{"consul": 5 * time.Second, "etcd": time.Second} {
		for _, faults := range []string{"--nemesis=failover", "--nemesis=kill@leader", "--hold=3s", schedule} {
			test := plan("--target="+name, "--profile=failover", faults)
			require.Equal(t, stock, election(test), faults)
			repeated := plan(strings.Fields(test.About.Command)[2:]...)
			require.Equal(t, stock, election(repeated), test.About.Command)
		}
		for seed := range 10 {
			test := plan("--target="+name, "--stock-timeouts", "--seed="+strconv.Itoa(seed))
			require.Equal(t, stock, election(test), test.About.Command)
			require.Equal(t, 1, test.Speed)
		}
	}
}

func TestFailoverPlaysAScheduleOnItsOwnNodes(t *testing.T) {
	require.Contains(t, requireExit(t, child.Valid, "failover", "--dry-run"), "on 5 nodes")
	for nodes, want := range map[string]string{"": "on 3 nodes", "nodes: [n1, n2, n3, n4, n5]\n": "on 5 nodes"} {
		schedule := writeFile(t, "schedule.yaml", nodes+"faults: [at 1s kill leader for 3s]")
		require.Contains(t, requireExit(t, child.Valid, "failover", "--dry-run", "--schedule", schedule), want)
	}
}

func TestFailoverNeedsNoSimulatedDisks(t *testing.T) {
	require.Contains(t, requireExit(t, child.Valid, "failover", "--dry-run", "--fleet=local"), "fleet local")
}

func TestASearchAndItsReplayOutlastTheTimeLimit(t *testing.T) {
	require.Contains(t, requireExit(t, child.Valid, "run", "--profile=search", "--dry-run"), "for at least 30s")
	schedule := writeFile(t, "schedule.json", `{"version": 1, "nodes": ["n1", "n2", "n3"], "faults": [
{"lane": "search", "at": "33s", "for": "20s",
"fault": {"family": "kill", "nodes": ["n2"], "deeds": [{"deed": "kill", "nodes": ["n2"]}]}}]}`)
	replay := []string{"run", "--dry-run", "--nodes=3", "--schedule", schedule}
	require.Contains(t, requireExit(t, child.Valid, replay...), "for 56s")
	requireExit(t, child.Usage, append(replay, "--time-limit=10s")...) // no run of that length had such a fault
}

func TestOneNodeHasNoFailover(t *testing.T) {
	require.Contains(t, refusedRun(t, "--nemesis=failover", "--nodes=1"), "needs another node")
}

func TestASuiteWaitsForAllFailovers(t *testing.T) {
	a := app{Catalogue: Default()}
	c := suite.TestCase{}
	c.Target, c.Fleet, c.Workload, c.Nemesis = "consul", "auto", "register", "failover:25"
	require.Greater(t, a.atMost(c), 100*30*time.Second)
	c.Nemesis = "kill"
	require.Less(t, a.atMost(c), 30*time.Minute)
}
