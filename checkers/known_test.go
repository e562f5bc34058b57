package checkers

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
	"github.com/sunder-dev/sunder/harness/history"
)

// historyWithAlarms returns the history of a run with known bugs in which n1 logged some lines.
func historyWithAlarms(t *testing.T, known []history.KnownBug, lines ...string) *history.History {
	h := &history.History{}
	checktest.AddNote(t, h, 0, history.Controller, history.FTest, "", history.Test{Nodes: []string{"n1"}, KnownBugs: known})
	checktest.AddNote(t, h, 0, history.Controller, history.FPhase, "", history.PhaseLoad)
	for i, line := range lines {
		checktest.AddNote(t, h, i+1, history.Observer, history.FAlarm, "n1", history.Alarm{What: "panic", Line: line})
	}
	return h
}

func TestToleratedFindingsHideNoOthers(t *testing.T) {
	const (
		oldLine, old   = `{"ts":"12:00","msg":"index 17 is out of range"}`, "log/panic/index-is-out-of-range"
		newLine, other = "panic: nil map at 0x4f", "log/panic/panic-nil-map-at"
	)
	tolerated := history.KnownBug{Ref: "db#1", About: "it panics", Signatures: []string{old}, Tolerated: true}
	fixed, accepted, avoided := tolerated, tolerated, tolerated
	fixed.Tolerated, fixed.FixedIn = false, "v1.2.3"
	accepted.Ref = ""
	avoided.Tolerated, avoided.Avoided = false, "request"
	for _, tt := range []struct {
		name               string
		known              history.KnownBug
		options            checking.Options
		lines              []string
		counted, tolerated []string
		says               string
	}{
		{"tolerated", tolerated, checking.Options{}, []string{oldLine, oldLine}, nil, []string{old}, "tolerated db#1 (it panics)"},
		{"beside a new one", tolerated, checking.Options{}, []string{oldLine, newLine}, []string{other}, []string{old}, "tolerated db#1"},
		{"asked to fail", tolerated, checking.Options{FailOnKnownBugs: true}, []string{oldLine, newLine}, []string{old, other}, nil,
			"this matches db#1"},
		{"fixed", fixed, checking.Options{}, []string{oldLine}, []string{old}, nil, "upgrade to v1.2.3 or later"},
		{"avoided", avoided, checking.Options{}, []string{oldLine}, []string{old}, nil, "avoided db#1"},
		{"accepted in the run", accepted, checking.Options{FailOnKnownBugs: true}, []string{oldLine}, nil, []string{old},
			"tolerated an accepted finding (it panics)"},
		{"accepted later", fixed, checking.Options{Accepted: []history.KnownBug{accepted}}, []string{oldLine}, nil, []string{old},
			"tolerated an accepted finding"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			h := historyWithAlarms(t, []history.KnownBug{tt.known}, tt.lines...)
			results, err := Default().Run(t.Context(), h, []string{"log"}, tt.options)
			require.NoError(t, err)
			r := results[0]
			require.Equal(t, tt.counted, checktest.Signatures(r.Findings))
			require.Equal(t, tt.tolerated, checktest.Signatures(r.Tolerated))
			require.Equal(t, map[bool]checking.Verdict{true: checking.Valid, false: checking.Invalid}[tt.counted == nil], r.Verdict, r.Why)
			require.Len(t, KnownBugs(h, results), 1)
			require.Contains(t, KnownBugs(h, results)[0], tt.says)
		})
	}
}

// A checker that stops at its first violation cannot vouch for the rest.
func TestAToleratedFindingThatEndsTheCheck(t *testing.T) {
	h := checktest.HistoryOf(t, checktest.Write("k", 1, 0, 1), checktest.Write("k", 2, 2, 3), checktest.Read("k", "1", 4, 5), checktest.Read("k", "2", 6, 7))
	results, err := Default().Run(t.Context(), h, []string{"linear"}, checking.Options{})
	require.NoError(t, err)
	accept := history.KnownBug{About: "by design", Signatures: checktest.Signatures(results[0].Findings), Tolerated: true}
	require.Equal(t, []string{"linear/stale-read"}, accept.Signatures)

	results, err = Default().Run(t.Context(), h, []string{"linear"}, checking.Options{Accepted: []history.KnownBug{accept}})
	require.NoError(t, err)
	require.Equal(t, checking.Unknown, results[0].Verdict)
	require.Equal(t, accept.Signatures, checktest.Signatures(results[0].Tolerated))
}
