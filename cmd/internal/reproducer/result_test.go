package reproducer

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/internal/bugreport"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/reportstest"
)

func TestAHitGetsAnIssue(t *testing.T) {
	b := reportstest.NewBuilder(t)
	test := history.Test{Version: 1, Checkers: []string{"linear"}, Nodes: []string{"n1", "n2", "n3"}}
	b.Note(history.Controller, history.FTest, "", test)
	b.Note(history.Controller, history.FPhase, "", history.PhaseLoad)
	b.Op(0, "write", "n1", "k", "1", "1", history.OK)
	b.Op(0, "write", "n1", "k", "2", "2", history.OK)
	b.Op(1, "read", "n2", "k", "", "1", history.OK)
	results, err := checkers.Default().Run(t.Context(), &b.History, test.Checkers, checking.Options{})
	require.NoError(t, err)

	hit := Try{Dir: t.TempDir(), Hit: "linear/stale-read"}
	var lines bytes.Buffer
	for e := range b.History.Events() {
		lines.Write(e.Line())
	}
	require.NoError(t, os.WriteFile(filepath.Join(hit.Dir, history.File), lines.Bytes(), 0o600))
	require.NoError(t, reports.Run{Dir: hit.Dir, History: &b.History, Results: results}.WriteResults())

	const sentence = "at 1s pause leader for 2s"
	r := Reproducer{
		Finding: hit.Hit, Rate: Rate{Hits: 4, Tries: 5}, Schedule: &Schedule{Faults: []Step{{sentence: sentence}}},
	}.With(Flags{"target-flag": "auth=hunter2"})
	require.NoError(t, r.WriteIssue(hit))

	text, err := os.ReadFile(filepath.Join(hit.Dir, bugreport.File))
	require.NoError(t, err)
	for _, want := range []string{"At 1s: pause n1 (the leader)", sentence, "**4 of 5**", "${SUNDER_SECRET_AUTH}"} {
		require.Contains(t, string(text), want)
	}
	require.NotContains(t, string(text), "hunter2")
}
