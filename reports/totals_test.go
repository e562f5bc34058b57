package reports

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
)

func TestARunCountsAsYesOnlyIfItDecidedAndTestedEnough(t *testing.T) {
	result := func(subject checking.Subject, v checking.Verdict) checking.Result {
		return checking.Result{Subject: subject, Verdict: v}
	}
	linear := result(checking.Linearizability, checking.Valid)
	tolerant := linear
	known := &history.KnownBug{ID: "etcd#1", Ref: "etcd#1"}
	tolerant.Tolerated = []checking.Finding{{Known: known, Anomaly: checking.Anomaly{Name: checking.WrongAnswer}}}
	stale := linear
	stale.Tolerated = []checking.Finding{{Known: known, Anomaly: checking.Anomaly{Name: checking.StaleRead}}}
	unchecked := linear
	unchecked.Unchecked = true

	for name, c := range map[string]struct {
		results []checking.Result
		trouble string
		want    Answers
	}{
		"valid":              {results: []checking.Result{linear}, want: Answers{Yes: 1}},
		"a bug of the API":   {results: []checking.Result{tolerant}, want: Answers{No: 1}},
		"a known stale read": {results: []checking.Result{stale}, want: Answers{No: 1}},
		"one of two fails":   {results: []checking.Result{linear, result(checking.Linearizability, checking.Invalid)}, want: Answers{No: 1}},
		"undecided":          {results: []checking.Result{linear, result(checking.Linearizability, checking.Unknown)}, want: Answers{Unknown: 1}},
		"tested too little":  {results: []checking.Result{linear, result(checking.Thoroughness, checking.Unknown)}, want: Answers{Unknown: 1}},
		"ended by an error":  {results: []checking.Result{linear}, trouble: "no engine", want: Answers{Unknown: 1}},
		"nothing to check":   {results: []checking.Result{unchecked}},
	} {
		t.Run(name, func(t *testing.T) {
			r := Run{History: &history.History{}, Results: c.results, Trouble: c.trouble}
			require.Equal(t, c.want, r.totals(Summary{}).Linearizable)
		})
	}
}

func TestTwoLeadersInTheMessagesCountAgainstTheLogs(t *testing.T) {
	logs := checking.Result{Subject: checking.OneLeaderPerTerm, Verdict: checking.Valid, Tally: &checking.Tally{Checked: 3}}
	r := Run{History: &history.History{}, Results: []checking.Result{logs}}
	totals := r.totals(Summary{Starved: "busy"})
	require.Equal(t, Answers{Yes: 1}, totals.OneLeader)
	require.Equal(t, 3, totals.Terms)
	require.Equal(t, 1, totals.Starved)
	require.Equal(t, map[string]int{"No check of linearizability.": 1}, totals.Gaps)

	wire := checking.Result{Tolerated: []checking.Finding{{Anomaly: checking.Anomaly{Name: checking.DoubleLeader}}}}
	r.Results = append(r.Results, wire)
	totals = r.totals(Summary{})
	require.Equal(t, Answers{No: 1}, totals.OneLeader)
	require.Zero(t, totals.Terms)
}

func TestFaultsAreCountedByTheirImpact(t *testing.T) {
	n1 := []string{"n1"}
	cut := []history.Link{{From: "n1", To: "n2"}}
	var got Totals
	got.addFaults([]history.Fault{
		{F: "partition:isolate", Confirmed: true, Impact: history.Impact{Cut: cut}},
		{F: "partition:isolate", Impact: history.Impact{Cut: cut}},
		{F: "failpoint:crash", Confirmed: true, Impact: history.Impact{Killed: n1}},
		{F: "deep", Confirmed: true, Impact: history.Impact{Killed: n1, Cut: cut}},
		{F: "power", Confirmed: true, Impact: history.Impact{Killed: n1, Unsynced: n1}},
		{F: "pause:short", Confirmed: true, Impact: history.Impact{Paused: n1}},
		{F: "move-leader", Confirmed: true},
		{F: "request", Confirmed: true, Acknowledged: true},
	})
	require.Equal(t, Totals{Partitions: 2, Crashes: 2, PowerFailures: 1, OtherFaults: map[string]int{"pause": 1}}, got)
}
