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

func TestTheLineOnLinearizabilityNamesKeys(t *testing.T) {
	for want, confirmed := range map[string]bool{"NO (found by kv); Porcupine also rejected key a": true, "NO (found by kv)": false} {
		proof := checking.Timeline{Key: "a", Confirmed: confirmed, Ops: []checking.TimelineOp{{}}}
		result := checking.Result{
			Checker: "kv", Subject: checking.Linearizability, Verdict: checking.Invalid,
			Attach: checking.Attach(checking.KindTimeline, proof),
		}
		require.Equal(t, want, Run{Results: []checking.Result{result}}.linearizable())
	}
}

func TestEachPropertyHasItsOwnAnswer(t *testing.T) {
	bug := &history.KnownBug{Ref: "db#1", About: "a lease ends early"}
	early := checking.Finding{Signature: "kv/a", Subject: checking.LeasesAndLocks, Known: bug, Tolerated: true, Repeats: 2}
	wrong, unproved := early, early
	wrong.Subject = ""
	unproved.Unproved = true
	kv := func(f checking.Finding, partial checking.Reason) checking.Result {
		r := checking.Result{Checker: "kv", Subject: checking.Linearizability, Partial: partial}
		r.Tolerated = []checking.Finding{f}
		r.Rest = &checking.Rest{Verdict: checking.Valid}
		if !f.Unproved {
			r.Verdict = checking.Invalid
			r.Findings = r.Tolerated
		}
		return r
	}

	for name, c := range map[string]struct {
		kv             checking.Result
		linear, leases Answers
		verdict        checking.Verdict
	}{
		"a lease ends early":  {kv(early, ""), Answers{Yes: 1}, Answers{No: 1}, checking.Invalid},
		"and ends the check":  {kv(early, checking.StoppedAtFinding), Answers{Unknown: 1}, Answers{No: 1}, checking.Invalid},
		"but is not proved":   {kv(unproved, ""), Answers{Yes: 1}, Answers{Unknown: 1}, checking.Unknown},
		"an answer was wrong": {kv(wrong, ""), Answers{No: 1}, Answers{Yes: 1}, checking.Invalid},
	} {
		t.Run(name, func(t *testing.T) {
			lease := checking.Result{Checker: "lease", Subject: checking.LeasesAndLocks, Verdict: checking.Valid}
			s := Run{History: oneWrite(t), Results: []checking.Result{c.kv, lease}}.Summarize()
			require.Equal(t, c.linear, s.Totals.Linearizable)
			require.Equal(t, c.leases, s.Totals.Leases)
			require.Equal(t, c.verdict, s.Verdict)
			require.Contains(t, s.Why, "a lease ends early; upstream has this bug (db#1)")
			require.Contains(t, s.Why, "3 times")

			status, _, why := ExpectValid.Judge(s, "")
			require.Equal(t, Passed, status)
			require.Equal(t, s.Why, why)
		})
	}
}
