package nodelog

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

func TestRepeatsSurviveManyOtherLines(t *testing.T) {
	var r Repeats
	require.Empty(t, r.Most())
	for i := range 3 * maxPatterns {
		r.Add(fmt.Appendf(nil, "key %c%c%c", 'a'+i%26, 'a'+i/26%26, 'a'+i/676))
		r.Add(nil)
		if i%100 == 0 {
			r.Add(fmt.Appendf(nil, "12:%d failed to reach 8e%x", i, i))
		}
	}
	require.LessOrEqual(t, len(r.byPattern), maxPatterns)
	require.Len(t, r.Most(), mostRepeated)
	require.Equal(t, history.RepeatedLine{Count: 30, Line: "12:0 failed to reach 8e0"}, r.Most()[0])
}

func TestWarns(t *testing.T) {
	for line, want := range map[string]bool{
		"raft2027/01/04 12:00:00 WARN: 2 cannot campaign":          true,
		"2027-01-03T08:21:21.775Z [ERROR] raft: no snapshot":       true,
		`{"level":"warn","msg":"slow","info":"x"}`:                 true,
		"W0104 12:00:00.000000 1 log.go:4] no peer":                true,
		"2027/01/04 12:00:00 failed to apply entry 7":              true,
		"raft2027/01/04 12:00:00 INFO: 1 failed to send a message": false,
		`{"level":"debug","msg":"applied","error":null}`:           false,
		"applied entry e1234 without errors":                       false,
		"":                                                         false,
	} {
		require.Equal(t, want, Warns([]byte(line)), line)
	}
}
