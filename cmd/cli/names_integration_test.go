//go:build integration

package cli

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/clitest"
)

func TestAMissingSyncOfADirectoryIsFoundAndNamed(t *testing.T) {
	needNamespaces(t)
	clitest.Parallel(t)
	stdout, _ := untilFound(t, short(t, "--fleet", "netns", "--bug", "rename-not-synced", "--nodes", "3", "--rate", "2000",
		"--nemesis", "power@all=300ms/2s", "--target-flag", "snapshot-every=200")...)
	require.Contains(t, resultsOf(t, stdout).Summary.Story.Chain(), "had not synced its data directory")
}
