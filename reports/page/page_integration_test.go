//go:build integration

package page

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/liveness"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/reportstest"
)

// A page stays below 10 MB, however many faults there were and whatever nodes wrote.
func TestPagesAreBounded(t *testing.T) {
	b := reportstest.NewBuilder(t)
	b.Step = time.Millisecond
	b.Note(history.Controller, history.FTest, "", history.Test{Version: 1, Checkers: []string{"linear"}, Nodes: []string{"n1", strings.Repeat("<", 500)}, Started: time.Date(2026, 11, 22, 1, 0, 0, 0, time.UTC)})
	b.Note(history.Controller, history.FPhase, "", history.PhaseLoad)
	for i := range 10_000 {
		b.Fault(i, "kill", `{"nodes":["`+strings.Repeat("<", 500)+`"]}`, history.OK, "")
		b.Heal(i)
	}
	var results []checking.Result
	for i := range len(checkers.Default()) {
		data, err := json.Marshal(slices.Repeat([]liveness.Exit{{Node: "n1", At: time.Second}}, 2*maxEvidence))
		require.NoError(t, err)
		results = append(results, checking.Result{Checker: fmt.Sprint("c", i), Attach: []checking.Attachment{{Kind: liveness.KindExits, Data: data}}})
	}
	dir := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(dir, "logs"), 0o755))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "logs", "n1.log"), []byte(strings.Repeat("2026-11-22T01:00:01Z "+strings.Repeat("<", 900)+"\n", 600)), 0o644))
	require.NoError(t, Write(reports.Run{Dir: dir, History: &b.History, Results: results}, nil))
	info, err := os.Stat(filepath.Join(dir, reports.HTMLFile))
	require.NoError(t, err)
	require.Less(t, info.Size(), int64(10<<20))
	page, err := os.ReadFile(filepath.Join(dir, reports.HTMLFile))
	require.NoError(t, err)
	require.Contains(t, string(page), "The first 1000 of 10000 faults")
	t.Log(info.Size())
}
