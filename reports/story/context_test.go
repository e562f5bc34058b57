package story

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

func TestCrashesOfOtherNodesAreTheContextOfALostWrite(t *testing.T) {
	n1, n2 := []string{"n1"}, []string{"n2"}
	fault := func(name string, at time.Duration, impact history.Impact) history.Fault {
		return history.Fault{F: name, Began: at, Healed: at + time.Second, Took: impact}
	}
	notes := &history.Notes{Faults: []history.Fault{
		fault("pause", time.Second, history.Impact{Down: n2, Paused: n2}),
		fault("kill", 3*time.Second, history.Impact{Down: n1, Killed: n1}),
		fault("power", 5*time.Second, history.Impact{Down: n1, Killed: n1, Unsynced: n1}),
	}}
	for name, c := range map[string]struct {
		lost          bool
		leaders, want []string
	}{
		"no leader is known":  {true, nil, []string{"power", "kill"}},
		"the leader is known": {true, n2, []string{"pause"}},
		"no write was lost":   {false, nil, []string{"pause"}},
	} {
		var got []string
		for _, f := range faultsIn(notes, period{to: time.Minute, nodes: n2, seenLate: c.lost}, c.leaders) {
			got = append(got, f.F)
		}
		require.Equal(t, c.want, got, name)
	}
}
