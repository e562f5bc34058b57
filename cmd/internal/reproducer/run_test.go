package reproducer

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
)

func TestAScheduleStillAvoidsALostName(t *testing.T) {
	run := Run{Test: history.Test{KnownBugs: []history.KnownBug{
		{Avoided: target.LateAnswers, Signatures: []string{"linear/stale-read/after-late-answers"}},
		{Avoided: target.LostName + "*.db", Signatures: []string{"state/diverged-state"}},
		{Signatures: []string{"recovery/no-recovery"}},
	}}}
	require.Equal(t, []string{"linear/stale-read/after-late-answers"}, run.Avoided())
}
