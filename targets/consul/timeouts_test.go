package consul

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
)

func TestStockTimeouts(t *testing.T) {
	for stock, election := range map[bool]time.Duration{false: time.Second, true: 5 * time.Second} {
		target := &Target{}
		if stock {
			target.UseStockTimeouts()
		}
		command := strings.Join(target.Spec(node.Placement{Node: "n1"}).Command, " ")
		require.Equal(t, !stock, strings.Contains(command, "raft_multiplier"))
		require.Equal(t, !stock, target.Traits()[history.ShortTimeouts])
		require.Equal(t, election, target.Timing().Election)
	}
}

func TestAMultiplierInAFileOfTheFlagsIsKept(t *testing.T) {
	target := &Target{Flags: []string{"-config-file=mine.hcl"}}
	target.fromFlags.files = target.fromFlags.files.With("performance.raft_multiplier", 8)
	require.NotContains(t, strings.Join(target.Spec(node.Placement{Node: "n1"}).Command, " "), "raft_multiplier")
	require.False(t, target.Traits()[history.ShortTimeouts])
	require.Zero(t, target.Timing(), "flags make it unknown")
}
