package reports

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/liveness"
	"github.com/sunder-dev/sunder/harness/history"
)

func incident(t *testing.T, name string) *history.History {
	h, _, err := history.ReadFile("testdata/" + name + ".jsonl.zst")
	require.NoError(t, err)
	return h
}

func TestEveryVerdictSaysWhoCouldNotServe(t *testing.T) {
	for name, want := range map[string][]Line{
		"consul-kill-then-stall": {
			{"outage", "longest 8.05s without a successful write, during slow-disk:stalled of n2; n2 stayed the leader " +
				"(1 election in all); failover median 5.064s, max 7.972s or more, 1 unfinished (with sunder's own timeouts)"},
			{"members", "longest without a write: n1 8.45s, n2 8.05s, n3 8.39s"},
		},
		"etcd-one-link": {
			{"outage", "longest 77ms without a successful write; n1 stayed the leader throughout"},
			{"members", "longest without a write: n1 150ms, n2 10.39s, n3 172ms; n2 ran and reached a majority, but took no " +
				"write for 10.39s while others did, during partition:bridge of n1 and n2"},
		},
		"etcd-rejoin-outage": {
			{"outage", "longest 6.31s without a successful write, after the heal of partition:isolate of n1; the leader " +
				"changed from n2 to n3; failover median 6.302s, max 6.302s"},
			{"members", "longest without a write: n1 12.4s, n2 6.31s, n3 6.32s"},
		},
	} {
		h := incident(t, name)
		for _, verdict := range []checking.Verdict{checking.Valid, checking.Unknown, checking.Invalid} {
			require.Subset(t, Run{History: h, Results: []checking.Result{{Verdict: verdict}}}.Overview(), want, name)
		}
	}
}

func TestSidesOfARecordedPartition(t *testing.T) {
	h := incident(t, "etcd-rejoin-outage")
	notes := h.Notes()
	fault := notes.Faults[0]
	notes.Voters = []history.Observed[history.Members]{
		{At: fault.Began + 2e9, What: history.Members{Nodes: []string{"n2", "n3"}}},
		{At: fault.Healed + 3e9, What: history.Members{Nodes: []string{"n1", "n2", "n3"}}},
	}
	all := Partitions(h, liveness.Measure(h))
	require.Len(t, all, 1)
	require.Equal(t, []Side{
		{[]string{"n1"}, "no leader", "took no writes", "served again 6.39s after the heal", "n1 lost its vote after 2s, until 3s after the heal"},
		{[]string{"n2", "n3"}, "n2 led throughout", "took 390 writes", "served again 6.34s after the heal", "voters unchanged"},
	}, all[0].Sides)
}

func TestSidesOf(t *testing.T) {
	members := []string{"a", "b", "c", "d", "e"}
	for cut, want := range map[string][][]string{
		"":                                    {members},
		"ac ca ad da ae ea bc cb bd db be eb": {{"a", "b"}, {"c", "d", "e"}},
		"ab ba":                               {{"a"}, {"b"}, {"c", "d", "e"}},
		"ea eb ec ed":                         {{"e"}, {"a", "b", "c", "d"}},
	} {
		var links []history.Link
		for i := 0; i < len(cut); i += 3 {
			links = append(links, history.Link{From: cut[i : i+1], To: cut[i+1 : i+2]})
		}
		require.Equal(t, want, sidesOf(links, members), cut)
	}
}
