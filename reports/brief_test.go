package reports

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/harness/history"
)

func oneWrite(t *testing.T) *history.History {
	h, _, err := history.Read(strings.NewReader(`{"index":0,"at":1,"process":0,"kind":"invoke","f":"write","key":"k","value":1}
{"index":1,"at":2,"process":0,"kind":"ok","f":"write","key":"k","value":1}
`), "history")
	require.NoError(t, err)
	return h
}

func TestWritesSurviveOnlyIfThatWasChecked(t *testing.T) {
	accepted := []checkers.Finding{{Anomaly: checkers.Anomaly{Name: checkers.LostWrite}, Known: &history.KnownBug{}}}
	for _, c := range []struct {
		result      checkers.Result
		model, want string
	}{
		{checkers.Result{Checker: "linear"}, "", "no acknowledged write lost (checked by linear)"},
		{checkers.Result{Checker: "cycles"}, "strict-serializable", "no acknowledged write lost"},
		{checkers.Result{Checker: "cycles"}, "serializable", "not checked"},
		{checkers.Result{Checker: "sequential"}, "", "not checked"},
		{checkers.Result{Checker: "mutex"}, "", "not checked"},
		{checkers.Result{Checker: "linear", Unchecked: true}, "", "not checked"},
		{checkers.Result{Checker: "set", Tolerated: accepted}, "", "may have been lost"},
		{checkers.Result{Checker: "set", Tally: &checkers.Tally{Excused: map[string]int{"x": 1}}}, "", "except as excused"},
	} {
		r, test := Run{History: oneWrite(t), Results: []checkers.Result{c.result}}, history.Test{ConsistencyModel: c.model}
		require.NotContains(t, r.briefWrites(test), "no acknowledged write lost", "without final reads")
		r.Results = append(r.Results, checkers.Result{Checker: "progress"})
		require.Contains(t, r.briefWrites(test), c.want)
	}
}

func TestWhoseSettings(t *testing.T) {
	for want, test := range map[string]history.Test{
		"running cluster":                               {Attached: true},
		"yours, from etcd.yml":                          {Options: map[string]string{"server-config": "etcd.yml"}},
		"target file db.yaml":                           {Options: map[string]string{"target": "./db.yaml"}},
		"not a configuration file of yours; randomized": {Drawn: []string{"target-flag"}},
	} {
		require.Contains(t, briefSettings(test), want)
	}
}

func TestAToleratedBugIsListedOnce(t *testing.T) {
	bug := &history.KnownBug{Ref: "db#1", About: "trivia"}
	r := Run{History: oneWrite(t), Results: []checkers.Result{{Checker: "kv", Verdict: checkers.Valid,
		Tolerated: []checkers.Finding{{Signature: "kv/a", Known: bug}, {Signature: "kv/b", Known: bug, Repeats: 1}}}}}
	require.Equal(t, []Line{{"tolerated db#1 (trivia)", "kv/a, kv/b (2 times)"}}, r.KnownBugs())
	require.Equal(t, "No violation was found, apart from known bugs.", r.Summarize().Why)
}
