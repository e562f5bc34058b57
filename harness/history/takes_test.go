package history

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestNodesSparedByAFault(t *testing.T) {
	for name, c := range map[string]struct {
		takes  Takes
		spares bool
	}{
		"it is down":                     {Takes{Down: []string{"n1"}}, false},
		"another one is down":            {Takes{Down: []string{"n2"}}, true},
		"it is cut off from another one": {Takes{Cut: Link{"n1", "n2"}.Both()}, true},
		"it is far from clients":         {Takes{Slow: []Link{{Clients, "n1"}}}, false},
		"another one is far from them":   {Takes{Slow: []Link{{Clients, "n2"}}}, true},
		"its disk is slow":               {Takes{Disk: []string{"n1"}}, false},
		"nobody knows":                   {Takes{Past: true}, false},
	} {
		require.Equal(t, c.spares, c.takes.Spares("n1"), name)
	}
}
