package tracking

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/reports"
)

// The random nights that test the invariants need a record and a memory, and are in package memory.

func TestAHitLeavesEveryRowOpen(t *testing.T) {
	for state := New; state <= Settled; state++ {
		r := Row{State: state}
		r.apply(hit)
		require.True(t, r.State.Open(), state)
		require.Equal(t, state.gone() || state == Returned, r.State == Returned, state)
	}
}

func TestOnlyEvidenceOrAClaimSaysThatABugIsGone(t *testing.T) {
	for from, events := range transitions {
		for e, to := range events {
			require.Equal(t, to == Closed, e == ruledOut, from)
			require.Equal(t, to == Settled, e == claim, from)
		}
	}
}

func TestOnlyFreshTriesGiveARate(t *testing.T) {
	for name, c := range map[string]struct {
		source Source
		needed int
		clean  bool
	}{
		"hits of the test case":      {Source{Hits: 9, Runs: 9, Repeats: 500, Clean: 500}, 0, false},
		"a reliable reproducer":      {Source{RepeatHits: 4, Repeats: 10, Clean: 5}, 5, true},
		"one clean repeat too few":   {Source{RepeatHits: 4, Repeats: 9, Clean: 4}, 5, false},
		"misses before its last hit": {Source{RepeatHits: 1, Repeats: 108, Clean: 100}, 312, false},
		"its second series":          {Source{RepeatHits: 4, Repeats: 10, Clean: 5, Series: 2}, 8, false},
		"after a year of hits":       {Source{RepeatHits: 365, Repeats: 408, Clean: 8, Series: 365}, 7, true},
	} {
		require.Equal(t, c.needed, c.source.Needed(), name)
		require.Equal(t, c.clean, c.source.IsClean(), name)
	}
}

func TestRowsSurviveStorage(t *testing.T) {
	at := time.Date(2027, 1, 2, 3, 4, 5, 0, time.UTC)
	finding := func(name string, hits int) Finding {
		return Finding{
			Signature: name, Formerly: []string{"log/old"}, Example: Example{ID: name, Signature: name},
			First: reports.Sighting{At: at, Server: "etcd@v1"}, Last: reports.Sighting{At: at.Add(time.Hour), Server: "etcd@v2"},
			Hits: hits, HitsTonight: 1, Counted: []time.Time{at}, Unreported: true,
		}
	}

	for state := New; state <= Settled; state++ {
		r := Row{
			Target: "etcd", State: state, Findings: []Finding{finding("log/a", 3), finding("log/b", 2)},
			Sources: []Source{{ID: "1", Repeats: 7, RepeatHits: 5, Clean: 2, Quiet: 1, Until: at}},
			Runs:    9, RunsSinceHit: 4, Night: at, SeenOn: []string{"etcd@v1", "etcd@v2"}, Informed: []string{"nightly"},
			Watched: 2, ReturnedAt: at, Listed: []string{"OPS-1", "OPS-2"}, Outdated: []string{"OPS-1"},
			Accepted: "OPS-2", Unchecked: "some calls", Extensions: []string{"a line"}, NightsLeft: 2,
		}
		if state == Settled {
			r.Claim = Ticket{Settles: reports.StateFixed, Claim: "fixed in v3"}
			r.Claim.Fixed = []string{"v3"}
		}

		text, err := json.Marshal(Rows{r})
		require.NoError(t, err)
		var read Rows
		require.NoError(t, json.Unmarshal(text, &read))
		require.Equal(t, Rows{r}, read)
	}
}
