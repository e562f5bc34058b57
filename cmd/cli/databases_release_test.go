//go:build release

package cli

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/clitest"
)

// Each violation here has a control run without it.
func TestTheExampleDatabases(t *testing.T) {
	clitest.Parallel(t)
	const (
		all    = "--workload append,wr,set,bank,counter"
		weaker = "isolation=repeatable read"
	)
	for name, c := range map[string]struct{ example, targetFlag, flags, violation string }{
		"serializable":    {"postgres", "", all, ""},
		"write skew":      {"postgres", weaker, "", "write skew"},
		"snapshots":       {"postgres", weaker, "--consistency-model snapshot-isolation", ""},
		"lost update":     {"galera", "", "", "snapshot isolation is violated"},
		"wrong total":     {"galera", "", "--workload bank", "bank/wrong-total"},
		"checked updates": {"galera", "snapshot_isolation=ON", all, ""},
		"shards":          {"redis-cluster", "", "--workload register,set,counter", ""},
		"failover":        {"redis-cluster", "", "--workload set --set-size 20 --nemesis partition:isolate@n1=10s/3s", "finding: set/lost"},
	} {
		t.Run(name, func(t *testing.T) {
			needNamespaces(t, "example:"+c.example)
			args := strings.Fields("run -v --seed 1 --time-limit 10s --recover-timeout 10s --nemesis none --target example:" + c.example + " " + c.flags)
			if c.targetFlag != "" {
				args = append(args, "--target-flag", c.targetFlag)
			}
			args = append(args, "-o", t.TempDir())
			if c.violation == "" {
				live(t, child.Valid, args...)
				return
			}
			withMoreTime(t, 20*time.Second, func(limit string) bool {
				code, stdout, stderr := typed(t, append(args, "--time-limit", limit)...)
				t.Log(stdout, stderr)
				return code == child.Invalid && strings.Contains(stdout, c.violation)
			})
		})
	}
}

func TestTheDoctorTriesEveryOperationOfADriver(t *testing.T) {
	needNamespaces(t, "example:postgres")
	stdout, _ := live(t, child.Valid, "doctor", "--target", "example:postgres")
	for _, step := range []string{"cas 1 to 2", "txn append", "txn w", "elements", "transfer", "count"} {
		require.Contains(t, stdout, "ok   "+step+" at n1")
	}
}
