package checkers

import (
	"testing"
	"time"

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

func TestOnlyAnIdentifiedOutageSpoilsARun(t *testing.T) {
	for name, c := range map[string]struct {
		anomaly, ref string
		want         time.Duration
	}{
		"an outage":     {checking.NoRecovery, "db#1", time.Second},
		"no outage":     {checking.BrokenLease, "db#1", history.Never},
		"only accepted": {checking.NoRecovery, "", history.Never},
	} {
		f := checking.Finding{Anomaly: checking.Anomaly{Name: c.anomaly}, From: time.Second, Tolerated: true}
		f.Known = &history.KnownBug{Ref: c.ref}
		require.Equal(t, c.want, spoiledFrom(nil, []checking.Result{{Findings: []checking.Finding{f}}}), name)
	}
}

func TestABugExplainsOnlyWhatCameAfterIt(t *testing.T) {
	valid, invalid := checking.Result{Verdict: checking.Valid}, checking.Result{Verdict: checking.Invalid}
	tooLittle := checking.Result{Reason: checking.TestedTooLittle}
	progress := checking.Result{Reason: checking.TestedTooLittle, Subject: checking.Thoroughness}
	for name, c := range map[string]struct {
		whole, earlier, attributed checking.Result
		want                       checking.Verdict
	}{
		"a later violation":           {invalid, valid, valid, checking.Valid},
		"an earlier one of that key":  {invalid, invalid, valid, checking.Invalid},
		"too few calls afterwards":    {tooLittle, valid, tooLittle, checking.Valid},
		"it had given up before":      {tooLittle, tooLittle, tooLittle, checking.Unknown},
		"a check that needs the end":  {progress, checking.Result{Reason: checking.CutShort}, progress, checking.Valid},
		"an exit that nothing caused": {checking.Result{}, valid, checking.Result{Reason: checking.NodeExited}, checking.Unknown},
	} {
		r := afterSpoiling(c.whole, c.earlier, func() checking.Result { return c.attributed })
		require.Equal(t, c.want, r.Counted().Verdict, name)
	}
}
