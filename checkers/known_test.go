package checkers

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
	"github.com/sunder-dev/sunder/checkers/precondition"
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

// sentences returns what the results say about known bugs.
func sentences(h *history.History, results []checking.Result) (all []string) {
	for _, f := range results[0].Findings {
		all = append(all, KnownBugsOf(h, f)...)
	}
	return all
}

func TestToleratedFindingsHideNoOthers(t *testing.T) {
	const (
		oldLine, old   = `{"ts":"12:00","msg":"index 17 is out of range"}`, "log/panic/index-is-out-of-range"
		newLine, other = "panic: nil map at 0x4f", "log/panic/panic-nil-map-at"
	)
	tolerated := history.KnownBug{Ref: "db#1", About: "it panics", Signatures: []string{old}, Narrow: true, Tolerated: true}
	fixed, accepted, avoided := tolerated, tolerated, tolerated
	fixed.Tolerated, fixed.Narrow, fixed.FixedIn = false, false, "v1.2.3"
	narrow := fixed
	narrow.Narrow = true
	accepted.Ref = ""
	avoided.Avoided = "request"
	ofLibrary := tolerated
	ofLibrary.Library = "example.com/raft"
	for _, tt := range []struct {
		name               string
		known              history.KnownBug
		options            checking.Options
		lines              []string
		counted, tolerated []string
		says               string
	}{
		{"tolerated", tolerated, checking.Options{}, []string{oldLine, oldLine}, nil, []string{old}, "it panics; upstream has this bug (db#1)"},
		{"beside a new one", tolerated, checking.Options{}, []string{oldLine, newLine}, []string{other}, []string{old}, "upstream has"},
		{"asked to fail", tolerated, checking.Options{FailOnKnownBugs: true}, []string{oldLine, newLine}, []string{old, other}, nil,
			"this matches db#1"},
		{"fixed", fixed, checking.Options{}, []string{oldLine}, []string{old}, nil, "upgrade to v1.2.3 or later"},
		{"a broad signature", fixed, checking.Options{}, []string{oldLine}, []string{old}, nil,
			"this has the same symptom as db#1 (it panics), but may have another cause"},
		{"a narrow one", narrow, checking.Options{}, []string{oldLine}, []string{old}, nil, "this matches db#1"},
		{"avoided", avoided, checking.Options{}, []string{oldLine}, nil, []string{old}, "upstream has"},
		{"in a library", ofLibrary, checking.Options{}, []string{oldLine}, nil, []string{old}, "(db#1, in example.com/raft)"},
		{"accepted in the run", accepted, checking.Options{FailOnKnownBugs: true}, []string{oldLine}, nil, []string{old},
			old + ", which you have accepted: it panics"},
		{"accepted later", fixed, checking.Options{Accepted: []history.KnownBug{accepted}}, []string{oldLine}, nil, []string{old},
			"which you have accepted"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			h := historyWithAlarms(t, []history.KnownBug{tt.known}, tt.lines...)
			results, err := Default().Run(t.Context(), h, []string{"log"}, tt.options)
			require.NoError(t, err)
			require.Equal(t, checking.Invalid, results[0].Verdict)
			require.Equal(t, slices.Concat(tt.counted, tt.tolerated), checktest.Signatures(results[0].Findings))
			r := results[0].Counted()
			require.Equal(t, tt.counted, checktest.Signatures(r.Findings))
			require.Equal(t, tt.tolerated, checktest.Signatures(r.Tolerated))
			require.Equal(t, map[bool]checking.Verdict{true: checking.Valid, false: checking.Invalid}[tt.counted == nil], r.Verdict, r.Why)
			require.Len(t, sentences(h, results), 1)
			require.Contains(t, sentences(h, results)[0], tt.says)
		})
	}
}

func TestABugIsNamedWithItsLink(t *testing.T) {
	f := checking.Finding{Signature: "watch/broken-watch/new", Formerly: []string{"watch/broken-watch/old"}}
	ofNew := history.KnownBug{Ref: "db#1", About: "new", Link: "https://example.com/1", Signatures: []string{f.Signature}}
	ofOld := history.KnownBug{Ref: "db#2", About: "old", Signatures: f.Formerly}
	f.Known = &ofNew
	h := historyWithAlarms(t, []history.KnownBug{ofNew, ofOld})
	require.Equal(t, []string{"this has the same symptom as db#1 (new), but may have another cause; see https://example.com/1"},
		KnownBugsOf(h, f))
}

