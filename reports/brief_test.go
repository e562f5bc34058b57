package reports

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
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
	accepted := []checking.Finding{{Anomaly: checking.Anomaly{Name: checking.LostWrite}, Known: &history.KnownBug{}}}
	for _, c := range []struct {
		result checking.Result
		want   string
	}{
		{checking.Result{Checker: "linear", FindsLostWrites: true}, "reads found no acknowledged write lost"},
		{checking.Result{Checker: "mutex"}, "not checked"},
		{checking.Result{Checker: "linear", FindsLostWrites: true, Unchecked: true}, "not checked"},
		{checking.Result{Checker: "set", FindsLostWrites: true, Tolerated: accepted}, "may have been lost"},
		{checking.Result{Checker: "tree", FindsLostWrites: true, Tolerated: []checking.Finding{{Anomaly: checking.Anomaly{Name: checking.IndexRegression}}}}, "no acknowledged write lost"},
		{checking.Result{Checker: "set", FindsLostWrites: true, Tally: &checking.Tally{Excused: map[string]int{"x": 1}}}, "apart from excused cases"},
	} {
		r := Run{History: oneWrite(t), Results: []checking.Result{c.result}}
		require.NotContains(t, r.briefWrites(), "no acknowledged write lost", "without final reads")
		r.Results = append(r.Results, checking.Result{Checker: "progress"})
		require.Contains(t, r.briefWrites(), c.want)
	}
}

func TestWhoseSettings(t *testing.T) {
	for want, test := range map[string]history.Test{
		"running cluster":                      {Attached: true},
		"yours, from etcd.yml":                 {Options: map[string]string{"server-config": "etcd.yml"}},
		"target file db.yaml":                  {Options: map[string]string{"target": "./db.yaml"}},
		"test settings, not yours; randomized": {Randomized: []string{"target-flag"}},
	} {
		require.Contains(t, briefSettings(test), want)
	}
}

func TestCrashesAndPartitionsAreAlwaysNamed(t *testing.T) {
	var faults []history.Fault
	for family := range strings.FieldsSeq("a a b b c c d d e e f") {
		faults = append(faults, history.Fault{F: family, Confirmed: true})
	}
	faults = append(faults,
		history.Fault{F: "power", Confirmed: true, Impact: history.Impact{Killed: []string{"n1"}}},
		history.Fault{F: "partition:one", Confirmed: true, Impact: history.Impact{Cut: []history.Link{{From: "n1"}}}})
	require.Equal(t, "13 confirmed: 2 a, 2 b, 2 c, 2 d, 2 e, 1 power, 1 partition, 1 more",
		briefFaults(history.Test{}, faults))
}
