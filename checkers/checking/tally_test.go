package checking

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAPassNeedsHalfOfTheItemsChecked(t *testing.T) {
	for name, c := range map[string]struct {
		excused map[string]int
		want    Verdict
	}{
		"half":                  {map[string]int{"restart": 5}, Valid},
		"most":                  {map[string]int{"restart": 6}, Unknown},
		"most, by two rules":    {map[string]int{"restart": 3, "rejoin": 3}, Unknown},
		"all":                   {map[string]int{"restart": 10}, Unknown},
		"most, with known bugs": {map[string]int{"restart": 5, "known-bug": 4}, Valid},
	} {
		t.Run(name, func(t *testing.T) {
			r := NewTally(10, "answer", c.excused).Passf("no answer was wrong")
			require.Equal(t, c.want, r.Verdict, r.Why)
			if c.want == Unknown {
				require.Equal(t, TestedTooLittle, r.Reason)
			}
		})
	}
}
