package checkers

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/harness/history"
)

// alarmed returns the history of a run with known bugs in which n1 logged some lines.
func alarmed(t *testing.T, known []history.KnownBug, lines ...string) *history.History {
	h := &history.History{}
	note(t, h, 0, history.Controller, history.FTest, "", history.Test{Nodes: []string{"n1"}, KnownBugs: known})
	note(t, h, 0, history.Controller, history.FPhase, "", history.PhaseLoad)
	for i, line := range lines {
		note(t, h, i+1, history.Observer, history.FAlarm, "n1", history.Alarm{What: "panic", Line: line})
	}
	return h
}

func signatures(findings []Finding) (all []string) {
	for _, f := range findings {
		all = append(all, f.Signature)
	}
	return all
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
		options            Options
		lines              []string
		counted, tolerated []string
		says               string
	}{
		{"tolerated", tolerated, Options{}, []string{oldLine, oldLine}, nil, []string{old}, "tolerated db#1 (it panics)"},
		{"beside a new one", tolerated, Options{}, []string{oldLine, newLine}, []string{other}, []string{old}, "tolerated db#1"},
		{"asked to fail", tolerated, Options{FailOnKnownBugs: true}, []string{oldLine, newLine}, []string{old, other}, nil,
			"this matches db#1"},
		{"fixed", fixed, Options{}, []string{oldLine}, []string{old}, nil, "upgrade to v1.2.3 or later"},
		{"avoided", avoided, Options{}, []string{oldLine}, []string{old}, nil, "avoided db#1"},
		{"accepted in the run", accepted, Options{FailOnKnownBugs: true}, []string{oldLine}, nil, []string{old},
			"tolerated an accepted finding (it panics)"},
		{"accepted later", fixed, Options{Accepted: []history.KnownBug{accepted}}, []string{oldLine}, nil, []string{old},
			"tolerated an accepted finding"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			h := alarmed(t, []history.KnownBug{tt.known}, tt.lines...)
			results, err := Default().Run(t.Context(), h, []string{"log"}, tt.options)
			require.NoError(t, err)
			r := results[0]
			require.Equal(t, tt.counted, signatures(r.Findings))
			require.Equal(t, tt.tolerated, signatures(r.Tolerated))
			require.Equal(t, map[bool]Verdict{true: Valid, false: Invalid}[tt.counted == nil], r.Verdict, r.Why)
			require.Len(t, KnownBugs(h, results), 1)
			require.Contains(t, KnownBugs(h, results)[0], tt.says)
		})
	}
}

// A checker that stops at its first violation cannot vouch for the rest.
func TestAToleratedFindingThatEndsTheCheck(t *testing.T) {
	h := historyOf(t, wrote("k", 1, 0, 1), wrote("k", 2, 2, 3), read("k", "1", 4, 5), read("k", "2", 6, 7))
	results, err := Default().Run(t.Context(), h, []string{"linear"}, Options{})
	require.NoError(t, err)
	accept := history.KnownBug{About: "by design", Signatures: signatures(results[0].Findings), Tolerated: true}
	require.Equal(t, []string{"linear/stale-read"}, accept.Signatures)

	results, err = Default().Run(t.Context(), h, []string{"linear"}, Options{Accepted: []history.KnownBug{accept}})
	require.NoError(t, err)
	require.Equal(t, Unknown, results[0].Verdict)
	require.Contains(t, results[0].Why, "checking stopped at a tolerated finding")
	require.Len(t, results[0].Tolerated, 1)
}

// After an early expiry, the checker continues with other leases and does not report consequences of the first one.
func TestLeaseListsDistinctFindings(t *testing.T) {
	grant := func(key string, value, at int) call {
		return call{
			f: "grant", key: key, ask: fmt.Sprint(value), tell: fmt.Sprintf(`{"lease":%d,"ttl_ms":100}`, value),
			start: at, end: at + 1, kind: ok,
		}
	}
	taken := grant("a", 3, 40)
	taken.kind, taken.tell, taken.err = history.Fail, "", history.Taken
	h := historyOf(t, grant("a", 1, 0), read("a", "null", 20, 21), grant("a", 2, 30), taken,
		grant("b", 4, 0), read("b", "null", 20, 21),
		grant("c", 5, 0), read("c", "null", 200, 201), read("c", "5", 210, 211))
	early := history.KnownBug{Signatures: []string{"lease/broken-lease/early-expiry"}, Tolerated: true}
	results, err := Default().Run(t.Context(), h, []string{"lease"}, Options{Accepted: []history.KnownBug{early}})
	require.NoError(t, err)
	require.Equal(t, Invalid, results[0].Verdict)
	require.Equal(t, []string{"lease/broken-lease/came-back"}, signatures(results[0].Findings))
	require.Equal(t, early.Signatures, signatures(results[0].Tolerated))
	require.Equal(t, 1, results[0].Tolerated[0].Repeats)
}

// A node's exit after a tolerated panic leaves the run valid. Any other exit does not.
func TestExitsAtToleratedPanics(t *testing.T) {
	known := []history.KnownBug{{Ref: "db#1", Signatures: []string{"log/panic/too-strict"}, Tolerated: true}}
	for _, tt := range []struct {
		what, node  string
		at, remains int
	}{
		{"failed assertion (too strict)", "n1", 20, 0},
		{"failed assertion (too strict)", "n1", 9000, 1},
		{"failed assertion (too strict)", "n2", 20, 1},
		{"panic", "n1", 20, 1},
	} {
		h := &history.History{}
		note(t, h, 0, history.Controller, history.FTest, "", history.Test{Nodes: []string{"n1", "n2"}, KnownBugs: known})
		note(t, h, 10, history.Observer, history.FAlarm, "n1", history.Alarm{What: tt.what, Line: "panic: a != b"})
		note(t, h, tt.at, history.Observer, history.FExit, tt.node, history.Exit{})
		require.Len(t, Options{}.unexplainedExits(h, excuse.For(h)), tt.remains, "%+v", tt)
		h.Notes().Test.KnownBugs = nil
		require.Len(t, Options{Accepted: known}.unexplainedExits(h, excuse.For(h)), tt.remains, "accepted afterwards: %+v", tt)
	}
}
