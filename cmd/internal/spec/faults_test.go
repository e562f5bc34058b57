package spec

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/nemesis"
	"github.com/sunder-dev/sunder/targets/raft"
)

// A fleet prepares for an opt-in fault only if the user can request it during the run.
func TestOptInFaultsAreNotAnticipated(t *testing.T) {
	target, err := raft.New(nil)
	require.NoError(t, err)
	s := Spec{Parts: Parts{Nemeses: nemesis.Default()}}
	streams, err := s.Parts.Nemeses.Parse("watch", time.Second, time.Second)
	require.NoError(t, err)
	test := &harness.Test{Target: target, Lanes: streams}

	require.Contains(t, s.mayNeed(test, nil), capability.LinkDelay)
	require.NotContains(t, s.mayNeed(test, nil), capability.QuotaAlarm)
	s.Manual = true
	require.Contains(t, s.mayNeed(test, nil), capability.QuotaAlarm)
}
