package netns

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fleet/provider"
)

// Faults that need sunder's instrumented build are not offered for a program built elsewhere.
func TestFaultsSupportedByPrograms(t *testing.T) {
	c := provider.Config{Faults: []capability.Name{capability.NodeClock, capability.NodeDisk, capability.NodeFailpoint}}
	bears := wanted(c, map[string]string{"program_from": "built from go.etcd.io/etcd/server/v3"})
	require.Equal(t, []capability.Name{capability.NodeClock, capability.NodeDisk, capability.NodeFailpoint}, bears)
	for _, from := range []string{fromFlag, fromPath} {
		facts := map[string]string{"program_from": "built from go.etcd.io/etcd/server/v3", "program_from_v3.5.0": from}
		require.Equal(t, []capability.Name{capability.NodeDisk}, wanted(c, facts))
	}
}
