//go:build integration

package cli

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/clitest"
	"github.com/sunder-dev/sunder/reports"
)

// A paused holder does not know that another client has the lock. Without fencing the clients see a violation; with
// fencing the data stays safe.
func TestAPausedHolder(t *testing.T) {
	clitest.Parallel(t)
	const lock = "--workload lock --ttl 1s -q "
	t.Run("without fencing", func(t *testing.T) {
		clitest.Parallel(t)
		// A pause can miss a holder that is releasing the lock, so repeat until the first violation.
		pauses := slices.Repeat([]string{"pause holder"}, 20)
		stdout, _ := live(t, child.Valid, pausedHolders.run(t, lock+"--locks 1 --fencing=false --fail-fast --expect invalid:mutex", pauses...)...)
		require.Regexp(t, `(?m)^mutex +invalid `, stdout)
		require.Contains(t, stdout, "as expected: invalid:mutex\n")
		page, err := os.ReadFile(lastPage(stdout))
		require.NoError(t, err)
		require.Contains(t, string(page), `class="tenure overlap"`)
	})
	t.Run("with fencing", func(t *testing.T) {
		clitest.Parallel(t)
		stdout, _ := live(t, child.Valid, pausedHolders.run(t, lock, "pause holder", "pause holder")...)
		require.Contains(t, unwrapped(stdout), "none with an outdated token")
	})
	t.Run("an expected violation is missing", func(t *testing.T) {
		clitest.Parallel(t)
		_, stderr := live(t, child.Invalid, short(t, "--workload", "lock", "--expect", "invalid:fencing", "--nemesis", "none", "--time-limit", "3s")...)
		require.Contains(t, stderr, "sunder: not as expected (invalid:fencing): a violation was expected, and none was found")
	})
}

// The election workload is the lock workload with other operation names. It works on any target with compare-and-set.
func TestElections(t *testing.T) {
	clitest.Parallel(t)
	stdout, _ := live(t, child.Valid, fastElections.run(t, "--workload election -v", "kill leader", "kill leader")...)
	require.Contains(t, stdout, "campaign ")
	require.Contains(t, stdout, "each time with a higher token")
	var results struct {
		Results []checking.Result `json:"results"`
	}
	text, err := os.ReadFile(filepath.Join(filepath.Dir(lastLine(stdout)), reports.ResultsFile))
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(text, &results))
}
