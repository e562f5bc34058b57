package liveness

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

func TestLogs(t *testing.T) {
	alarm := func(h *history.History, at int) {
		checktest.AddNote(t, h, at, history.Observer, history.FAlarm, "n1", history.Alarm{What: "panic", Line: "panic: no\x1b[31m way"})
	}
	require.True(t, checktest.Check(t, "log", &history.History{}).Unchecked)

	h := &history.History{}
	checktest.AddFault(t, h, "kill", history.Impact{Down: []string{"n2"}}, 1, 9, func() { alarm(h, 5) })
	alarm(h, 10)
	r := checktest.Check(t, "log", h)
	require.Equal(t, checking.Invalid, r.Verdict, "no crash of another node excuses it")
	require.Contains(t, r.Why, `n1 logged a panic at 0.005 s: "panic: no`)
	require.Equal(t, 1, r.Findings[0].Repeats)
	require.NotContains(t, r.Why, "\x1b")

	h = &history.History{}
	checktest.AddNote(t, h, 0, history.Controller, history.FTest, "", history.Test{Version: 1, Nodes: []string{"n1"}})
	alarm(h, 5)
	r = checktest.Check(t, "log", h)
	require.Equal(t, checking.Unknown, r.Verdict, "no promise is broken by a cluster that was never up")
	require.Contains(t, r.Why, "during launch")

	h = &history.History{}
	checktest.AddFault(t, h, "disk-error", history.Impact{Disk: []string{"n1"}, Down: []string{"n1"}}, 1, 9, func() {
		checktest.AddNote(t, h, 5, history.Observer, history.FAlarm, "n1", history.Alarm{What: "panic", Line: "panic: input/output error"})
	})
	require.Equal(t, checking.Valid, checktest.Check(t, "log", h).Verdict, "a server may take a bad disk for its end")
}

// The signature of a race names its two functions, unless the report was cut off. A failed disk excuses neither.
func TestSignatureOfARace(t *testing.T) {
	bare := history.Alarm{What: "data race", Line: "WARNING: DATA RACE"}
	named := history.Alarm{What: "data race (a.Get and b.store.put)", Line: "WARNING: DATA RACE between"}
	for _, c := range []struct {
		alarms   []history.Alarm
		variants []string
	}{
		{[]history.Alarm{bare, named}, []string{"warning-data-race/a-get-and-b-store-put"}},
		{[]history.Alarm{bare}, []string{"warning-data-race"}},
		{[]history.Alarm{bare, bare, named}, []string{"warning-data-race", "warning-data-race/a-get-and-b-store-put"}},
	} {
		h := &history.History{}
		checktest.AddFault(t, h, "disk-error", history.Impact{Disk: []string{"n1"}, Down: []string{"n1"}}, 1, 9, func() {
			for _, a := range c.alarms {
				checktest.AddNote(t, h, 5, history.Observer, history.FAlarm, "n1", a)
			}
		})
		var variants []string
		for _, f := range checktest.Check(t, "log", h).Findings {
			variants = append(variants, f.Variant)
		}
		require.Equal(t, c.variants, variants)
	}
}

// A slow disk does not excuse an alarm.
func TestAlarmsOfSlowDisks(t *testing.T) {
	h := &history.History{}
	checktest.AddFault(t, h, "slow-disk", history.Impact{Disk: []string{"n1"}}, 1, 9, func() {
		checktest.AddNote(t, h, 5, history.Observer, history.FAlarm, "n1", history.Alarm{What: "panic", Line: "panic: oh dear"})
	})
	require.Equal(t, checking.Invalid, checktest.Check(t, "log", h).Verdict)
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
		checktest.AddNote(t, h, 0, history.Controller, history.FTest, "", history.Test{Nodes: []string{"n1", "n2"}, KnownBugs: known})
		checktest.AddNote(t, h, 10, history.Observer, history.FAlarm, "n1", history.Alarm{What: tt.what, Line: "panic: a != b"})
		checktest.AddNote(t, h, tt.at, history.Observer, history.FExit, tt.node, history.Exit{})
		require.Len(t, unexplainedExits(checking.Options{}, h, excuse.For(h)), tt.remains, "%+v", tt)
		h.Notes().Test.KnownBugs = nil
		require.Len(t, unexplainedExits(checking.Options{Accepted: known}, h, excuse.For(h)), tt.remains, "accepted afterwards: %+v", tt)
	}
}

