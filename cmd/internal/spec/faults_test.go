package spec

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/nemesis"
	"github.com/sunder-dev/sunder/targets/raft"
)

// A fleet prepares for a fault that must be named only if the user can ask for it during the run.
func TestOptInFaultsAreNotAnticipated(t *testing.T) {
	target, err := raft.New(nil)
	require.NoError(t, err)
	s := Spec{Parts: Parts{Nemeses: nemesis.Default()}}
	lanes, err := s.Parts.Nemeses.Parse("watch", time.Second, time.Second)
	require.NoError(t, err)
	test := &harness.Test{Target: target, Lanes: lanes}

	require.Contains(t, s.mayNeed(test, nil), harness.LinkDelay)
	require.NotContains(t, s.mayNeed(test, nil), harness.QuotaAlarm)
	s.Manual = true
	require.Contains(t, s.mayNeed(test, nil), harness.QuotaAlarm)
}
