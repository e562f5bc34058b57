package history

import (
	"slices"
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

func TestSurvivors(t *testing.T) {
	n1, members := []string{"n1"}, []string{"n1", "n2", "n3"}
	cutOff := slices.Concat(Link{"n1", "n2"}.Both(), Link{"n1", "n3"}.Both())
	for name, tt := range map[string]struct {
		impact Impact
		want   []string
	}{
		"no fault":                 {Impact{}, members},
		"one is down":              {Impact{Down: n1, Disk: n1}, members[1:]},
		"one is cut off":           {Impact{Cut: cutOff, Slow: cutOff}, members[1:]},
		"two are out":              {Impact{Down: []string{"n2"}, Cut: cutOff}, nil},
		"one is still heard":       {Impact{Cut: cutOff[1:]}, nil},
		"one reaches a survivor":   {Impact{Cut: cutOff[:2]}, nil},
		"a survivor's disk":        {Impact{Down: n1, Disk: []string{"n2"}}, nil},
		"a link between survivors": {Impact{Down: n1, Slow: []Link{{"n2", "n3"}}}, nil},
		"a link to clients":        {Impact{Down: n1, Lossy: []Link{{Clients, "n3"}}}, nil},
		"a node of another role":   {Impact{Down: []string{"store1"}}, nil},
		"the clients pause":        {Impact{Down: n1, Idle: true}, nil},
		"writes are refused":       {Impact{Down: n1, ReadOnly: true}, nil},
	} {
		require.Equal(t, tt.want, tt.impact.Survivors(members), name)
	}
	require.Nil(t, Impact{Down: members[:2]}.Survivors(append(members, "n4")), "half is no majority")
}
