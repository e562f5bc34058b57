package cli

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
)

// recorded returns a new run directory that has only a history from testdata/recorded. The first event of each history
// has the command that recorded it.
func recorded(t *testing.T, name string) string {
	t.Helper()
	content, err := os.ReadFile(filepath.Join("testdata", "recorded", name+".jsonl.zst"))
	require.NoError(t, err)
	dir := filepath.Join(t.TempDir(), name)
	require.NoError(t, os.Mkdir(dir, 0o755))
	require.NoError(t, os.WriteFile(filepath.Join(dir, history.File+".zst"), content, 0o644))
	return dir
}

// Histories of real runs keep their verdicts and their diagrams. Most of these violations need a race, or a server that
// this test tier lacks.
func TestRecordedRuns(t *testing.T) {
	const impossible = "✗ impossible"
	cases := map[string]struct {
		code     int
		violated []string
		shows    string // text expected in the report
	}{
		"raft-valid":            {child.Valid, nil, "✓ VALID"},
		"raft-ack-before-fsync": {child.Invalid, []string{"linear", "monotonic"}, impossible},
		"etcd-kv-valid":         {child.Valid, nil, "✓ VALID"},
		"etcd-serializable":     {child.Invalid, []string{"linear"}, impossible},
		"consul-stale":          {child.Invalid, []string{"linear"}, impossible},
		"consul-raft-612":       {child.Invalid, []string{"recovery"}, "matches hashicorp/raft#612"},
		"zookeeper-local":       {child.Invalid, []string{"linear"}, impossible},
		"nats-power":            {child.Invalid, []string{"linear"}, impossible},
		"redis-lock":            {child.Invalid, []string{"leader:single", "mutex"}, `class="tenure overlap"`},
		"redis-lease":           {child.Invalid, []string{"leader:single", "lease"}, "✓ FOUND AS EXPECTED"},
	}
	files, err := os.ReadDir(filepath.Join("testdata", "recorded"))
	require.NoError(t, err)
	require.Len(t, files, len(cases), "every history has a case")
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			dir := recorded(t, name)
			code, stdout, stderr := typed(t, "check", dir)
			require.Equal(t, c.code, code, "%s%s", stdout, stderr)
			_, stdout, stderr = typed(t, "report", dir)
			page, err := os.ReadFile(lastLine(stdout))
			require.NoError(t, err, stderr)
			require.Contains(t, string(page), c.shows)
			summary, err := reports.ReadSummary(dir)
			require.NoError(t, err)
			require.ElementsMatch(t, c.violated, summary.Violated)
		})
	}
}
