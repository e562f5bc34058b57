package harness

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
)

func TestTriggersOnMessagesNeedATap(t *testing.T) {
	test := Test{Nodes: 3, Schedule: &fault.Schedule{Faults: []fault.Scheduled{
		{When: &fault.Trigger{Event: fault.LeaderElected}}, {When: &fault.Trigger{Event: fault.VoteGranted, What: "n4"}},
	}}}
	require.Equal(t, []Demand{{"trigger vote-granted:n4", []capability.Name{capability.RaftMessages}, []capability.Name{capability.LinkTap}}},
		test.Demands()[2:])
	require.ErrorContains(t, test.Validate(), `trigger vote-granted:n4: the cluster has no node "n4"`)
}
