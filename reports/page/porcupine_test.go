package page

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/reportstest"
)

func TestAReportLinksToTheRejectedKey(t *testing.T) {
	key := strings.Repeat("k", 300) // longer than a finding keeps it
	b := reportstest.NewBuilder(t)
	b.Op(0, "read", "n1", key, "", "null", history.OK)
	b.Op(0, "write", "n1", key, "1", "1", history.OK)
	b.Op(0, "read", "n1", key, "", "1", history.OK)

	dir := t.TempDir()
	report := func(initial string) string {
		options := checking.Options{Initial: []byte(initial)}
		results, err := checkers.Default().Run(t.Context(), &b.History, []string{"linear"}, options)
		require.NoError(t, err)
		require.NoError(t, Write(reports.Run{Dir: dir, History: &b.History, Results: results}, nil))
		text, err := os.ReadFile(filepath.Join(dir, reports.HTMLFile))
		require.NoError(t, err)
		return string(text)
	}

	require.Contains(t, report("0"), `href="porcupine.html"`)
	picture, err := os.ReadFile(filepath.Join(dir, reports.PorcupineFile))
	require.NoError(t, err)
	require.Contains(t, string(picture), "is NOT linearizable")

	require.NotContains(t, report(""), "porcupine.html")
	require.NoFileExists(t, filepath.Join(dir, reports.PorcupineFile))
}
