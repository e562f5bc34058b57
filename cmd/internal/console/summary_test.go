package console

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
)

// summaryOf returns the summary of a run with one result, and no events.
func summaryOf(t *testing.T, test history.Test, verdict checking.Verdict) Summary {
	test.Version = 1
	test.Checkers = []string{"linear"}
	value, err := json.Marshal(test)
	require.NoError(t, err)
	h := &history.History{}
	require.NoError(t, h.Append(history.Event{Process: history.Controller, Kind: history.Note, F: history.FTest, Value: value}))
	require.NoError(t, h.Notes().Err())
	return Summary{History: h, Results: []checking.Result{{Checker: "linear", Verdict: verdict}}}
}

func TestTheLabelNotTestedAppearsOnce(t *testing.T) {
	omits := history.Test{
		Promise: "sequential", Unchecked: []string{"snapshots"}, RuledOut: []history.RuledOut{{Faults: "disk faults", Why: "no FUSE"}},
	}
	for name, c := range map[string]struct {
		test    history.Test
		verdict checking.Verdict
		verbose bool
		want    int
	}{
		"invalid":          {omits, checking.Invalid, false, 1},
		"valid":            {omits, checking.Valid, false, 1},
		"verbose":          {omits, checking.Valid, true, 1},
		"nothing left out": {history.Test{ExternalFaults: true}, checking.Invalid, false, 0},
	} {
		s := summaryOf(t, c.test, c.verdict)
		s.Verbose = c.verbose
		var text strings.Builder
		Printer{&text, 0}.Summary(s)
		require.Equal(t, c.want, strings.Count(text.String(), notTested), "%s: %s", name, &text)
	}
}

func TestTheWorstUnprovokedBugComesFirst(t *testing.T) {
	s := summaryOf(t, history.Test{KnownBugs: []history.KnownBug{
		{Ref: "db#1", About: "a range is wrong", Avoided: "ranges", Harm: history.WrongAnswer},
		{Ref: "db#2", About: "a lease ends early"},
		{Ref: "db#3", About: "a member diverges", Avoided: "renames", Harm: history.DataLoss},
	}}, checking.Valid)
	answers, _ := s.answers()
	first := slices.Index(answers, Row{"not provoked", "- a member diverges (db#3)"})
	require.Positive(t, first)
	require.Equal(t, Row{"not provoked", "- a range is wrong (db#1)"}, answers[first+1])
}
