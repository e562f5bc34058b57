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
