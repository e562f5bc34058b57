//go:build integration

package server

import (
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/page"
	"github.com/sunder-dev/sunder/reports/reportstest"
)

// A served report works as it does from disk, and a log that contains HTML is not rendered.
func TestServedInABrowser(t *testing.T) {
	run := filepath.Join(t.TempDir(), "run")
	require.NoError(t, os.MkdirAll(filepath.Join(run, "logs"), 0o755))
	h := reportstest.AViolation(t, "k", "2", "n2")
	results, err := checkers.Default().Run(t.Context(), h, checkers.ForHistory(h), checking.DefaultOptions())
	require.NoError(t, err)
	judged := reports.Run{Dir: run, History: h, Results: results}
	require.NoError(t, judged.WriteResults())
	require.NoError(t, page.Write(judged, nil))
	require.NoError(t, os.WriteFile(filepath.Join(run, "logs", "evil"), []byte("<!doctype html><title>x</title><script>document.title='pwned'</script>"), 0o644))
	handler, err := Server{Dir: filepath.Dir(run), Interval: 10 * time.Millisecond}.Handler()
	require.NoError(t, err)
	server := httptest.NewServer(handler)
	defer func() { server.CloseClientConnections(); server.Close() }() // the live stream never ends
	url := server.URL + "/" + filepath.Base(run) + "/"
	p := reportstest.Open(t, url+"report.html#t=0.050-0.150")
	require.Equal(t, "0.05 s", reportstest.Eval[string](t, p, `document.querySelector('svg[data-to] text.tick[text-anchor=middle]').textContent`))
	require.Empty(t, p.Wrong(url+"report.html"))
	p = reportstest.Open(t, url+"logs/evil")
	require.Contains(t, reportstest.Eval[string](t, p, `document.body.textContent`), "<script>document.title=")
	require.NotEqual(t, "pwned", reportstest.Eval[string](t, p, `document.title`))

	p = reportstest.Open(t, server.URL+"/")
	require.Eventually(t, func() bool {
		return reportstest.Eval[bool](t, p, `document.querySelector('iframe').contentDocument?.querySelectorAll('a.square').length === 1`)
	}, 10*time.Second, 10*time.Millisecond, "the index is shown below what is under way")
	require.Equal(t, "no run is in progress", reportstest.Eval[string](t, p, `document.getElementById('live').textContent`))
}

// The interactive page shows the leader and stale leaders, turns clicks into commands, and escapes node output.
func TestInteractivePage(t *testing.T) {
	interactive, url := handled(t)
	p := reportstest.Open(t, url+"/hands/run#token=secret")
	text := func(script string) string { return reportstest.Eval[string](t, p, script) }
	eventually := func(want, script string) {
		t.Helper()
		require.Eventually(t, func() bool { return text(script) == want }, 10*time.Second, 10*time.Millisecond, "%s", script)
	}
	eventually("n1stale leaderterm 3", `document.querySelector('.node.stale')?.textContent || ''`)
	eventually("n2leaderterm 4", `document.querySelector('.node.leader')?.textContent || ''`)
	require.Equal(t, "link cut|link half|link", text(`[...document.querySelectorAll('.link')].map(l => l.getAttribute('class')).join('|')`))
	require.Contains(t, text(`document.body.textContent`), reportstest.Hostile)

	click := func(selector string) {
		t.Helper()
		reportstest.Eval[bool](t, p, `document.querySelector(`+"`"+selector+"`"+`).dispatchEvent(new MouseEvent('click', {bubbles: true}))`)
	}
	click(`[aria-label="the link between n2 and n3"]`)
	click(`[aria-label="the link between n1 and n2"]`)
	click(`.node.stale`)
	click(`[data-do=pause]`)
	click(`.node.stale`)
	click(`#split`)
	click(`[data-all=heal]`)
	reportstest.Eval[bool](t, p, `document.getElementById('line').value = 'wrong line'; document.getElementById('form').requestSubmit(); true`)
	require.Eventually(t, func() bool { return strings.Count(interactive.did(), "\n") == 5 }, 10*time.Second, 10*time.Millisecond)
	for _, line := range []string{"cut n2 n3", "heal 7", "pause n1", "partition:halves n1", "heal", "wrong line"} {
		require.Contains(t, strings.Split(interactive.did(), "\n"), line)
	}
	eventually("wrong line\n"+reportstest.Hostile, `document.querySelector('li.wrong')?.textContent || ''`)
	require.Equal(t, "undefined", text(`typeof window.pwned`))
	for _, wrong := range p.Wrong(url) {
		require.Contains(t, wrong, "422", "but for the refusal of the wrong line")
	}
}
