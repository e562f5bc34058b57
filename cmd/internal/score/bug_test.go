package score

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports/score"
)

func TestExplain(t *testing.T) {
	h := &history.History{}
	for _, e := range []history.Event{
		{
			Process: history.Controller, F: history.FTest,
			Value: []byte(`{"version":1,"checkers":["linear"],"unrelated":["recovery"]}`),
		},
		{
			Index: 1, Process: history.Observer, F: history.FStep, Node: "n1",
			Value: []byte(`{"what":"bug-triggered","bug":"forget"}`),
		},
	} {
		e.Kind = history.Note
		require.NoError(t, h.Append(e))
	}
	require.NoError(t, h.Notes().Err())
	yes, no := true, false
	for name, tt := range map[string]struct {
		testCase score.Planned
		violated string
		want     score.Run
	}{
		"triggered":    {score.Planned{Bug: "forget", Reports: true}, "", score.Run{Triggered: &yes}},
		"another bug":  {score.Planned{Bug: "repeat", Reports: true}, "", score.Run{Triggered: &no}},
		"not recorded": {score.Planned{Bug: "repeat"}, "", score.Run{}},
		"rule":         {score.Planned{}, "wire leader:single", score.Run{RuleBroken: true}},
		"client":       {score.Planned{}, "linear", score.Run{ClientHarmed: true}},
		"both":         {score.Planned{}, "stored kv", score.Run{RuleBroken: true, ClientHarmed: true}},
		"unrelated":    {score.Planned{}, "state recovery", score.Run{RuleBroken: true}},
	} {
		t.Run(name, func(t *testing.T) {
			var run score.Run
			explain(&run, tt.testCase, violationsOf(t, tt.violated), h)
			require.Equal(t, tt.want, run)
		})
	}
	for bug, want := range map[string]score.Status{"forget": score.Found, "repeat": score.Alarm} {
		run := score.Run{Status: score.Found}
		explain(&run, score.Planned{Bug: bug, Reports: true}, violationsOf(t, "linear"), h)
		require.Equal(t, want, run.Status, "a bug that was never triggered is not found")
	}
}

func violationsOf(t *testing.T, names string) []checking.Result {
	results := []checking.Result{{Checker: "own", Verdict: checking.Valid}}
	for name := range strings.FieldsSeq(names) {
		facts, err := checkers.Default().Facts(name)
		require.NoError(t, err)
		results = append(results, checking.Result{Checker: name, Verdict: checking.Invalid, Internal: facts.Internal})
	}
	return results
}

func TestOtherBugsOfARunWithATrigger(t *testing.T) {
	const triggered = 10 * time.Second
	h := &history.History{}
	require.NoError(t, h.Append(history.Event{
		Kind: history.Note, Process: history.Controller, F: history.FTest,
		Value: []byte(`{"version":1,"checkers":["linear"],"unrelated":["recovery"]}`),
	}))
	require.NoError(t, h.Append(history.Event{
		Kind: history.Note, Index: 1, At: triggered, Process: history.Observer, F: history.FStep, Node: "n1",
		Value: []byte(`{"what":"bug-triggered","bug":"forget"}`),
	}))

	type findings = []checking.Finding
	early := checking.Finding{Signature: "log/early", At: time.Second}
	late := checking.Finding{Signature: "log/late", At: 2 * triggered}
	for name, tt := range map[string]struct {
		findings findings
		status   score.Status
		checker  string
		others   []string
	}{
		"after it":            {findings{late}, score.Found, "log", nil},
		"before it":           {findings{early}, score.Missed, "", []string{"log/early"}},
		"before and after it": {findings{early, late}, score.Found, "log", []string{"log/early"}},
		"the log lags":        {findings{{Signature: "log/a", At: triggered - time.Second}}, score.Found, "log", nil},
		"it recurs":           {findings{{Signature: "log/a", At: time.Second, Repeats: 1}}, score.Found, "log", nil},
		"another checker":     {findings{early, {Signature: "kv/a", At: late.At}}, score.Found, "kv", []string{"log/early"}},
		"an unrelated one":    {findings{late, {Signature: "recovery/a", At: late.At}}, score.Found, "log", []string{"recovery/a"}},
	} {
		t.Run(name, func(t *testing.T) {
			var results []checking.Result
			for _, f := range tt.findings {
				checker, _, _ := strings.Cut(f.Signature, "/")
				result := checking.Result{Checker: checker, Verdict: checking.Invalid, Findings: findings{f}}
				results = append(results, result)
			}
			s := scoreRecord{Score: &score.Score{}}
			run := score.Run{Status: score.Found, Checker: "log"}
			s.listOtherBugs(&run, score.Planned{Bug: "forget", Reports: true}, results, h)

			require.Equal(t, tt.status, run.Status)
			require.Equal(t, tt.checker, run.Checker)
			var others []string
			for _, b := range s.OtherBugs {
				others = append(others, b.Signature)
			}
			require.Equal(t, tt.others, others)

			s.listOtherBugs(&run, score.Planned{Bug: "untriggered", Reports: true}, results, h)
			require.Equal(t, score.Missed, run.Status)
			require.Len(t, s.OtherBugs, len(tt.others)+len(tt.findings))
		})
	}
}

func TestOnlyItsOwnCrashFindsABugOfARealServer(t *testing.T) {
	const (
		bug   = "etcd-slow-txn-panics"
		own   = "log/panic/nil-dereference/txn-warnofexpensivereadonlytxnrequest/etcdserver-etcdserver-txn"
		other = "log/panic/nil-dereference/etcdserver-etcdserver-compact/v3compactor-periodic-run"
	)
	h := &history.History{}
	for i, e := range []history.Event{
		{Process: history.Controller, F: history.FTest, Value: []byte(`{"version":1,"checkers":["log"]}`)},
		{Process: history.Observer, F: history.FStep, Node: "n1", Value: []byte(`{"what":"bug-triggered","bug":"` + bug + `"}`)},
	} {
		e.Kind = history.Note
		e.Index = i
		require.NoError(t, h.Append(e))
	}

	planned := score.Planned{Bug: bug, Reports: true}
	for signatures, want := range map[string]struct{ ofRun, ofSearch score.Status }{
		own:               {score.Found, score.Found},
		other:             {score.Alarm, score.Missed},
		other + " " + own: {score.Found, score.Found},
	} {
		result := checking.Result{Checker: "log", Verdict: checking.Invalid, Internal: true}
		for signature := range strings.FieldsSeq(signatures) {
			result.Findings = append(result.Findings, checking.Finding{Signature: signature})
		}
		run := score.Run{Status: score.Found}
		explain(&run, planned, []checking.Result{result}, h)
		require.Equal(t, want.ofRun, run.Status, signatures)

		run = score.Run{Status: score.Found}
		scoreRecord{Score: &score.Score{}}.listOtherBugs(&run, planned, []checking.Result{result}, h)
		require.Equal(t, want.ofSearch, run.Status, signatures)
	}
}
