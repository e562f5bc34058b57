package console

import (
	"encoding/json"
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

func TestAKnownBugNamesItsLibrary(t *testing.T) {
	const library = "github.com/hashicorp/raft"
	for want, bug := range map[string]history.KnownBug{
		"consul/late-confirmation in the library hashicorp/raft": {Ref: "consul/late-confirmation", Library: library},
		"hashicorp/raft#695": {Ref: "hashicorp/raft#695", Library: library},
		"etcd#22376":         {Ref: "etcd#22376"},
	} {
		bug.Avoided = "a trigger"
		bug.Signatures = []string{"linear/stale-read"}
		s := summaryOf(t, history.Test{KnownBugs: []history.KnownBug{bug}}, checking.Valid)
		require.Equal(t, []Row{{"known bugs", "avoided provoking " + want}}, s.knownBugs())
	}
}
