//go:build integration

package cli

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/child"
)

// The run ends as soon as the bug shows, so its time limit costs nothing.
func TestAMissingSyncOfADirectoryIsFoundAndNamed(t *testing.T) {
	needNamespaces(t)
	out := t.TempDir()
	requireExit(t, child.Invalid, "run", "--fleet", "netns", "--bug", "rename-not-synced", "--nodes", "3",
		"--nemesis", "power@all=300ms/2s", "--target-flag", "snapshot-every=200", "--profile", "fixed",
		"--time-limit", "5m", "--fail-fast", "--seed", "1", "-o", out)
	var stored storedResults
	require.NoError(t, json.Unmarshal(storedBytes(t, out, "latest/results.json"), &stored))
	require.Contains(t, stored.Summary.Story.Chain(), "had not synced its data directory")
}
