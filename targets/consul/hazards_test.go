package consul

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/targets/internal/deploy"
)

func TestHazardsIncludeDefaults(t *testing.T) {
	for config, want := range map[string][]history.Hazard{
		"server = true":                                     hazards[:1],
		"Leave_On_Terminate = true":                         hazards[:2],
		"autopilot { cleanup_dead_servers = false }":        {},
		"autopilot { min_quorum = 3 }":                      {},
		"autopilot { min_quorum = 3 } bootstrap_expect = 5": hazards[:1],
	} {
		target, err := deployedWith(t, deploy.Options{}, config)
		require.NoError(t, err)
		require.Equal(t, want, target.Hazards(3), config)
	}
	target, err := deployedWith(t, deploy.Options{}, "autopilot { min_quorum = 3 }")
	require.NoError(t, err)
	require.Equal(t, hazards[:1], target.Hazards(5), "autopilot may remove two of five servers")
	require.Empty(t, (&Target{}).Hazards(3), "sunder's own settings")
}

func TestVotersOfAStatus(t *testing.T) {
	target := &Target{ownFile: true, names: map[string]string{"a:1": "n1", "b:1": "n2"}}
	target.peers.Store("n1", "[{Suffrage:Voter ID:x Address:a:1} {Suffrage:Nonvoter ID:y Address:b:1}]")
	target.peers.Store("n2", "[{Suffrage:Voter ID:x Address:a:1} {Suffrage:Voter ID:z Address:c:1}]")
	require.Equal(t, []string{"n1"}, target.Voters("n1"))
	require.Nil(t, target.Voters("n2"), "a voter has not answered yet")
}
