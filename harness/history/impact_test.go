package history

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestNodesSparedByAFault(t *testing.T) {
	for name, c := range map[string]struct {
		impact Impact
		spares bool
	}{
		"it is down":                     {Impact{Down: []string{"n1"}}, false},
		"another one is down":            {Impact{Down: []string{"n2"}}, true},
		"it is cut off from another one": {Impact{Cut: Link{"n1", "n2"}.Both()}, true},
		"it is far from clients":         {Impact{Slow: []Link{{Clients, "n1"}}}, false},
		"another one is far from them":   {Impact{Slow: []Link{{Clients, "n2"}}}, true},
		"its disk is slow":               {Impact{Disk: []string{"n1"}}, false},
		"nobody knows":                   {Impact{Past: true}, false},
	} {
		require.Equal(t, c.spares, c.impact.Spares("n1"), name)
	}
}
