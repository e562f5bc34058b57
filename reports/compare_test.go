package reports_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/liveness"
	"github.com/sunder-dev/sunder/reports"
)

// Compare distinguishes real differences from the variation between runs of the same test.
func TestCompare(t *testing.T) {
	dir := t.TempDir()
	leave := func(name string, rate float64) string {
		at := filepath.Join(dir, name)
		require.NoError(t, os.Mkdir(at, 0o755))
		text, err := json.Marshal(map[string]any{"schema": 1, "summary": reports.Summary{Target: "raft", Nemesis: "kill", Rate: rate}})
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(filepath.Join(at, reports.ResultsFile), text, 0o600))
		return at
	}
	a, b := leave("a", 100), leave("b", 110)
	rate := func(x, y string) reports.Figure {
		_, _, all, err := reports.Compare(x, y)
		require.NoError(t, err)
		for _, f := range all {
			if f.Unit == "/s" {
				return f
			}
		}
		return reports.Figure{}
	}
	require.Equal(t, reports.Figure{Name: "operations per second", A: 100, B: 110, Unit: "/s", Runs: 2}, rate(a, b))
	require.False(t, rate(a, b).Beyond(), "nobody knows")
	for i, r := range []float64{90, 110, 95, 105, 101, 99} {
		leave(fmt.Sprint("c", i), r)
	}
	require.False(t, rate(a, b).Beyond())
	far := leave("far", 150)
	require.NoError(t, os.Symlink("far", filepath.Join(dir, "latest")))
	f := rate(a, filepath.Join(dir, "latest"))
	require.InDelta(t, 150, f.B, 0.001)
	require.True(t, f.Beyond())
	require.Equal(t, "150/s", f.Text(f.B))
	_, _, _, err := reports.Compare(far, filepath.Join(dir, "nowhere"))
	require.ErrorIs(t, err, os.ErrNotExist)
	require.Equal(t, "1.23s", reports.Figure{Unit: "s"}.Text(1.2345))
	require.Equal(t, "12.3ms", reports.Figure{Unit: "s"}.Text(0.01234))
}

// A failover time is compared only with one that was measured with the same clocks and timeouts.
func TestCompareFailovers(t *testing.T) {
	dir := t.TempDir()
	leave := func(name, caveat string, samples int) string {
		at := filepath.Join(dir, name)
		require.NoError(t, os.Mkdir(at, 0o755))
		text, err := json.Marshal(map[string]any{"schema": 1, "summary": reports.Summary{
			Target: "etcd", TimingCaveat: caveat, FailoverSamples: make([]liveness.FailoverSample, samples),
			Failovers: []liveness.Failover{{NewLeader: liveness.Distribution{N: 1, Most: time.Second}}},
		}})
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(filepath.Join(at, reports.ResultsFile), text, 0o600))
		return at
	}
	stock := leave("stock", "", 1)
	for other, runs := range map[string]int{leave("same", "", 1): 2, leave("fast", "with fast clocks", 1): 0, leave("old", "", 0): 0} {
		_, _, all, err := reports.Compare(stock, other)
		require.NoError(t, err)
		longest := all[len(all)-1]
		require.InDelta(t, 1, longest.A, 1e-9)
		require.Equal(t, runs, longest.Runs, other)
		require.Equal(t, runs == 0, longest.Incomparable, other)
	}
}