// A checker that stops at its first violation says that it cannot vouch for the rest.
func TestAToleratedFindingThatEndsTheCheck(t *testing.T) {
	h := checktest.HistoryOf(t, checktest.Write("k", 1, 0, 1), checktest.Write("k", 2, 2, 3), checktest.Read("k", "1", 4, 5), checktest.Read("k", "2", 6, 7))
	results, err := Default().Run(t.Context(), h, []string{"linear"}, checking.Options{})
	require.NoError(t, err)
	accept := history.KnownBug{About: "by design", Signatures: checktest.Signatures(results[0].Findings), Tolerated: true}
	require.Equal(t, []string{"linear/stale-read"}, accept.Signatures)

	results, err = Default().Run(t.Context(), h, []string{"linear"}, checking.Options{Accepted: []history.KnownBug{accept}})
	require.NoError(t, err)
	require.Equal(t, checking.Invalid, results[0].Verdict)
	require.Equal(t, checking.Valid, results[0].Counted().Verdict)
	require.Equal(t, checking.StoppedAtFinding, results[0].Counted().Partial)
	require.Equal(t, accept.Signatures, checktest.Signatures(results[0].Tolerated))
}

func TestLimitsOfTolerance(t *testing.T) {
	const line, signature = "panic: oh", "log/panic/panic-oh"
	for name, tt := range map[string]struct {
		bug     history.KnownBug
		options checking.Options
		want    checking.Verdict
		says    string
	}{
		"at the bound":     {history.KnownBug{AtMost: "3"}, checking.Options{}, checking.Valid, "upstream has this bug"},
		"beyond the bound": {history.KnownBug{AtMost: "2"}, checking.Options{}, checking.Invalid, "showed 3 times"},
		"one episode":      {history.KnownBug{AtMostEpisodes: "1"}, checking.Options{}, checking.Valid, ""},
		"no fault for it":  {history.KnownBug{AtMostEpisodes: "50%"}, checking.Options{}, checking.Invalid, "1 episode"},
		"a broken bound":   {history.KnownBug{AtMost: "few"}, checking.Options{}, checking.Invalid, "cannot be read"},
		"named":            {history.KnownBug{}, checking.Options{FailOnBugs: []string{"db#1"}}, checking.Invalid, "matches db#1"},
		"another is named": {history.KnownBug{}, checking.Options{FailOnBugs: []string{"db#2"}}, checking.Valid, ""},
		"no precondition":  {history.KnownBug{When: precondition.SecondSnapshot}, checking.Options{}, checking.Invalid, ""},
		"an unknown one":   {history.KnownBug{When: "any-fault"}, checking.Options{}, checking.Invalid, ""},
		"a later release": {
			history.KnownBug{LastSeen: "v1.0.0", AssumedIn: "v1.1.0"}, checking.Options{}, checking.Valid,
			"upstream still has this bug in v1.1.0",
		},
	} {
		t.Run(name, func(t *testing.T) {
			tt.bug.Ref, tt.bug.Signatures, tt.bug.Tolerated = "db#1", []string{signature}, true
			h := historyWithAlarms(t, []history.KnownBug{tt.bug}, line, line, line)
			results, err := Default().Run(t.Context(), h, []string{"log"}, tt.options)
			require.NoError(t, err)
			require.Equal(t, checking.Invalid, results[0].Verdict)
			require.Equal(t, tt.want, results[0].Counted().Verdict, results[0].Why)
			require.Contains(t, strings.Join(sentences(h, results), ""), tt.says)
		})
	}
}

func TestASymptomIncludesItsVariants(t *testing.T) {
	const plain, named = "log/panic/panic-oh-no", "log/panic/named"
	for symptom, want := range map[string]string{
		plain:                named,
		"log/panic":          named,
		"log/panic/panic-oh": plain,
	} {
		bug := history.KnownBug{ID: "db#1", Ref: "db#1", Symptom: symptom, Signatures: []string{named}}
		h := historyWithAlarms(t, []history.KnownBug{bug}, "panic: oh no")
		results, err := Default().Run(t.Context(), h, []string{"log"}, checking.Options{})
		require.NoError(t, err)
		require.Equal(t, []string{want}, checktest.Signatures(results[0].Findings), symptom)
	}
}

