package record

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/liveness"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
)

func TestADeploymentHasThePathsOfItsServer(t *testing.T) {
	deployment := func(server, options string) string {
		dir := t.TempDir()
		require.NoError(t, os.WriteFile(filepath.Join(dir, history.TestFile), []byte(`{"options": `+options+`}`), 0o644))
		var e End
		e.noteOptions(dir, reports.Summary{Target: server})
		return e.Deployment
	}
	require.Equal(t, deployment("etcd@v3.7.5", `{"target": "etcd"}`), deployment("etcd@v3.7.5", `{"target": "etcd@v3.7.5"}`))
	require.NotEqual(t, deployment("store", `{"target": "store.yaml"}`), deployment("store", `{"target": "next/store.yaml"}`))
	require.NotEqual(t, deployment("etcd", `{"program": "a"}`), deployment("etcd", `{"program": "b"}`))
}

func TestATryWhoseServerRefusesItsSettingsIsNoExit(t *testing.T) {
	results := Results{Trouble: "the cluster does not serve", Summary: reports.Summary{Exits: []liveness.Exit{{Node: "n1"}}}}
	plan := Plan{Cases: []reports.Outcome{{Expect: "valid"}}}
	for role, listed := range map[Role]bool{Replay: false, Repeat: true, OfCase: true} {
		a := plan.conclude(t.Context(), Machine{}, t.TempDir(), Attempt{Role: role}, evidence{results: &results}, nil)
		require.Equal(t, listed, a.End.Exits != "", role)
	}
}

// A schedule can trigger bugs that its job avoids, which say nothing about the job. But if a run of the job has shown
// one all the same, the repeats of that finding must count their hits.
func TestARepeatKeepsTheAvoidedBugThatItSeeks(t *testing.T) {
	const sought, other = "wire/diverged-log", "stored/diverged-log"
	summary := reports.Summary{Verdict: checking.Invalid, Signatures: []string{other, sought}}
	plan := Plan{Cases: []reports.Outcome{{Expect: "valid"}}}
	a := Attempt{Role: Repeat, Sought: []string{sought}, Ignored: []string{other, sought}}
	a = plan.conclude(t.Context(), Machine{}, t.TempDir(), a, evidence{results: &Results{Summary: summary}}, nil)
	require.Equal(t, []string{sought}, a.End.Signatures())
}

func TestNoTicketCoversTheFindingOfARegressionTest(t *testing.T) {
	const sought = "linear/stale-read"
	results := Results{Summary: reports.Summary{Verdict: checking.Invalid, Signatures: []string{sought}}}
	plan := Plan{Cases: []reports.Outcome{{Expect: "valid"}}}
	for finding, acceptable := range map[string]bool{sought: false, "log/panic": true} {
		a := Attempt{Role: OfCase, Sought: []string{finding}}
		a = plan.conclude(t.Context(), Machine{}, t.TempDir(), a, evidence{results: &results}, nil)
		require.Equal(t, acceptable, a.End.Excused != nil, finding)
	}
}

func TestAViolationNamesAllKnownBugs(t *testing.T) {
	const signature = "recovery/no-recovery"
	bugs := []history.KnownBug{
		{ID: "a", Ref: "a", About: "first bug", Signatures: []string{signature}},
		{ID: "b", Ref: "b", About: "second bug", Signatures: []string{signature}},
		{ID: "c", Ref: "c", About: "third bug", Signatures: []string{"log/panic"}, Avoided: "no disk errors"},
	}
	test, err := json.Marshal(history.Test{Version: 1, Target: "raft", KnownBugs: bugs})
	require.NoError(t, err)
	h, _, err := history.Read(strings.NewReader(`{"index":0,"at":0,"process":-3,"kind":"note","f":"test","value":`+string(test)+"}\n"), "h")
	require.NoError(t, err)

	text := knownBugsOf(h, checking.Finding{Signature: signature, Known: &bugs[0]})
	require.Contains(t, text, "first bug")
	require.Contains(t, text, "second bug")
	require.NotContains(t, text, "third bug")
}
