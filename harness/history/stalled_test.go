package history

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestServedWithStalledLinks(t *testing.T) {
	second, third := Link{"n1", "n2"}, Link{"n1", "n3"}
	for name, tt := range map[string]struct {
		impact Impact
		want   bool
	}{
		"one follower":               {Impact{Stalled: []Link{second}}, true},
		"all followers":              {Impact{Stalled: []Link{second, third}}, false},
		"the other one is cut off":   {Impact{Stalled: []Link{second}, Cut: []Link{third}}, false},
		"the other one is down":      {Impact{Stalled: []Link{second}, Down: []string{"n3"}}, false},
		"the stuck node is down":     {Impact{Stalled: []Link{second, third}, Down: []string{"n1"}}, true},
		"a cut lets the others lead": {Impact{Cut: []Link{second, third}}, true},
	} {
		require.Equal(t, tt.want, Impact{}.And(tt.impact).Served([]string{"n1", "n2", "n3"}), name)
	}
}
