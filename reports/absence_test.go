package reports

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
)

func TestCouldMiss(t *testing.T) {
	const (
		race     = "log/panic/warning-data-race/f-and-g"
		unsynced = "wire/unsynced-acknowledgement/entry"
		crash    = "log/panic/x"
	)
	etcd := history.Test{Target: "etcd@v3.7.5", Workload: "kv"}
	noDisks := history.Test{RuledOut: []history.RuledOut{{Faults: "disk faults"}}}
	avoiding := history.Test{KnownBugs: []history.KnownBug{{Ref: "#1", Avoided: "pauses", Signatures: []string{crash}}}}
	avoidingShared := history.Test{KnownBugs: []history.KnownBug{
		{Ref: "#1", Avoided: "pauses", When: "lost-snapshot", Signatures: []string{crash}},
	}}

	for _, tt := range []struct {
		signature string
		test      history.Test
		tap       history.Tap
		excuse    string
		example   *Conditions
		why       string
	}{
		{signature: crash, test: etcd},
		{signature: "bank/wrong-total", why: "no checker bank"},
		{signature: race, test: etcd, why: "race detector"},
		{signature: race, test: history.Test{Target: "etcd@v3.7.5+race"}},
		{signature: race, test: history.Test{RaceDetector: true}},
		{signature: unsynced, why: "no syncs"},
		{signature: unsynced, tap: history.Tap{Syncs: true, NoSync: true}, why: "no syncs"},
		{signature: unsynced, tap: history.Tap{Syncs: true}},
		{signature: "wire/missing-quorum/commit", excuse: "unknown-voters", why: "unknown-voters"},
		{signature: "wire/double-leader", excuse: "unknown-voters"},
		{signature: crash, test: noDisks, why: "disk faults were ruled out"},
		{signature: crash, test: history.Test{RuledOut: []history.RuledOut{{Faults: "disk faults", ByChoice: true}}}},
		{signature: crash, test: noDisks, example: &Conditions{}},
		{signature: crash, example: &Conditions{Faults: map[string]time.Duration{"kill": 1}}, why: "fault kill"},
		{signature: crash, example: (&Conditions{Faults: map[string]time.Duration{"kill": 2}}).Until(1)},
		{signature: crash, test: etcd, example: &Conditions{Workloads: []string{"kv", "lease"}}, why: "workload lease"},
		{signature: crash, example: &Conditions{Instruments: []checking.Instrument{checking.RaceDetector}}, why: "race"},
		{signature: crash, test: avoiding, why: "avoided provoking #1"},
		{signature: crash + "/f/g", test: avoiding, why: "avoided provoking #1"},
		{signature: "log/panic/y", test: avoiding},
		{signature: "log/panic/y", test: avoiding, example: &Conditions{Triggered: []string{"#1"}}, why: "avoided provoking #1"},
		{signature: crash, test: avoiding, example: &Conditions{Avoided: map[string][]string{"#1": {crash}}}},
		{signature: crash, test: avoidingShared},
		{signature: crash, test: avoidingShared, example: &Conditions{Triggered: []string{"#1"}}, why: "avoided provoking #1"},
	} {
		run := Run{History: &history.History{}}
		note := func(f string, value any) {
			text, err := json.Marshal(value)
			require.NoError(t, err)
			e := history.Event{Index: run.History.Len(), Process: history.Controller, Kind: history.Note, F: f, Value: text}
			require.NoError(t, run.History.Append(e))
		}
		tt.test.Version = 1
		note(history.FTest, tt.test)
		note(history.FTap, tt.tap)
		for _, name := range []string{"log", "wire"} {
			run.Results = append(run.Results, checking.Result{
				Checker: name, Verdict: checking.Valid, Needs: checkers.Default()[name].Facts.Needs,
				Tally: &checking.Tally{Checked: 9, Excused: map[string]int{tt.excuse: 1}},
			})
		}

		gap := run.Summarize().CouldMiss(tt.signature, tt.example)
		if tt.why == "" {
			require.Nil(t, gap, "%+v", tt)
		} else {
			require.NotNil(t, gap, "%+v", tt)
			require.Contains(t, gap.Why, tt.why)
		}
	}
}

// A finding with any signature may need the disk errors of followers, which a run leaves out to avoid a known bug.
func TestCouldMissWithoutDiskErrorsAtFollowers(t *testing.T) {
	test, err := json.Marshal(history.Test{
		Version: 1, KnownBugs: []history.KnownBug{{Ref: "#1", Avoided: history.FollowerDiskErrors}},
	})
	require.NoError(t, err)
	run := Run{History: &history.History{}}
	note := history.Event{Process: history.Controller, Kind: history.Note, F: history.FTest, Value: test}
	require.NoError(t, run.History.Append(note))

	s := Summary{Verdict: checking.Valid, Complete: []string{"log"}, Conditions: run.conditions()}
	s.Conditions.Faults = map[string]time.Duration{"disk-error": 1, "kill": 1}
	diskError := map[string]time.Duration{"disk-error": 1}
	for name, tt := range map[string]struct {
		example *Conditions
		missing bool
	}{
		"no example":             {},
		"it had no disk error":   {example: &Conditions{Faults: map[string]time.Duration{"kill": 1}}},
		"it spared them too":     {example: &Conditions{Faults: diskError, Avoided: s.Conditions.Avoided}},
		"it may have needed one": {example: &Conditions{Faults: diskError}, missing: true},
	} {
		t.Run(name, func(t *testing.T) {
			var want *Gap
			if tt.missing {
				want = &Gap{checking.TestedTooLittle, "the run avoided provoking #1"}
			}
			require.Equal(t, want, s.CouldMiss("log/panic/x", tt.example))
		})
	}
}

func TestASummaryOfAnEarlierReleaseHadNoInstruments(t *testing.T) {
	s := Summary{Verdict: checking.Valid, Target: "etcd@v3.7.5", Complete: []string{"log", "wire"}}
	s.migrate(nil)
	require.Nil(t, s.CouldMiss("wire/double-leader", nil))
	require.NotNil(t, s.CouldMiss("wire/unsynced-acknowledgement/vote", nil))
	require.NotNil(t, s.CouldMiss("log/panic/warning-data-race", nil))
}

func TestNeedsNameRealSignatures(t *testing.T) {
	all := checkers.Default()
	for name, entry := range all {
		for _, need := range entry.Facts.Needs {
			_, err := all.CheckSignature(need.Signature)
			require.NoError(t, err)
			require.True(t, strings.HasPrefix(need.Signature, name+"/"), need.Signature)
		}
	}
}

func TestALoadThatAnotherFindingEndedProvesNoAbsence(t *testing.T) {
	for failFast, want := range map[bool]Status{false: Passed, true: Unknown} {
		run := Run{History: &history.History{}}
		for i, note := range [][2]string{
			{history.FTest, fmt.Sprintf(`{"version":1,"fail_fast":%t}`, failFast)},
			{history.FFinding, `{"checker":"wire","why":"two leaders"}`},
		} {
			e := history.Event{Index: i, Process: history.Controller, Kind: history.Note, F: note[0], Value: []byte(note[1])}
			require.NoError(t, run.History.Append(e))
		}
		run.Results = []checking.Result{
			{Checker: "log", Verdict: checking.Valid},
			{Checker: "wire", Verdict: checking.Invalid, Findings: []checking.Finding{{Signature: "wire/double-leader"}}},
		}
		status, _, why := Expectation("lacks:log/panic").Judge(run.Summarize(), "")
		require.Equal(t, want, status, why)
		require.Equal(t, failFast, strings.Contains(why, "another violation ended the load"), why)
	}
}
