package harness

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

// The impact of an action that needs to wipe or damage disks says so, whatever its name.
func TestErasedDisksAreInTheImpact(t *testing.T) {
	down := func(d Deed) (history.Takes, error) { return history.Takes{Down: d.Nodes}, nil }
	kinds := Deeds{
		"format":  {Needs: []Capability{NodeKill, NodeWipe}, Takes: down},
		"scratch": {Needs: []Capability{NodeKill, NodeRot}, Takes: down},
		"stop":    {Needs: []Capability{NodeKill}, Takes: down},
	}
	impact, err := kinds.takes(Fault{Family: "mine", Deeds: []Deed{
		{Kind: "format", Nodes: []string{"n1"}}, {Kind: "stop", Nodes: []string{"n2"}}, {Kind: "scratch", Nodes: []string{"n3"}},
	}}, NodeNames(3))
	require.NoError(t, err)
	require.Equal(t, []string{"n1", "n3"}, impact.Erased)
}
