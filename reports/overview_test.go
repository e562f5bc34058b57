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

	faults = append(faults, history.Fault{F: "replace", Confirmed: true, Acknowledged: true})
	require.Equal(t, "1 confirmed: 1 kill; 1 more only acknowledged", briefFaults(history.Test{}, faults))
}

func TestTheLineOnLinearizabilityNamesBugsAndKeys(t *testing.T) {
	tolerating := func(id, anomaly string) checking.Result {
		f := checking.Finding{Signature: "kv/a", Anomaly: checking.Anomaly{Name: anomaly}}
		f.Known = &history.KnownBug{ID: id}
		return checking.Result{Verdict: checking.Valid, Tolerated: []checking.Finding{f, f}}
	}
	proving := func(confirmed bool) checking.Result {
		proof := checking.Timeline{Key: "a", Confirmed: confirmed, Ops: []checking.TimelineOp{{}}}
		return checking.Result{Verdict: checking.Invalid, Attach: checking.Attach(checking.KindTimeline, proof)}
	}
	for want, result := range map[string]checking.Result{
		"yes (checked by kv); known API bugs tolerated: db#1": tolerating("db#1", checking.WrongAnswer),
		"yes, except for the known bug db#2 (checked by kv)":  tolerating("db#2", checking.StaleRead),
		"yes, except for the accepted kv/a (checked by kv)":   tolerating("", checking.WrongAnswer),
		"NO (found by kv); Porcupine also rejected key a":     proving(true),
		"NO (found by kv)": proving(false),
	} {
		result.Checker, result.Subject = "kv", checking.Linearizability
		require.Equal(t, want, Run{Results: []checking.Result{result}}.linearizable())
	}
}
