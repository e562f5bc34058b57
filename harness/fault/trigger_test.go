package fault

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestTriggerTextRoundTrip(t *testing.T) {
	for text, want := range map[string]Trigger{
		"leader-elected":           {Event: LeaderElected},
		"leader-elected/2s":        {Event: LeaderElected, After: 2 * time.Second},
		"behind:5000":              {Event: FollowerBehind, Entries: 5000},
		"write-acknowledged/300ms": {Event: WriteAcknowledged, After: 300 * time.Millisecond},
		"write-acknowledged:grant": {Event: WriteAcknowledged, What: "grant"},
		"logged:vote/1ms":          {Event: Logged, What: "vote", After: time.Millisecond},
		"vote-granted:n2/1ms":      {Event: VoteGranted, What: "n2", After: time.Millisecond},
		"fault:kill":               {Event: InEffect, Fault: "kill"},
		"fault:partition:halves":   {Event: InEffect, Fault: "partition:halves"},
	} {
		got, err := ParseTrigger(text)
		require.NoError(t, err, text)
		require.Equal(t, want, got)
		require.Equal(t, text, got.String())
		b, err := json.Marshal(got)
		require.NoError(t, err)
		var again Trigger
		require.NoError(t, json.Unmarshal(b, &again))
		require.Equal(t, got, again)
	}
	for text, want := range map[string]string{
		"":                       "unknown event",
		"noon":                   "unknown event; use one of leader-elected, role-changed, behind:ENTRIES, write-acknowledged, fault:NAME",
		"leader-elected:n1":      "takes no argument",
		"logged:lunch":           "logged needs one of candidate, vote, ",
		"behind":                 "behind needs a number of entries",
		"behind:0":               "behind needs a number of entries",
		"fault":                  "fault needs a name",
		"leader-elected/soon":    "is not a valid delay",
		"write-acknowledged/-1s": "is not a valid delay",
	} {
		_, err := ParseTrigger(text)
		require.ErrorContains(t, err, want, text)
	}
}
