package cli

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/targetset"
)

func TestUnrelatedCheckers(t *testing.T) {
	for bugs, want := range map[string]string{
		"":                     "",
		"stale-read":           "leader monotonic state log recovery",
		"two-votes":            "monotonic recovery",
		"vote-stale-log":       "leader monotonic",
		"ack-before-fsync":     "",
		"no-step-down":         "leader monotonic state log",
		"etcd-wal-not-synced":  "monotonic",
		"etcd-read-local":      "leader monotonic recovery",
		"etcd-watch-silent":    "leader monotonic recovery wire stored",
		"stale-read two-votes": "monotonic recovery",
	} {
		got := Default().targets().UnrelatedTo(strings.Fields(bugs), Default().Checkers)
		require.ElementsMatch(t, strings.Fields(want), got, bugs)
	}
}

// The simulation shows which properties of Raft a bug breaks. The checkers of those properties must count.
func TestNoTrueFindingIsUnrelated(t *testing.T) {
	checkerOf := map[string]string{
		"Election Safety": "leader", "Leader Append-Only": "state", "Leader Completeness": "state", "Log Matching": "state",
		"State Machine Safety": "state", "Read Freshness": "linear", "Progress": "recovery",
	}
	for _, b := range Default().targets().Bugs() {
		related := targetset.Finders(b.Bug)
		for _, property := range b.Breaks {
			require.Contains(t, checkerOf, property)
			related = append(related, checkerOf[property])
		}
		for _, checker := range Default().targets().UnrelatedTo([]string{b.Name}, Default().Checkers) {
			require.False(t, slices.Contains(related, checker), "%s can cause a violation of %s", b.Name, checker)
		}
	}
}
