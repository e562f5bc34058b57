package reports

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
)

func TestARunWithoutAChangeOfMembersSaysSo(t *testing.T) {
	for name, c := range map[string]struct{ offered, changed, gap bool }{
		"not offered": {},
		"none":        {offered: true, gap: true},
		"one":         {offered: true, changed: true},
	} {
		h := &history.History{}
		addNote(t, h, history.FTest, history.Test{
			Version: 1, Nodes: []string{"n1", "n2"}, Checkers: []string{"linear"},
			Traits: map[history.Trait]bool{history.OffersReplacement: c.offered},
		})
		addNote(t, h, history.FPhase, history.PhaseLoad)
		if c.changed {
			addNote(t, h, history.FMembers, history.Members{Nodes: []string{"n1"}})
		}
		require.Equal(t, c.gap, strings.Contains(strings.Join(Run{History: h}.Gaps(), "; "), "changes of members"), name)
	}
}

func TestRequestsThatWereNeverObserved(t *testing.T) {
	acknowledged := history.FaultEvent{Acknowledged: true}
	require.Equal(t, []string{"snapshot"}, neverObserved([]history.Fault{
		{F: "move-leader", Confirmed: true},
		{F: "move-leader", Confirmed: true, FaultEvent: acknowledged},
		{F: "snapshot", Confirmed: true, FaultEvent: acknowledged},
		{F: "pause"},
	}))
}

func TestAnExcuseThatMayHideAnAnomalyIsNamed(t *testing.T) {
	const manual = " applied (see docs/reference/excuses.md)"
	for excuse, want := range map[string][]string{
		"joining-voters": {`the checker wire ignored any missing quorum while "joining-voters"` + manual},
		"no-sync":        {`the checker wire ignored any forgotten entry or forgotten term or double vote while "no-sync"` + manual},
		"tap-loss":       nil,
	} {
		result := checking.Result{
			Checker: "wire", Verdict: checking.Valid, Needs: checkers.Default()["wire"].Facts.Needs,
			Tally: &checking.Tally{Checked: 9, Excused: map[string]int{excuse: 1}},
		}
		require.Equal(t, want, Run{History: &history.History{}}.unseenBy(result), excuse)
	}
}

func TestUncheckedSyncsAreListedOnce(t *testing.T) {
	const ownLine = "syncs of Raft's log (raft); the target file lacks the fields in parentheses"
	for want, unchecked := range map[string][]string{
		ownLine: {ownLine},
		"syncs of Raft's log, which the settings may turn off or move": nil,
	} {
		h := &history.History{}
		addNote(t, h, history.FTest, history.Test{
			Version: 1, Nodes: []string{"n1"}, Checkers: []string{"wire"}, Unchecked: unchecked,
		})
		addNote(t, h, history.FTap, history.Tap{Protocol: "hashicorp/raft", NoSync: true})
		wire := checking.Result{Checker: "wire", Verdict: checking.Valid, Needs: checkers.Default()["wire"].Facts.Needs}
		require.Equal(t, []string{want}, Run{History: h, Results: []checking.Result{wire}}.gapsOfChecks())
	}
}

func addNote(t *testing.T, h *history.History, f string, value any) {
	t.Helper()
	text, err := json.Marshal(value)
	require.NoError(t, err)
	require.NoError(t, h.Append(history.Event{Process: history.Controller, Kind: history.Note, F: f, Value: text}))
}

func TestOmittedFaultsAndWorkloadsAreNamed(t *testing.T) {
	h := &history.History{}
	addNote(t, h, history.FTest, history.Test{Version: 1, Nodes: []string{"n1"}, OmittedWorkloads: []string{"election", "lock"}})
	run := Run{History: h}
	require.Contains(t, run.Gaps()[0], "power failures of all members")
	require.Equal(t, "workloads: election, lock", run.Gaps()[1])

	totals := run.totals(Summary{})
	require.Equal(t, 1, totals.OmittedFaults["power failures of all members"])
	require.Equal(t, map[string]int{"election": 1, "lock": 1}, totals.OmittedWorkloads)
}
