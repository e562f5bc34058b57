//go:build release

package cli

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/clitest"
	"github.com/sunder-dev/sunder/reports"
)

// Each attempt is shorter than the load of the last run, so it is still running when it is killed.
func TestASuiteInContainersSurvivesFiveKills(t *testing.T) {
	needContainers(t)
	file := writeFile(t, "mine.yaml", `
flags: {time-limit: 6s, nodes: 3, profile: fixed, rate: 300, min-rate: 5, hold: 800ms, rest: 800ms}
runs:
  - {fleet: docker, workload: register, nemesis: "partition,kill", seed: [1, 2],
     flags: {bug: cas-unchecked, fail-fast: true, time-limit: 3m}}
  - {fleet: docker, workload: register, nemesis: none, seed: [3, 4, 5]}
  - {fleet: docker, workload: register, nemesis: "partition,kill", seed: 6, flags: {time-limit: 15s}}`)
	out := filepath.Join(t.TempDir(), "out")
	args := []string{"suite", file, "-o", out, "--resume"}

	r := rand.New(rand.NewPCG(1, 1))
	for range 5 {
		after := time.Duration(r.Int64N(int64(15 * time.Second)))
		t.Log("killing it after", after)
		moment := time.Now().Add(after)
		clitest.KillWhen(t, func() bool { return time.Now().After(moment) && exists(filepath.Join(out, reports.IndexFile)) }, args...)
		require.NotContains(t, string(storedBytes(t, out, reports.IndexFile)), `<header class="valid"`)
	}
	require.Contains(t, requireExit(t, child.Invalid, args...), "4 passed, 2 failed, 0 unknown, 0 errors, 0 not run")

	s, err := reports.ReadSuite(out)
	require.NoError(t, err)
	accounted := s.OtherDirs
	for _, o := range s.Outcomes {
		require.FileExists(t, filepath.Join(out, o.Dir, reports.ResultsFile))
		accounted = append(accounted, o.Dir)
	}
	entries, err := os.ReadDir(out)
	require.NoError(t, err)
	for _, e := range entries {
		if exists(filepath.Join(out, e.Name(), "test.json")) && e.IsDir() {
			require.Contains(t, accounted, e.Name())
		}
		require.Empty(t, ours(t, e.Name()))
	}
	t.Logf("%d attempts were cut short and repeated", len(s.OtherDirs))
}
