package console

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

func TestTheSummarySaysWhatWasPromisedAndLeftOut(t *testing.T) {
	h := &history.History{}
	for _, note := range [][2]string{
		{history.FTest, `{"version":1,"checkers":["eventual"],"promise":"eventual","long_faults":true}`},
		{history.FCapacity, `{"throughput":80,"limit":40}`},
	} {
		require.NoError(t, h.Append(history.Event{
			Process: history.Controller, Kind: history.Note, F: note[0], Value: json.RawMessage(note[1]),
		}))
	}
	require.NoError(t, h.Notes().Err())
	s := Summary{History: h}
	require.Equal(t, []Row{{"promise", "eventual"}}, s.promise())
	rows := s.adapted()
	require.Len(t, rows, 1)
	require.Contains(t, rows[0].Text, "at most 40 calls a second")
	require.Equal(t, []Row{
		{"not tested", "faults of more than 30s, after which retries can repeat writes; use --time-limit 5m"},
	}, s.untested()[1:], "after the kinds of fault")
}
