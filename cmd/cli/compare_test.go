package cli

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/reports"
)

// reported returns the directory of a recorded run with its results.
func reported(t *testing.T, name string) string {
	dir := recorded(t, name)
	_, stdout, stderr := typed(t, "report", dir)
	require.FileExists(t, lastLine(stdout), stderr)
	return dir
}

func TestCompare(t *testing.T) {
	valid, invalid := reported(t, "raft-valid"), reported(t, "raft-ack-before-fsync")
	a, err := reports.ReadSummary(valid)
	require.NoError(t, err)
	b, err := reports.ReadSummary(invalid)
	require.NoError(t, err)
	latest := filepath.Join(t.TempDir(), "latest")
	require.NoError(t, os.Symlink(invalid, latest))

	code, stdout, stderr := typed(t, "compare", valid, latest)
	require.Equal(t, child.Valid, code, stderr)
	require.Contains(t, stdout, "A  valid  "+a.Command+"\nB  invalid  "+b.Command+"\n")
	require.Regexp(t, fmt.Sprintf(`operations that succeeded +%d +%d +[-+]\d+ %% +unknown: needs 3 runs`, a.OK, b.OK), stdout)
	require.Equal(t, "B: "+b.Story.Headline, lastLine(stdout))

	code, stdout, stderr = typed(t, "compare", valid, invalid, "--format", "json")
	require.Equal(t, child.Valid, code, stderr)
	var document struct {
		A, B    reports.Summary
		Figures []reports.Figure
	}
	require.NoError(t, json.Unmarshal([]byte(stdout), &document))
	require.Equal(t, checking.Valid, document.A.Verdict)
	require.Equal(t, checking.Invalid, document.B.Verdict)
	require.Contains(t, document.Figures, reports.Figure{Name: "faults", A: float64(a.Faults), B: float64(b.Faults), Runs: 2})
}

func TestCompareRefuses(t *testing.T) {
	run := reported(t, "raft-valid")
	for want, args := range map[string][]string{
		"wrong number of arguments (1)": {run},
		"nowhere: no such file":         {run, filepath.Join(t.TempDir(), "nowhere")},
		reports.ResultsFile:             {t.TempDir(), run},
	} {
		code, stdout, stderr := typed(t, append([]string{"compare"}, args...)...)
		require.Equal(t, child.Usage, code, stderr)
		require.Contains(t, stderr, want)
		require.Empty(t, stdout)
	}
}
