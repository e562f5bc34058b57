//go:build integration

package page

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/index"
	"github.com/sunder-dev/sunder/reports/reportstest"
)

// misplaced lists layout defects: a page wider than the window, and SVG texts that overlap by more than a pixel or
// leave their picture. It also counts the texts examined.
const misplaced = `(() => {
	const bad = []; let seen = 0;
	const wide = document.documentElement.scrollWidth - innerWidth;
	if (wide > 0) {
		const out = [...document.body.querySelectorAll('*')].filter(e => e.getBoundingClientRect().right > innerWidth + 1 && !e.parentElement.closest('svg, .wide, pre'));
		bad.push('wider by ' + wide + ' px: ' + out.slice(-2).map(e => e.tagName + '.' + e.className).join(', '));
	}
	for (const svg of document.querySelectorAll('svg')) {
		if (!svg.checkVisibility()) continue;
		const edge = svg.getBoundingClientRect();
		const texts = [...svg.querySelectorAll('text')].filter(t => t.checkVisibility() && t.textContent.trim())
			.map(t => ({ words: t.textContent.trim().slice(0, 40), box: t.getBoundingClientRect() }));
		seen += texts.length;
		for (const [i, a] of texts.entries()) {
			if (a.box.left < edge.left - 1 || a.box.right > edge.right + 1 || a.box.bottom > edge.bottom + 1) bad.push('"' + a.words + '" leaves its picture');
			for (const b of texts.slice(i + 1)) {
				const x = Math.min(a.box.right, b.box.right) - Math.max(a.box.left, b.box.left);
				const y = Math.min(a.box.bottom, b.box.bottom) - Math.max(a.box.top, b.box.top);
				if (x > 1 && y > Math.min(a.box.height, b.box.height) / 3) bad.push('"' + a.words + '" and "' + b.words + '" lie over one another');
			}
		}
	}
	return { bad, seen };
})()`

// as sets a page's window width, media type and colour scheme.
func as(t *testing.T, p *reportstest.Tab, width int64, media, scheme string) {
	_, err := chromedp.Call(p.Context, emulation.SetDeviceMetricsOverride, emulation.SetDeviceMetricsOverrideParams{Width: width, Height: 1000, DeviceScaleFactor: 1})
	require.NoError(t, err)
	_, err = chromedp.Call(p.Context, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{
		Media: media, Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}},
	})
	require.NoError(t, err)
}

// The layout has no defects on a phone, on screens of any width, or in print.
func TestLayoutInABrowser(t *testing.T) {
	dir := t.TempDir()
	for i, v := range []checking.Verdict{checking.Valid, checking.Unknown, checking.Invalid} {
		runIn(t, dir, "2026110"+string(rune('1'+i)), time.Date(2026, 11, 1+i, 0, 0, 0, 0, time.UTC), v, nil)
	}
	long := map[string]string{"nemesis": "partition:majorities-ring@leader=700ms/10ms+kill@minority=50ms/660ms"}
	runIn(t, dir, "20261109", time.Date(2026, 11, 9, 0, 0, 0, 0, time.UTC), checking.Invalid, long)
	require.NoError(t, index.Write(dir))
	for name, url := range map[string]string{
		"report":  pageOf(t, reportstest.AViolation(t, "k", "2", "n2")),
		"hostile": pageOf(t, reportstest.AViolation(t, reportstest.Hostile, reportstest.Hostile, reportstest.Hostile)),
		"long":    "file://" + filepath.Join(dir, "20261109", reports.HTMLFile),
		"index":   "file://" + filepath.Join(dir, reports.IndexFile),
	} {
		p := reportstest.Open(t, url)
		for _, width := range []int64{400, 900, 1440, 2200} {
			for _, scheme := range []string{"light", "dark"} {
				as(t, p, width, "screen", scheme)
				require.Empty(t, reportstest.Eval[contrast](t, p, misplaced).Bad, "%s, %d px, %s", name, width, scheme)
			}
		}
		as(t, p, 718, "print", "light") // A4 with 1 cm margins at 96 dpi
		require.Empty(t, reportstest.Eval[contrast](t, p, misplaced).Bad, "%s, on paper", name)
	}
}

func TestTheChartIsLegibleOnAPhone(t *testing.T) {
	p := reportstest.Open(t, pageOf(t, reportstest.AViolation(t, "k", "2", "n2")))
	as(t, p, 400, "screen", "light")
	heights := reportstest.Eval[[]float64](t, p,
		`[...document.querySelectorAll('#run text')].filter(t => t.checkVisibility()).map(t => t.getBoundingClientRect().height)`)
	require.NotEmpty(t, heights)
	require.GreaterOrEqual(t, slices.Min(heights), 10.0)
}

// Control for the test of the layout: the script does detect layout defects.
func TestMisplacedTextIsNoticed(t *testing.T) {
	path := filepath.Join(t.TempDir(), "page.html")
	require.NoError(t, os.WriteFile(path, []byte(`<!doctype html><body style="margin:0"><svg width="200" height="40"><text x="5" y="15">one text</text><text x="20" y="17">another</text>
		<text x="5" y="35">below</text><text x="190" y="35">too far</text></svg><div style="width:4000px">wide</div>`), 0o644))
	got := reportstest.Eval[contrast](t, reportstest.Open(t, "file://"+path), misplaced)
	require.Equal(t, 4, got.Seen)
	require.Len(t, got.Bad, 3, got.Bad)
}
