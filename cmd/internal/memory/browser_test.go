//go:build integration

package memory

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/reportstest"
)

func TestAnOldPageSaysSoInABrowser(t *testing.T) {
	for age, want := range map[time.Duration]string{time.Hour: "valid", 72 * time.Hour: "unknown"} {
		n := newNightly(t)
		n.tickets = accepting("log/a")
		result := n.night(bugA)
		result.Started = result.Started.Add(-age)
		m := Open(t.Context(), record.Machine{}, t.TempDir(), n.Options)
		require.NoError(t, errors.Join(m.Keep(n.out, result, true), m.Close()))

		url := "file://" + filepath.Join(m.path, reports.IndexFile)
		p := reportstest.Open(t, url)
		require.Equal(t, want, reportstest.Eval[string](t, p, `document.querySelector('header').className`))
		header := reportstest.Eval[string](t, p, `document.querySelector('header').innerText`)
		require.Equal(t, want == "unknown", strings.Contains(header, "This is old: night has not run for 3 days"), header)
		require.Equal(t, 3, reportstest.Eval[int](t, p, `document.querySelectorAll('button.copy').length`), "its command, and two lines")
		require.Empty(t, p.Wrong(url))
	}
}