// The message of a tolerated panic is another bug if the events that cause it are missing.
func TestPanicsWithoutTheirPrecondition(t *testing.T) {
	for variant, cause := range map[string]func(h *history.History){
		"received snapshot is gone": func(h *history.History) {
			for at := range 2 {
				checktest.AddNote(t, h, at, history.Observer, history.FStep, "n1", history.Step{What: history.StepInstalledSnapshot})
			}
		},
		"own ID is unknown": func(h *history.History) {
			checktest.AddFault(t, h, "remove", history.Impact{Erased: []string{"n1"}}, 1, 8, func() {
				checktest.AddNote(t, h, 7, history.Controller, history.FMembers, "", history.Members{Nodes: []string{"n2"}})
			})
		},
		"database ahead of snapshot": func(h *history.History) {
			checktest.AddFault(t, h, "kill", history.Impact{Down: []string{"n1"}}, 1, 5, func() {})
			checktest.AddNote(t, h, 6, history.Observer, history.FClaim, "n1", history.Claim{Term: 2, Source: "log"})
		},
	} {
		for node, want := range map[string]checking.Verdict{"n1": checking.Valid, "n2": checking.Invalid} {
			h := &history.History{}
			checktest.AddNote(t, h, 0, history.Controller, history.FTest, "", history.Test{
				Nodes: []string{"n1", "n2"}, KnownBugs: []history.KnownBug{{Ref: "db#1", Signatures: []string{"log/panic/" + prose.Slug(variant)}, Tolerated: true}},
			})
			checktest.AddNote(t, h, 0, history.Controller, history.FPhase, "", history.PhaseLoad)
			cause(h)
			checktest.AddNote(t, h, 10, history.Observer, history.FAlarm, node, history.Alarm{What: "panic (" + variant + ")", Line: "panic: oh"})
			results, err := checktest.BuiltIn().Run(t.Context(), h, []string{"log"}, checking.Options{})
			require.NoError(t, err)
			require.Equal(t, want, results[0].Counted().Verdict, "%s at %s", variant, node)
		}
	}
}

func TestCrashesAreNamedByTheirPlace(t *testing.T) {
	const (
		line     = "panic: runtime error: invalid memory address or nil pointer dereference"
		former   = "log/panic/panic-runtime-error-invalid-memory-address-or-nil-pointer-dereference"
		inGet    = "log/panic/nil-dereference/kv-get"
		inRenew  = "log/panic/nil-dereference/lease-renew"
		oldStack = "example.com/db/lease.Renew(...)" // an earlier release recorded only the last lines
	)
	h := &history.History{}
	checktest.AddNote(t, h, 0, history.Controller, history.FTest, "", history.Test{Nodes: []string{"n1", "n2"}})
	checktest.AddNote(t, h, 0, history.Controller, history.FPhase, "", history.PhaseLoad)
	checktest.AddNote(t, h, 1, history.Observer, history.FAlarm, "n1", history.Alarm{What: "panic", Line: line})
	require.Equal(t, checking.Valid, logs{live: true}.Check(t.Context(), h).Verdict, "its stack may still come")
	checktest.AddNote(t, h, 2, history.Observer, history.FBacktrace, "n1", history.Backtrace{Frames: []string{"kv.Get"}})
	checktest.AddNote(t, h, 3, history.Observer, history.FExit, "n1", history.Exit{})
	require.Equal(t, checking.Invalid, logs{live: true}.Check(t.Context(), h).Verdict)
	checktest.AddNote(t, h, 4, history.Observer, history.FAlarm, "n2", history.Alarm{What: "panic", Line: line})
	checktest.AddNote(t, h, 5, history.Observer, history.FExit, "n2", history.Exit{Log: []string{line, "goroutine 7 [running]:", oldStack}})

	for accepted, counted := range map[string][]string{"log/panic/x": {inGet, inRenew}, inGet: {inRenew}, former: nil} {
		o := checking.Options{Accepted: []history.KnownBug{{Signatures: []string{accepted}, Tolerated: true}}}
		require.Equal(t, counted, checktest.Signatures(o.Judge(t.Context(), "log", logs{}, h).Counted().Findings), accepted)
		require.Len(t, unexplainedExits(o, h, excuse.For(h)), len(counted), accepted)
	}
}

// A program in Python or Java exits with an exception also if it rightly refuses to run.
func TestAnExceptionThatMayBeARefusal(t *testing.T) {
	for line, want := range map[string]checking.Verdict{
		"KeyError: 'k'": checking.Invalid, "OSError: [Errno 98] Address already in use": checking.Unknown,
	} {
		h := &history.History{}
		checktest.AddNote(t, h, 1, history.Observer, history.FAlarm, "n1", history.Alarm{What: history.AlarmException, Line: line})
		checktest.AddNote(t, h, 2, history.Observer, history.FExit, "n1", history.Exit{Log: []string{line}})
		require.Equal(t, want, checktest.Check(t, "log", h).Verdict, line)
	}
}
