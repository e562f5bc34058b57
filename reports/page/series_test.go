package page

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/index"
	"github.com/sunder-dev/sunder/reports/reportstest"
)

// A report links to the previous and next runs of the same test case, and to its last pass.
func TestReportsLinkToOtherRuns(t *testing.T) {
	dir := t.TempDir()
	day := time.Date(2026, 11, 1, 0, 0, 0, 0, time.UTC)
	links := func(name string) []string {
		page, err := os.ReadFile(filepath.Join(dir, name, reports.HTMLFile))
		require.NoError(t, err)
		return regexp.MustCompile(`(?:\.\./[^"]*|(?:Previous|Last pass|Next)[^<]*)`).FindAllString(string(page), -1)
	}
	for i, v := range []checking.Verdict{checking.Valid, checking.Unknown, checking.Invalid, checking.Valid} {
		runIn(t, dir, fmt.Sprintf("2026110%d", i), day.AddDate(0, 0, i), v, nil)
		runIn(t, dir, fmt.Sprintf("2026110%d-other", i), day.AddDate(0, 0, i), checking.Valid, map[string]string{"consistency": "stale"})
	}
	require.Empty(t, reports.SeriesOf(filepath.Join(dir, "20261100"), reports.Summary{Target: "another"}))
	require.NoError(t, index.Write(dir))
	require.Empty(t, links("20261100"), "it was the first, and there was no index")
	require.NoError(t, os.Symlink("20261102", filepath.Join(dir, "latest")))
	runIn(t, dir, "latest", day.AddDate(0, 0, 2), checking.Invalid, nil) // as 'sunder report runs/latest' does
	require.Equal(t, []string{
		"../index.html", "../20261101/report.html", "Previous: ? unknown", "../20261100/report.html", "Last pass: 2026-11-01 00:00", "../20261103/report.html", "Next: ✓ passed",
	}, links("20261102"))

	for _, name := range []string{"20261104", "20261105"} {
		runIn(t, dir, name, day, checking.Invalid, map[string]string{"bug": "stale-read"})
	}
	require.Subset(t, links("20261105"), []string{"Previous: ✓ passed, with a violation", "Last pass: 2026-11-01 00:00, with a violation"})
}

// runIn writes a finished run and its report to a directory.
func runIn(t *testing.T, dir, name string, started time.Time, verdict checking.Verdict, options map[string]string) {
	require.NoError(t, Write(reportstest.RunIn(t, dir, name, started, verdict, options), nil))
}
