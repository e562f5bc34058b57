package reports

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/serial"
	"github.com/sunder-dev/sunder/harness/history"
)

func TestMigrationAddsFacts(t *testing.T) {
	for _, tt := range []struct {
		checker, beside, model string
		want                   checking.Subject
	}{
		{"linear:register", "stats", "", checking.Linearizability},
		{"cycles", "progress", "", checking.Linearizability},
		{"cycles", "progress", "serializable", ""},
		{"cycles", "mine", "", ""}, // it may be today's check of a weak model
		{"mine", "progress", "", ""},
	} {
		stored := []checking.Result{{Checker: tt.checker}, {Checker: tt.beside}}
		addFacts(stored, serial.Model(tt.model))
		got := stored[0]
		require.Equal(t, tt.want, got.Subject, tt)
		require.Equal(t, tt.want != "", got.FindsLostWrites, tt)
	}
}

// The first release stored neither findings nor which checkers were complete.
func TestMigrationOfTheFirstResults(t *testing.T) {
	r, err := ReadResults("../cmd/internal/stored/testdata/8b19a79/run/lock-invalid")
	require.NoError(t, err)
	require.Equal(t, resultsSchema, r.Schema)

	i := slices.IndexFunc(r.Results, func(result checking.Result) bool { return result.Checker == "mutex" })
	require.Len(t, r.Results[i].Findings, 1)
	require.Equal(t, checking.DoubleHolder, r.Results[i].Findings[0].Anomaly.Name)
	require.NotEmpty(t, r.Results[i].Findings[0].Proof)

	require.Equal(t, checking.StoppedAtFinding, r.Summary.Partial["mutex"])
	require.Contains(t, r.Summary.Complete, "stats")
	require.Equal(t, checking.Thoroughness, r.Summary.Subjects["progress"])
}

func TestNewerResultsAreNotReplaced(t *testing.T) {
	const newer = `{"schema":99,"summary":[]}`
	path := filepath.Join(t.TempDir(), ResultsFile)
	require.NoError(t, os.WriteFile(path, []byte(newer), 0o644))

	require.ErrorIs(t, Run{Dir: filepath.Dir(path), History: &history.History{}}.WriteResults(), history.ErrNewer)

	text, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Equal(t, newer, string(text)) //nolint:testifylint // byte for byte
}
