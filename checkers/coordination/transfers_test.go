package coordination

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

func TestOnlyConfirmedTransfersCount(t *testing.T) {
	transfer := history.Impact{Transfer: true}
	notes := &history.Notes{Faults: []history.Fault{{Confirmed: true, Took: transfer}, {Took: transfer}, {Confirmed: true}}}
	require.Equal(t, 1, transfers(notes))
	for _, led := range []bool{true, true, false} { // the first already led
		notes.Leaderships = append(notes.Leaderships, history.Said[history.Leadership]{What: history.Leadership{Led: led}})
	}
	require.Equal(t, 2, transfers(notes))
}
