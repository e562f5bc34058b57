package sunder_test

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	sunder "github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/targets/raft"
)

func TestMain(m *testing.M) {
	raft.ServeIfNode() // nodes of the built-in Raft are processes of this program
	goleak.VerifyTestMain(m)
}

func aRaft(t *testing.T, bugs ...string) *raft.Target {
	target, err := raft.New(nil, bugs...)
	require.NoError(t, err)
	return target
}

// untilViolation returns a test that runs until its planted bug has shown. The bug needs a compare-and-set after another
// client's write, and on a busy machine a fixed time may pass without one.
func untilViolation(t *testing.T, dir string) harness.Test {
	return harness.Test{
		Target: aRaft(t, "cas-unchecked"), Nodes: 3, Clients: 3, Rate: 400, Lanes: sunder.NoFaults(),
		FailFast: true, TimeLimit: 2 * time.Minute, Dir: dir,
	}
}

// A test with only three fields set has faults, a verdict and a report.
func TestMinimalTest(t *testing.T) {
	t.Parallel()
	attempt := func() (sunder.Outcome, string) {
		r := &recorder{T: t}
		o := sunder.Require(r, harness.Test{Target: aRaft(t), TimeLimit: 8 * time.Second, Dir: t.TempDir()})
		return o, r.failure
	}
	o, failure := attempt()
	if o.Verdict == checking.Unknown && o.Trouble == nil && o.Summary.Starved != "" {
		t.Logf("retrying once, because the machine was busy: %s", failure)
		o, failure = attempt()
	}
	require.Empty(t, failure)
	require.Equal(t, checking.Valid, o.Verdict)
	require.FileExists(t, o.Report)
	require.FileExists(t, filepath.Join(o.Dir, history.ScheduleFile))
	require.NotEmpty(t, o.History.Notes().Faults)
	var judged []string
	for _, r := range o.Results {
		judged = append(judged, r.Checker)
	}
	require.Equal(t, []string{"linear", "state", "leader", "monotonic", "stored", "log", "recovery", "progress", "stats"}, judged, "with what keeps a green from meaning nothing")
}

// A violation is passed to the Judged callback and appears in the report.
func TestAViolationIsReported(t *testing.T) {
	t.Parallel()
	var judged checking.Verdict
	r := sunder.Runner{Judged: func(o sunder.Outcome) { judged = o.Verdict }}
	r.Options.Accepted = []history.KnownBug{{ID: "OPS-1", Signatures: []string{"log/panic/oh"}, Tolerated: true}}
	r.Options.FailOnBugs = []string{"OPS-1"}
	o, err := r.Run(t.Context(), untilViolation(t, t.TempDir()))
	require.NoError(t, err)
	require.Equal(t, checking.Invalid, o.Verdict)
	require.Equal(t, checking.Invalid, judged)
	require.Equal(t, []string{"linear"}, o.Summary.Violated)
	require.Contains(t, o.Summary.Why, o.Summary.Story.Headline, "before it may be said that the machine was starved")
	require.FileExists(t, o.Report)
	require.False(t, o.History.Notes().Test.KnownBugs[0].Tolerated, "a later check must not tolerate what this run did not")
}

// An invalid test fails before creating anything. A run that fails midway is checked as far as it was recorded.
func TestErrors(t *testing.T) {
	t.Parallel()
	_, err := sunder.Run(t.Context(), harness.Test{})
	require.ErrorContains(t, err, "a test needs a target")
	_, err = sunder.Run(t.Context(), harness.Test{Target: aRaft(t), Dir: t.TempDir(), Nodes: -1})
	require.ErrorContains(t, err, "a cluster needs at least one node, got -1")

	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, history.File+".zst"), nil, 0o600))
	_, err = sunder.Run(t.Context(), harness.Test{Target: aRaft(t), Dir: dir})
	require.ErrorContains(t, err, "already has a history", "its verdict must not be that of another")

	target := aRaft(t)
	target.Program = filepath.Join(t.TempDir(), "nothing")
	o, err := sunder.Run(t.Context(), harness.Test{Target: target, Dir: t.TempDir(), TimeLimit: time.Second})
	require.ErrorContains(t, err, "launch n")
	require.Equal(t, checking.Unknown, o.Verdict)
	require.ErrorContains(t, o.Trouble, "launch n")
	require.FileExists(t, o.Report, "there is a page all the same")

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	o, err = sunder.Run(ctx, harness.Test{
		Target: aRaft(t), Dir: t.TempDir(), Lanes: sunder.NoFaults(), Nodes: 3, Progress: func(harness.Progress) { cancel() },
	})
	require.ErrorIs(t, err, context.Canceled)
	require.NotEmpty(t, o.Results, "an interrupted run is judged")
}
