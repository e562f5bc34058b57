package record

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/reportstest"
)

func TestADeploymentDiffersOnlyByItsServer(t *testing.T) {
	type options = map[string]string
	deployment := func(variant, all options) string {
		test := history.Test{Version: 1, Target: "store", Variant: variant, Options: all}
		b := reportstest.NewBuilder(t)
		b.Note(history.Controller, history.FTest, "", test)
		text, err := json.Marshal(test)
		require.NoError(t, err)
		dir := t.TempDir()
		require.NoError(t, os.WriteFile(filepath.Join(dir, history.TestFile), text, 0o644))

		var e End
		e.noteOptions(dir, reports.Run{History: &b.History}.Summarize())
		return e.Deployment
	}

	safe := options{"durability": "full"}
	unsafe := options{"durability": "none"}
	require.NotEqual(t, deployment(safe, safe), deployment(unsafe, unsafe))

	otherRun := options{"durability": "full", "target-flag": "random=1", "ledger": "a.json", "accept": "b.yaml"}
	require.Equal(t, deployment(safe, safe), deployment(safe, otherRun))
}
