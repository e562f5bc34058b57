package coordination

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

func TestOnlyConfirmedTransfersCount(t *testing.T) {
	transfer := history.Impact{Transfer: true}
	notes := &history.Notes{Faults: []history.Fault{{Confirmed: true, Impact: transfer}, {Impact: transfer}, {Confirmed: true}}}
	injected, final := transfers(notes)
	require.Equal(t, []int{1, 0}, []int{injected, final})
	for _, led := range []bool{true, true, false} { // the first already led
		notes.Leaderships = append(notes.Leaderships, history.Observed[history.Leadership]{What: history.Leadership{Led: led}})
	}
	injected, final = transfers(notes)
	require.Equal(t, []int{1, 1}, []int{injected, final})
}
