package history

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestUnfinishedWorkIsValidated(t *testing.T) {
	for name, tt := range map[string]struct {
		work  Unfinished
		valid bool
	}{
		"the whole probe":  {Unfinished{Leader: "n1", For: time.Second}, true},
		"longer than that": {Unfinished{Leader: "n1", For: time.Second + 1}, false},
		"a negative time":  {Unfinished{Leader: "n1", For: -1}, false},
		"another leader":   {Unfinished{Leader: "n2"}, false},
	} {
		err := Probe{Members: []string{"n1"}, Elapsed: time.Second, Unfinished: &tt.work}.validate(time.Minute)
		require.Equal(t, tt.valid, err == nil, name)
	}
}
