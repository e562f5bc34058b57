package reports

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
)

func TestTheWorstResultAnswers(t *testing.T) {
	kv := checking.Result{Checker: "kv", Subject: checking.Linearizability, Verdict: checking.Valid}
	for want, other := range map[string]checking.Result{
		"NO (found by mine)":                          {Checker: "mine", Subject: kv.Subject, Verdict: checking.Invalid},
		"unknown (not decided by mine)":               {Checker: "mine", Subject: kv.Subject},
		"yes (checked by kv)":                         {Checker: "log", Verdict: checking.Invalid},
		"yes, as far as the run went (checked by kv)": {Subject: checking.Thoroughness},
		"yes (checked by kv, linear); Porcupine confirmed 2 of 3 register keys": {
			Checker: "linear", Subject: kv.Subject, Verdict: checking.Valid, Porcupine: &checking.CrossCheck{Keys: 3, Confirmed: 2},
		},
	} {
		require.Equal(t, want, Run{Results: []checking.Result{kv, other}}.linearizable())
	}
	require.Contains(t, Run{}.linearizable(), "not checked")

	leader := checking.Result{Subject: checking.OneLeaderPerTerm, Verdict: checking.Valid, Why: "3 terms"}
	wire := checking.Result{Findings: []checking.Finding{{Anomaly: checking.Anomaly{Name: checking.DoubleLeader, Why: "two"}}}}
	require.Regexp(t, "^yes: 3 terms; .* not checked", Run{Results: []checking.Result{leader}}.oneLeader())
	require.Equal(t, "NO: two", Run{Results: []checking.Result{leader, wire}}.oneLeader())
}

func TestTransfersAreNoFailures(t *testing.T) {
	faults := []history.Fault{{F: "move-leader", Confirmed: true}, {F: "pause"}, {F: "kill", Confirmed: true}}
	require.Equal(t, "1 confirmed: 1 kill", briefFaults(history.Test{}, faults))
	require.Contains(t, briefFaults(history.Test{}, faults[:2]), "says nothing about failures")
}
