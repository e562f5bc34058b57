package consul

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/targets/internal/deploy"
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

func TestPromotionDelay(t *testing.T) {
	const slow = `autopilot { server_stabilization_time = "90s" }`
	for config, want := range map[string]time.Duration{"server = true": 10 * time.Second, slow: 90 * time.Second} {
		target, err := deployedWith(t, deploy.Options{}, config)
		require.NoError(t, err)
		require.Equal(t, want, target.PromotionDelay(), config)
	}
	require.Equal(t, time.Second, (&Target{}).PromotionDelay(), "sunder's own settings")

	target, err := New(DefaultVersion, Consistent, []string{"-hcl=" + slow})
	require.NoError(t, err)
	target.SetSpeed(5)
	require.Equal(t, 18*time.Second, target.PromotionDelay(), "a flag, in real time")
}

func TestAMultiplierInAFileOfTheFlagsIsKept(t *testing.T) {
	target := &Target{Flags: []string{"-config-file=mine.hcl"}}
	target.fromFlags.files = target.fromFlags.files.With("performance.raft_multiplier", 8)
	require.NotContains(t, strings.Join(target.Spec(node.Placement{Node: "n1"}).Command, " "), "raft_multiplier")
	require.False(t, target.Traits()[history.ShortTimeouts])
	require.Zero(t, target.Timing(), "flags make it unknown")
}
