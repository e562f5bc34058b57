package netns

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness"
)

// Faults that need sunder's instrumented build are not offered for a program built elsewhere.
func TestFaultsSupportedByPrograms(t *testing.T) {
	c := harness.FleetConfig{Faults: []harness.Capability{harness.NodeClock, harness.NodeDisk, harness.NodeFailpoint}}
	bears := wanted(c, map[string]string{"program_from": "built from go.etcd.io/etcd/server/v3"})
	require.Equal(t, []harness.Capability{harness.NodeClock, harness.NodeDisk, harness.NodeFailpoint}, bears)
	for _, from := range []string{fromFlag, fromPath} {
		facts := map[string]string{"program_from": "built from go.etcd.io/etcd/server/v3", "program_from_v3.5.0": from}
		require.Equal(t, []harness.Capability{harness.NodeDisk}, wanted(c, facts))
	}
}
