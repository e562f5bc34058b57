package reports

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
)

// Results are written to the run's directory, even through a symbolic link, and a harness error is read back from them.
func TestResults(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "run")
	require.NoError(t, os.Mkdir(dir, 0o755))
	latest := filepath.Join(filepath.Dir(dir), "latest")
	require.NoError(t, os.Symlink("run", latest))
	h := &history.History{}
	require.NoError(t, h.Append(history.Event{Process: history.Controller, Kind: history.Note, F: history.FTest, Value: json.RawMessage(
		`{"version":1,"target":"raft","fleet":"local","workload":"register","nemesis":"none","seed":1,"checkers":["linear"],
			"nodes":["n1"],"clients":1,"started":"2026-11-22T01:02:03Z","command":"sunder run"}`)}))
	run := Run{Dir: latest, History: h, Trouble: "out of paper", Results: []checking.Result{{
		Checker: "future", Verdict: checking.Invalid, Why: "so it is",
	}}}
	require.NoError(t, run.WriteResults())
	b, err := os.ReadFile(filepath.Join(dir, ResultsFile))
	require.NoError(t, err)
	var out Results
	require.NoError(t, json.Unmarshal(b, &out))
	require.Equal(t, checking.Invalid, out.Verdict)
	require.Equal(t, "out of paper", Trouble(dir))
	require.Empty(t, Trouble(filepath.Dir(dir)))
}