// The first violation must not vouch for a repeat at another node.
func TestEachRepeatNeedsThePrecondition(t *testing.T) {
	accepted := history.KnownBug{Signatures: []string{"log/panic/panic-oh"}, When: precondition.SecondSnapshot, Tolerated: true}
	for second, want := range map[string]checking.Verdict{"n1": checking.Valid, "n2": checking.Invalid} {
		h := &history.History{}
		checktest.AddNote(t, h, 0, history.Controller, history.FTest, "", history.Test{Nodes: []string{"n1", "n2"}})
		checktest.AddNote(t, h, 0, history.Controller, history.FPhase, "", history.PhaseLoad)
		for at := range 2 {
			checktest.AddNote(t, h, at, history.Observer, history.FStep, "n1", history.Step{What: history.StepInstalledSnapshot})
		}
		for _, node := range []string{"n1", second} {
			checktest.AddNote(t, h, 5, history.Observer, history.FAlarm, node, history.Alarm{What: "panic", Line: "panic: oh"})
		}
		results, err := Default().Run(t.Context(), h, []string{"log"}, checking.Options{Accepted: []history.KnownBug{accepted}})
		require.NoError(t, err)
		require.Equal(t, want, results[0].Counted().Verdict, second)
	}
}

func TestABugThatSeemsFixed(t *testing.T) {
	const signature = "kv/wrong-answer/limit-before-sort"
	bug := history.KnownBug{ID: "db#1", Ref: "db#1", About: "it sorts late", Signatures: []string{signature}, Tolerated: true}
	h := historyWithAlarms(t, []history.KnownBug{bug})
	r := checking.Result{AnsweredRightly: []string{signature}}
	require.Equal(t, []string{
		"db#1 (it sorts late) seems to be fixed: the server answered such requests rightly; --known-bugs fail:db#1 reports its return",
	}, SeemFixed(h, []checking.Result{r}))

	r.Tolerated = []checking.Finding{{Signature: signature, Known: &bug}}
	require.Empty(t, SeemFixed(h, []checking.Result{r}))
}

func TestASampleOfCrashesCannotMeetABound(t *testing.T) {
	for bound, want := range map[history.Bound]checking.Verdict{"": checking.Valid, "25": checking.Invalid} {
		bug := history.KnownBug{Signatures: []string{"log/panic/panic-oh"}, AtMost: bound, Tolerated: true}
		h := historyWithAlarms(t, []history.KnownBug{bug}, "panic: oh")
		checktest.AddNote(t, h, 2, history.Observer, history.FGap, "n1", history.Gap{In: history.GapInAlarms, Why: "sampled", Expected: true})
		results, err := Default().Run(t.Context(), h, []string{"log"}, checking.Options{})
		require.NoError(t, err)
		require.Equal(t, want, results[0].Counted().Verdict, results[0].Why)
	}
}

// A server logs each of its panics in one goroutine with the same message, before the runtime prints the real one.
func TestFormerSignaturesPassWhatTheyPassed(t *testing.T) {
	const common, own = "log/panic/job-failed", "log/panic/panic-no-lease-recovered"
	h := historyWithAlarms(t, nil, `{"msg":"job failed","panic":"no lease"}`, "panic: no lease [recovered]")
	checktest.AddNote(t, h, 3, history.Observer, history.FBacktrace, "n1", history.Backtrace{Frames: []string{"lease.Renew"}})
	for accepted, counted := range map[[2]string][]string{
		{common, own}: nil,
		{common, "log/panic/panic-no-key-recovered"}: {"log/panic/no-lease/lease-renew"},
	} {
		var o checking.Options
		for _, signature := range accepted {
			o.Accepted = append(o.Accepted, history.KnownBug{Signatures: []string{signature}, Tolerated: true})
		}
		results, err := Default().Run(t.Context(), h, []string{"log"}, o)
		require.NoError(t, err)
		require.Equal(t, counted, checktest.Signatures(results[0].Counted().Findings))
	}
}

// Other faults can trigger a bug that the run avoided. The finding then counts, and names the bug as a possible cause.
func TestAnAvoidedBugIsNamedByItsSymptom(t *testing.T) {
	const signature = "log/panic/panic-nil-map-at"
	avoided := history.KnownBug{Ref: "db#1", About: "it panics", Signatures: []string{signature}, Avoided: "stalls"}
	h := historyWithAlarms(t, []history.KnownBug{avoided}, "panic: nil map at 0x4f")
	results, err := Default().Run(t.Context(), h, []string{"log"}, checking.Options{})
	require.NoError(t, err)
	require.Equal(t, checking.Invalid, results[0].Counted().Verdict)
	require.Equal(t, []string{"this has the same symptom as db#1 (it panics), but may have another cause"}, sentences(h, results))
	require.Equal(t, []string{"it panics (db#1)"}, Unprovoked(h))

	accepted := history.KnownBug{About: "our ticket", Signatures: []string{signature}, Tolerated: true}
	results, err = Default().Run(t.Context(), h, []string{"log"}, checking.Options{Accepted: []history.KnownBug{accepted}})
	require.NoError(t, err)
	require.Equal(t, checking.Valid, results[0].Counted().Verdict)
}
