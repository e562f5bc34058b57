package coordination

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
	"github.com/sunder-dev/sunder/harness/history"
)

// The mutation test compares verdicts. These cases check the explanations.
func TestLeaseAnswersContradict(t *testing.T) {
	grant := grantOf(1, 10, 12, 100)
	for want, calls := range map[string][]leaseCall{
		"broken-lease/early-expiry key=k n1@12 !n1@22":          {grant, revokeOf(1, 20, 22).as(history.Fail)},
		"broken-lease/wrongly-gone key=k n1@12 n1@122 !n1@132":  {grant, keepOf(1, 120, 122, 0).as(history.Fail), readOf(1, 130, 132)},
		"broken-lease/outlived-revoke key=k n1@12 n1@22 !n1@32": {grant, revokeOf(1, 20, 22), keepOf(1, 30, 32, 100)},
		"broken-lease/two-leases key=k n1@12 !n1@22":            {grant, grantOf(2, 20, 22, 100)},
		"broken-lease/wrongly-taken key=k !n1@132":              {grant, readOf(0, 120, 122), grantOf(2, 130, 132, 100).as(history.Fail)},
		"broken-lease/refused-grant-applied key=k n1@12 !n1@22": {grant.as(history.Fail), keepOf(1, 20, 22, 100)},
		"broken-lease/came-back key=k n1@12 n1@122 !n1@132":     {grant, readOf(0, 120, 122), revokeOf(1, 130, 132)},
	} {
		r := checkLeases(t, calls)
		checktest.RequireResult(t, r, checking.Invalid, want)
	}
}

// A deposed leader answers keep-alives from its own memory, which lacks the leases that its successor has granted.
func TestRefusalsDuringAHandover(t *testing.T) {
	for f, invalid := range map[string]bool{"keepalive": false, "revoke": true} {
		h := checktest.HistoryOf(t,
			checktest.Call{F: "grant", Key: "k", Input: "1", Output: `{"lease":1,"ttl_ms":900}`, Start: 1, End: 2, Kind: checktest.OK},
			checktest.Call{F: f, Key: "k", Input: "1", Start: 3, End: 4, Kind: history.Fail, Err: history.Gone})
		checktest.AddNote(t, h, 5, history.Observer, history.FClaim, "n1", history.Claim{Term: 1, Source: "log"})
		require.Equal(t, checking.Invalid, lease{}.Check(t.Context(), h).Verdict, f)
		checktest.AddNote(t, h, 6, history.Observer, history.FClaim, "n2", history.Claim{Term: 2, Source: "log"})
		require.Equal(t, invalid, lease{}.Check(t.Context(), h).Verdict == checking.Invalid, f)
	}
}

// No leader can lack a lease that it has shown to have applied.
func TestRefusalsOfLeadersThatHaveTheLease(t *testing.T) {
	for readers, invalid := range map[[2]string]bool{{"n1", "n2"}: true, {"n1", "n3"}: false, {"n3", "n2"}: false} {
		h := checktest.HistoryOf(t,
			checktest.Call{F: "grant", Key: "k", Input: "1", Output: `{"lease":1,"ttl_ms":9000}`, Start: 1, End: 2, Kind: checktest.OK},
			checktest.AtNode(readers[0], checktest.Read("k", "1", 10, 11)),
			checktest.AtNode(readers[1], checktest.Read("k", "1", 12, 13)))
		checktest.AddNote(t, h, 20, history.Observer, history.FClaim, "n1", history.Claim{Term: 1, Source: "log"})
		checktest.AddNote(t, h, 30, history.Observer, history.FClaim, "n2", history.Claim{Term: 2, Source: "log"})
		e := history.Event{At: checktest.Millis(40), Process: 9, Kind: history.Invoke, F: "keepalive", Key: "k", Value: []byte("1")}
		require.NoError(t, h.Append(e))
		e.Kind, e.Err, e.Value = history.Fail, history.Gone, nil
		require.NoError(t, h.Append(e))
		require.Equal(t, invalid, lease{}.Check(t.Context(), h).Verdict == checking.Invalid, readers)
	}
}

// A refusal within the TTL looks like an early expiry, which may be tolerated. A later read shows that it is not one.
func TestAContradictedRefusalIsReportedAsSuch(t *testing.T) {
	r := checkLeases(t, []leaseCall{grantOf(1, 10, 12, 100), keepOf(1, 20, 22, 0).as(history.Fail), readOf(1, 30, 32)})
	require.True(t, slices.ContainsFunc(r.Findings, func(f checking.Finding) bool { return f.Variant == "wrongly-gone" }))
}

// A new leader that replays its log does not know all leases yet. It has caught up once it acknowledges a grant.
func TestRefusalsOfALeaderThatCatchesUp(t *testing.T) {
	for refused, invalid := range map[int]bool{1500: false, 2500: true} {
		h := &history.History{}
		checktest.AddNote(t, h, 0, history.Observer, history.FClaim, "n1", history.Claim{Term: 1, Source: "log"})
		calls := checktest.HistoryOf(t,
			checktest.Call{F: "grant", Key: "k", Input: "1", Output: `{"lease":1,"ttl_ms":9000}`, Start: 1, End: 2, Kind: checktest.OK},
			checktest.Call{F: "grant", Key: "l", Input: "2", Output: `{"lease":2,"ttl_ms":9000}`, Start: 20, End: 2000, Kind: checktest.OK},
			checktest.Call{F: "keepalive", Key: "k", Input: "1", Start: refused, End: refused + 1, Kind: history.Fail, Err: history.Gone})
		for i := range calls.Len() {
			require.NoError(t, h.Append(calls.Event(i)))
			if i == 1 {
				checktest.AddNote(t, h, 10, history.Observer, history.FClaim, "n1", history.Claim{Term: 2, Source: "log"})
			}
		}
		require.Equal(t, invalid, lease{}.Check(t.Context(), h).Verdict == checking.Invalid, refused)
	}
}
