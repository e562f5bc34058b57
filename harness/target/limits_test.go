package target

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/capability"
)

// fragile is a target that must not be killed.
type fragile struct{ Target }

func (fragile) Can() []capability.Name   { return []capability.Name{capability.KV} }
func (fragile) Spare() []capability.Name { return []capability.Name{capability.NodeKill} }

func TestSparedCapabilities(t *testing.T) {
	require.Equal(t, []capability.Name{capability.LinkCut, capability.KV}, CapabilitiesOn([]capability.Name{capability.LinkCut, capability.NodeKill}, fragile{}))
	require.NoError(t, CheckExcluded("nemesis x", []capability.Name{capability.LinkCut}, "target y", fragile{}))
	require.EqualError(t, CheckExcluded("nemesis x", []capability.Name{capability.LinkCut, capability.NodeKill}, "target y", fragile{}),
		"nemesis x needs node.kill, which target y is not meant to survive")
}
