package cli

import (
	"bytes"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/reports"
)

func TestTotalsOfRecordedRuns(t *testing.T) {
	totalsOf := func(name string) reports.Totals {
		dir := recorded(t, name)
		typed(t, "report", dir)
		s, err := reports.ReadSummary(dir)
		require.NoError(t, err)
		return *s.Totals
	}

	valid := totalsOf("raft-valid")
	require.Equal(t, reports.Answers{Yes: 1}, valid.Linearizable)
	require.Equal(t, reports.Answers{Yes: 1}, valid.OneLeader)
	require.Positive(t, valid.ConfirmedKeys)
	require.Positive(t, valid.Terms)

	require.Equal(t, reports.Answers{No: 1}, totalsOf("etcd-serializable").Linearizable)
	require.Equal(t, reports.Answers{No: 1}, totalsOf("redis-lock").OneLeader)
}

func TestANightThatTestedNothingIsNeverSilent(t *testing.T) {
	passed := reports.Outcome{Name: "a", Status: reports.Passed}
	control := reports.Outcome{Name: "b", Status: reports.Passed, Expect: "invalid"}
	broken := reports.Outcome{Name: "c", Status: reports.Broken}
	unknown := reports.Outcome{Name: "d", Status: reports.Unknown}
	for name, c := range map[string]struct {
		outcomes []reports.Outcome
		lines    int
	}{
		"green":                      {[]reports.Outcome{passed, control}, 0},
		"no engine":                  {[]reports.Outcome{broken}, 1},
		"one server cannot be built": {[]reports.Outcome{passed, broken}, 1},
		"no time":                    {[]reports.Outcome{{Name: "e", Status: reports.NotRun}}, 1},
		"only a control has run":     {[]reports.Outcome{control, unknown}, 1},
		"one run is unknown again":   {[]reports.Outcome{passed, unknown}, 1},
		"a control misses again":     {[]reports.Outcome{passed, {Name: "f", Status: reports.Failed, Expect: "invalid"}}, 1},
		"the same finding":           {[]reports.Outcome{{Name: "g", Status: reports.Failed, Signatures: "linear/stale-read"}}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv("GITHUB_ACTIONS", "")
			t.Setenv("COLUMNS", "")
			var printed bytes.Buffer
			cmd := &cobra.Command{}
			cmd.SetOut(&printed)
			night := reports.Suite{Name: "nightly", Outcomes: c.outcomes}
			displayChanges(cmd, "memory", night)(record.Result{Suite: night})
			require.Equal(t, c.lines, strings.Count(printed.String(), "\n"))
			require.Equal(t, c.lines, strings.Count(printed.String(), filepath.Join("memory", reports.IndexFile)))
		})
	}
}

// A control's report must say why it fails, and no other report may excuse its server.
func TestAControlSaysWhyItFails(t *testing.T) {
	for flags, want := range map[string]string{
		"--target raft --bug two-votes":                 "votes for every candidate of a term",
		"--target raft --workload lock --fencing=false": "no fencing",
		"--target etcd@v3.6.16 --serializable":          "A stale read is then expected",
		"--target consul --consistency stale":           "A stale read is then expected",
		"--target raft --lesson mine":                   "mine",
		"--target raft --workload lock":                 "",
		"--target etcd":                                 "",
		"--target consul --consistency consistent":      "",
	} {
		test, ok := app{Catalogue: Default()}.describe(strings.Fields(flags))
		require.True(t, ok, flags)
		require.Contains(t, test.About.Lesson, want, flags)
		require.Equal(t, want == "", test.About.Lesson == "", flags)
	}
}
