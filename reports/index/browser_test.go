//go:build integration

package index

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/reportstest"
)

// Like a report, the index opens from a file without errors and runs no injected script.
func TestIndexInABrowser(t *testing.T) {
	dir := t.TempDir()
	runIn(t, dir, "20261101-a", time.Date(2026, 11, 1, 0, 0, 0, 0, time.UTC), checking.Invalid, map[string]string{"target-flag": reportstest.Hostile})
	require.NoError(t, Write(dir))
	url := "file://" + filepath.Join(dir, reports.IndexFile)
	p := reportstest.Open(t, url)
	require.Equal(t, "undefined", reportstest.Eval[string](t, p, `typeof window.pwned`))
	require.Equal(t, 1, reportstest.Eval[int](t, p, `document.querySelectorAll('a.square.failed').length`))
	require.Empty(t, p.Wrong(url))
}

func TestIndexOnAPhone(t *testing.T) {
	dir := t.TempDir()
	runIn(t, dir, "20261101-a", time.Date(2026, 11, 1, 0, 0, 0, 0, time.UTC), checking.Invalid,
		map[string]string{"target-flag": strings.Repeat("auto-tls=true,", 8)})
	require.NoError(t, Write(dir))
	p := reportstest.Open(t, "file://"+filepath.Join(dir, reports.IndexFile))
	_, err := chromedp.Call(p.Context, emulation.SetDeviceMetricsOverride,
		emulation.SetDeviceMetricsOverrideParams{Width: 400, Height: 800, DeviceScaleFactor: 1})
	require.NoError(t, err)
	require.Zero(t, reportstest.Eval[int](t, p,
		`[document.documentElement, ...document.querySelectorAll('.wide')].filter(e => e.scrollWidth > e.clientWidth).length`),
		"nothing scrolls sideways")
	require.Greater(t, reportstest.Eval[int](t, p, `Math.round(document.querySelector('tbody th').offsetWidth)`), 300)
}
