package harness

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

func TestWithOutage(t *testing.T) {
	n1 := []string{"n1"}
	for name, c := range map[string]struct {
		needs      []Capability
		said, want history.Takes
	}{
		"kill":           {needs: []Capability{NodeKill}, want: history.Takes{Killed: n1}},
		"power":          {needs: []Capability{NodeKill, NodeDisk}, want: history.Takes{Killed: n1, Unsynced: n1}},
		"pause":          {needs: []Capability{NodePause}, want: history.Takes{Paused: n1}},
		"unplug":         {needs: []Capability{NodeUnplug}, want: history.Takes{Unplugged: n1}},
		"it says it all": {[]Capability{NodeKill}, history.Takes{Paused: n1}, history.Takes{Paused: n1}},
	} {
		c.said.Down, c.want.Down = n1, n1
		require.Equal(t, c.want, withOutage(c.said, c.needs), name)
	}
}

// An action that needs the capability to wipe or damage disks has that in its impact, whatever its name.
func TestErasedDisksAreInTheImpact(t *testing.T) {
	down := func(d Deed) (history.Takes, error) { return history.Takes{Down: d.Nodes}, nil }
	kinds := Deeds{
		"format":  {Needs: []Capability{NodeKill, NodeWipe}, Takes: down},
		"scratch": {Needs: []Capability{NodeKill, NodeRot}, Takes: down},
		"stop":    {Needs: []Capability{NodeKill}, Takes: down},
	}
	impact, err := kinds.impact(Fault{Family: "mine", Deeds: []Deed{
		{Kind: "format", Nodes: []string{"n1"}}, {Kind: "stop", Nodes: []string{"n2"}}, {Kind: "scratch", Nodes: []string{"n3"}},
	}}, NodeNames(3))
	require.NoError(t, err)
	require.Equal(t, []string{"n1", "n3"}, impact.Erased)
}
