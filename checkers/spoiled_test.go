package checkers

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
	"github.com/sunder-dev/sunder/harness/history"
)

func TestWhatFollowsAProvokedBugCountsAsItsOwn(t *testing.T) {
	const known, other, provoked = "panic: known", "panic: other", "the trigger is allowed"
	bug := history.KnownBug{
		ID: "db#1", Ref: "db#1", Signatures: []string{"log/panic/panic-known"}, Tolerated: true, Deferred: "renames",
	}
	for name, c := range map[string]struct {
		events []string
		want   checking.Verdict
	}{
		"after the bug":                   {[]string{provoked, known, other}, checking.Valid},
		"between the trigger and the bug": {[]string{provoked, other, known}, checking.Valid},
		"before the trigger":              {[]string{other, provoked, known}, checking.Invalid},
		"before and after it":             {[]string{other, provoked, known, other}, checking.Invalid},
		"without evidence of the bug":     {[]string{provoked, other}, checking.Invalid},
		"the bug needed no trigger":       {[]string{known, provoked, other}, checking.Invalid},
		"the trigger never came":          {[]string{known, other}, checking.Invalid},
	} {
		t.Run(name, func(t *testing.T) {
			h := historyWithAlarms(t, []history.KnownBug{bug})
			for i, event := range c.events {
				at := 5000 * (i + 1)
				if event == provoked {
					checktest.AddNote(t, h, at, history.Controller, history.FProvocation, "", history.Provocation{Trigger: bug.Deferred})
				} else {
					checktest.AddNote(t, h, at, history.Observer, history.FAlarm, "n1", history.Alarm{What: "panic", Line: event})
				}
			}
			results, err := Default().Run(t.Context(), h, []string{"log"}, checking.Options{})
			require.NoError(t, err)
			require.Equal(t, checking.Invalid, results[0].Verdict)
			require.Equal(t, c.want, results[0].Counted().Verdict)
		})
	}
}

func TestOnlyAnIdentifiedOutageCutsChecksShort(t *testing.T) {
	for name, c := range map[string]struct {
		anomaly, ref string
		reason       checking.Reason
		want         checking.Verdict
	}{
		"too few calls":      {checking.NoRecovery, "db#1", checking.TestedTooLittle, checking.Valid},
		"an unexpected exit": {checking.NoRecovery, "db#1", checking.NodeExited, checking.Unknown},
		"a limit of time":    {checking.NoRecovery, "db#1", checking.Undecided, checking.Unknown},
		"no outage":          {checking.BrokenLease, "db#1", checking.TestedTooLittle, checking.Unknown},
		"only accepted":      {checking.NoRecovery, "", checking.TestedTooLittle, checking.Unknown},
	} {
		f := checking.Finding{Anomaly: checking.Anomaly{Name: c.anomaly}, Tolerated: true, Known: &history.KnownBug{Ref: c.ref}}
		results := []checking.Result{{Verdict: checking.Invalid, Findings: []checking.Finding{f}}, {Reason: c.reason}}
		passCutShort(results)
		require.Equal(t, checking.Unknown, results[1].Verdict, name)
		require.Equal(t, c.want, results[1].Counted().Verdict, name)
	}
}
