package liveness

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
	"github.com/sunder-dev/sunder/harness/history"
)

func TestUpgrade(t *testing.T) {
	for _, c := range []struct {
		state *history.Upgrade
		want  checking.Verdict
		why   string
	}{
		{nil, checking.Unknown, "the run ended before"},
		{&history.Upgrade{To: "v2", Left: []string{"n3"}}, checking.Unknown, "n3 never got v2"},
		{&history.Upgrade{To: "v2", Why: "n1: the cluster version is 1"}, checking.Invalid, "the cluster version is 1"},
		{&history.Upgrade{To: "v2"}, checking.Valid, "the cluster runs that version"},
	} {
		h := passingRun().history(t)
		if c.state != nil {
			checktest.AddNote(t, h, 60_000, history.Controller, history.FUpgrade, "", c.state)
		}
		r := checktest.Check(t, "upgrade", h)
		require.Equal(t, c.want, r.Verdict, r.Why)
		require.Contains(t, r.Why, c.why)
	}
}

func TestUpgradeThatTheMemoryLimitEnded(t *testing.T) {
	run := passingRun()
	run.machine.MemoryLimit = 64 << 20
	h := run.history(t)
	checktest.AddNote(t, h, 60_000, history.Controller, history.FUpgrade, "",
		history.Upgrade{To: "v2", Left: []string{"n3"}})

	r := checktest.Check(t, "upgrade", h)
	require.Equal(t, checking.Unknown, r.Verdict, r.Why)
	require.Contains(t, r.Why, "n3 never got v2, because the load ended early")
}
