package reports_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/reportstest"
)

// Runs that differ only in randomized settings belong to one test case. Runs with different explicit settings do not.
func TestRandomizedSettingsDoNotSplitTestCases(t *testing.T) {
	cell := func(randomized []string, flag string, nodes ...string) string {
		b := reportstest.NewBuilder(t)
		b.Note(history.Controller, history.FTest, "", history.Test{
			Version: 1, Target: "raft", Nodes: nodes, Options: map[string]string{"target-flag": flag}, Randomized: randomized,
		})
		return reports.Found{Summary: reports.Run{History: &b.History}.Summarize()}.TestCaseKey()
	}
	randomized := []string{"nodes", "target-flag"}
	require.Equal(t, cell(randomized, "election=1s", "n1", "n2", "n3"), cell(randomized, "election=2s", "n1", "n2", "n3", "n4", "n5"))
	require.NotEqual(t, cell(nil, "election=1s", "n1"), cell(nil, "election=2s", "n1"))
	require.NotEqual(t, cell(nil, "election=1s", "n1"), cell(nil, "election=1s", "n1", "n2"))
	require.NotEqual(t, cell(randomized, "", "n1"), cell(nil, "", "n1"))
}

func TestVariant(t *testing.T) {
	type options = map[string]string
	for _, tt := range []struct {
		name string
		test history.Test
		want string
	}{
		{"recorded", history.Test{Variant: options{"a": "x", "auth": "true", "tls": "true"}}, "tls=true auth=true a=x"},
		{"recorded as empty", history.Test{Variant: options{}, Options: options{"sync": "always"}}, ""},
		{"old", history.Test{Options: options{"sync": "always", "tls": "true", "nodes": "3"}}, "tls=true sync=always"},
		{"old defaults", history.Test{Options: options{"wait": "0", "rules": "bully", "decrees": "multi"}}, ""},
		{"old and turned off", history.Test{Options: options{"fencing": "false", "tls": "false"}}, "fencing=false"},
		{"old and randomized", history.Test{Options: options{"speed": "4"}, Randomized: []string{"speed"}}, ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			tt.test.Version = 1
			b := reportstest.NewBuilder(t)
			b.Note(history.Controller, history.FTest, "", tt.test)
			require.Equal(t, tt.want, reports.Run{History: &b.History}.Summarize().Variant)
		})
	}
}

func TestUnknownRunIsSummarizedByItsCause(t *testing.T) {
	b := reportstest.NewBuilder(t)
	r := reports.Run{History: &b.History, Results: []checking.Result{
		{Checker: "state", Why: "no states were compared"}, {Checker: "progress", Why: "n2 ended"}, {Checker: "stats", Why: "no grant"},
	}}
	require.Equal(t, "stats: no grant", r.Sentence())
	b = reportstest.NewBuilder(t)
	b.Note(history.Observer, history.FExit, "n2", history.Exit{})
	r.History = &b.History
	require.Equal(t, "progress: n2 ended", r.Sentence())
}

func TestTooLittleHidesNoOtherReason(t *testing.T) {
	s := reports.Run{History: &history.History{}, Results: []checking.Result{
		{Checker: "stats", Reason: checking.TestedTooLittle, Why: "few calls"}, {Checker: "own", Why: "gave up"},
	}}.Summarize()
	require.Equal(t, checking.Undecided, s.Reason)
	require.Equal(t, "own: gave up", s.Why)
	require.NotEmpty(t, s.Remedy)
}
