package cli

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/suite"
)

func TestFailoversOutlastTheTimeLimit(t *testing.T) {
	require.Contains(t, requireExit(t, child.Valid, "failover", "--target=etcd", "--dry-run"), "for at least 16s")
	schedule := writeFile(t, "schedule.json", `{"version": 1, "nodes": ["n1", "n2", "n3"], "faults": [
{"lane": "failover", "at": "50s", "for": "12s",
"fault": {"family": "kill", "nodes": ["n2"], "deeds": [{"deed": "kill", "nodes": ["n2"]}]}}]}`)
	out := requireExit(t, child.Valid, "failover", "--target=consul", "--dry-run", "--schedule", schedule)
	require.Regexp(t, "on 3 nodes .* for 1m5s", out)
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
