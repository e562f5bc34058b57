package liveness

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
	"github.com/sunder-dev/sunder/harness/history"
)

func TestStats(t *testing.T) {
	r := checktest.Check(t, "stats", checktest.HistoryOf(t, checktest.Write("k", 1, 0, 4), checktest.Read("k", "1", 5, 6), checktest.Failed(checktest.CAS("k", 1, 2, 7, 8)), checktest.Indeterminate(checktest.Write("k", 3, 9, 10))))
	require.Equal(t, checking.Unknown, r.Verdict)
	require.Equal(t, "cas never succeeded: most calls of cas failed with \"no\"; a longer run or --op-timeout, more clients or another mix may help", r.Why)
	var counts map[string]Counts
	require.NoError(t, json.Unmarshal(r.Attach[0].Data, &counts))
	require.Equal(t, checktest.Millis(4), counts["write"].P50)
	require.Equal(t, checking.Valid, checktest.Check(t, "stats", checktest.HistoryOf(t, checktest.Write("k", 1, 0, 4))).Verdict)
	require.Equal(t, checking.Unknown, checktest.Check(t, "stats", &history.History{}).Verdict)

	// An operation is untested if it was never called, or if it succeeded only while no fault was active.
	h := &history.History{}
	checktest.AddNote(t, h, 0, history.Controller, history.FTest, "", history.Test{Operations: []string{"cas", "read"}})
	require.Contains(t, checktest.Check(t, "stats", h).Why, "cas, read never succeeded")
	good := passingRun()
	require.Equal(t, checking.Valid, checktest.Check(t, "stats", good.history(t)).Verdict)
	calm := passingRun()
	calm.duringReads = 0
	require.Contains(t, checktest.Check(t, "stats", calm.history(t)).Why, "read never succeeded while there were faults: more clients, shorter faults or a longer run may help")
}

// A rare operation (one call in a hundred) need not succeed under faults.
func TestStatsOfRareOperations(t *testing.T) {
	for seldom, want := range map[int]checking.Verdict{1: checking.Valid, 20: checking.Unknown} {
		h := &history.History{}
		process := 0
		calls := func(f string, n, from int) {
			for range n {
				e := history.Event{At: checktest.Millis(from), Process: process, Kind: history.Invoke, F: f, Node: "n1", Key: "k"}
				require.NoError(t, h.Append(e))
				e.Kind = history.OK
				require.NoError(t, h.Append(e))
				process++
			}
		}
		calls("compact", seldom, 1)
		checktest.AddFault(t, h, "delay", history.Impact{Slow: []history.Link{{From: "n1", To: "n2"}}}, 10, 9000, func() { calls("put", 200, 5000) })
		r := checktest.Check(t, "stats", h)
		require.Equal(t, want, r.Verdict, r.Why)
		require.Contains(t, r.Why, "compact")
	}
}

// A rarely called operation of a secondary workload is mentioned, but does not make the run unknown.
func TestStatsOfSeveralWorkloads(t *testing.T) {
	for first, want := range map[string]checking.Verdict{"write": checking.Valid, "revoke": checking.Unknown} {
		r := passingRun()
		r.last, r.test.Operations = nil, []string{"read", "write", "revoke"}
		r.test.Workloads = []history.Workload{{Name: "a", Slots: 1, Operations: []string{first}}, {Name: "b", Slots: 1}}
		got := checktest.Check(t, "stats", r.history(t))
		require.Equal(t, want, got.Verdict, got.Why)
		require.Regexp(t, "revoke (had too few calls|never succeeded)", got.Why)
	}
}
