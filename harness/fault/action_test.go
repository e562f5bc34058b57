package fault

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/node"
)

func TestWithOutage(t *testing.T) {
	n1 := []string{"n1"}
	for name, c := range map[string]struct {
		needs          []capability.Name
		reported, want Impact
	}{
		"kill":           {needs: []capability.Name{capability.NodeKill}, want: Impact{Killed: n1}},
		"power":          {needs: []capability.Name{capability.NodeKill, capability.NodeDisk}, want: Impact{Killed: n1, Unsynced: n1}},
		"pause":          {needs: []capability.Name{capability.NodePause}, want: Impact{Paused: n1}},
		"unplug":         {needs: []capability.Name{capability.NodeUnplug}, want: Impact{Unplugged: n1}},
		"it says it all": {[]capability.Name{capability.NodeKill}, Impact{Paused: n1}, Impact{Paused: n1}},
	} {
		c.reported.Down, c.want.Down = n1, n1
		require.Equal(t, c.want, withOutage(c.reported, c.needs), name)
	}
}

// An action that needs the capability to wipe or damage disks has that in its impact, whatever its name.
func TestErasedDisksAreInTheImpact(t *testing.T) {
	down := func(d Action) (Impact, error) { return Impact{Down: d.Nodes}, nil }
	kinds := ActionKinds{
		"format":  {Needs: []capability.Name{capability.NodeKill, capability.NodeWipe}, Impact: down},
		"scratch": {Needs: []capability.Name{capability.NodeKill, capability.NodeRot}, Impact: down},
		"stop":    {Needs: []capability.Name{capability.NodeKill}, Impact: down},
	}
	impact, err := kinds.Impact(Fault{Family: "mine", Deeds: []Action{
		{Kind: "format", Nodes: []string{"n1"}}, {Kind: "stop", Nodes: []string{"n2"}}, {Kind: "scratch", Nodes: []string{"n3"}},
	}}, node.Names(3))
	require.NoError(t, err)
	require.Equal(t, []string{"n1", "n3"}, impact.Erased)
}
